/** Files that a release wrote or accepted are still read in full. */
import { readFileSync } from 'node:fs';
import { Redis } from 'ioredis';
import { afterAll, expect, test } from 'vitest';
import { allValues, expectJson } from './baseline.ts';
import { Workspace } from './workspace.ts';

const workspace = new Workspace();
afterAll(() => workspace.close());

const exceptPaths = /^(?!.*\.(?:file|folder)$)/;

test.each([
  ['contexts', 'context ls --config contexts.yaml', 0, exceptPaths],
  ['added-context', 'context ls --config added-context.yaml', 0, exceptPaths],
  [
    'conventions',
    'conventions --conventions conventions.yaml',
    0,
    /\.(?:id|convention|name|system)$/,
  ],
  ['capture', 'ls --from capture.jsonl', 0, /^(?!.*\.(?:ageMs|elapsedMs)$)/],
  ['sql-capture', 'ls --from sql-capture.jsonl', 0, /^(?!.*\.(?:ageMs|elapsedMs)$)/],
  ['job-capture', 'ls --from job-capture.jsonl', 0, /^(?!.*\.(?:ageMs|elapsedMs)$)/],
  ['job-release-log', 'log --audit-log job-release-log.jsonl', 0, exceptPaths],
  ['job-release-log-chain', 'log --verify --audit-log job-release-log.jsonl', 0, exceptPaths],
  ['sql-release-log', 'log --audit-log sql-release-log.jsonl', 0, exceptPaths],
  ['recording', 'history job --recording recording.jsonl', 0, allValues],
  ['last-holders', 'history lock:nightly --recording holders.jsonl', 0, allValues],
  ['release-log', 'log --audit-log release-log.jsonl', 0, exceptPaths],
  ['release-log-chain', 'log --verify --audit-log release-log.jsonl', 0, exceptPaths],
  ['run-folder', 'report runs/built-in', 0, allValues],
  ['run-history', 'check runs/built-in', 0, allValues],
  ['client-history', 'check history.jsonl', 1, allValues],
  ['history-events', 'history rebuild --events history.jsonl', 0, exceptPaths],
  ['plan', 'run --plan runs/built-in/plan.json --lab --dry-run', 0, /\.(?:hash|seed|scenario)$/],
  [
    'scenarios',
    'run scenarios --lab --matrix redis,redis-sentinel,redis-cluster,redlock,etcd,zookeeper --dry-run',
    0,
    /\.(?:scenario|fault)$/,
  ],
  ['initial-checklist', 'checklist initial-checklist.yaml', 3, /\.(?:id|verdict|service)$/],
])('%s: %s', async (name, command, code, values) => {
  expectJson(name, await workspace.run(`${command} -o json`), code, values);
});

test('a checklist is answered by a saved audit, a saved run and signatures', async () => {
  const result = await workspace.run(
    'checklist checklist.yaml --audit audit.json --runs runs -o json',
  );
  expectJson('checklist', result, 1);
  const { points } = JSON.parse(result.stdout) as { points: { id: string; state: string }[] };
  expect(Object.fromEntries(points.map(({ id, state }) => [id, state]))).toMatchObject({
    owner: 'answered',
    isolation: 'answered',
    writers: 'answered',
    alternatives: 'failed',
  });
});

test('checklist-without-locks: a saved audit still shows that it saw no lock', async () => {
  const result = await workspace.run(
    'checklist checklist.yaml --audit audit-without-locks.json -o json',
  );
  expectJson('checklist-without-locks', result, 1, /\.(?:id|verdict|isAuditWithoutLocks)$/);
});

test('an undo journal is healed, and a lab record is listed and stopped', async () => {
  const { id, target, folder, servers } = await workspace.labUp('redis');
  const [{ pid, port }] = servers;
  workspace.fill('undo-journal.template', 'state/fencepost/journals/killed.jsonl', { port });
  const journal = readFileSync(`${workspace.folder}/undo-journal.template`, 'utf8');
  const key = `${/"prefix":"(.*?)"/.exec(journal)?.[1] ?? ''}job`;
  const redis = new Redis(target);
  try {
    await redis.mset(key, 'left behind', 'unrelated', 'kept');
    expect((await workspace.run(`run handover.yaml --target ${target}`)).code).toBe(7);
    expectJson('heal', await workspace.run('heal -o json'), 0);
    expect(await redis.mget(key, 'unrelated')).toEqual([null, 'kept']);
  } finally {
    redis.disconnect();
  }

  const startTime = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ')[19] ?? '';
  workspace.fill('lab-record.template', `state/fencepost/labs/${id}.json`, {
    id,
    folder,
    pid,
    port,
    startTime,
  });
  expectJson(
    'lab-status',
    await workspace.run('lab status -o json'),
    0,
    /\.(?:startedAt|system|state)$/,
  );
  expect((await workspace.run(`lab down ${id}`)).code).toBe(0);
  expect((await workspace.run(`ls --target ${target}`)).code).toBe(4);
});
