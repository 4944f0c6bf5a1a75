/** Stored files that apply to a running server. */
import { readFileSync } from 'node:fs';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Workspace } from './workspace.ts';

const workspace = new Workspace();
const owner = '9f31c0aa55e2417d';
let redis: Redis;
let target: string;

beforeAll(async () => {
  ({ target } = await workspace.labUp('redis'));
  redis = new Redis(target);
  await redis.set('lock:order', owner, 'PX', 3_000_000);
  await redis.hset('acme:nightly:lock', { holder: `web/42/${owner}`, since: '1' });
  await redis.set('acme:nightly:fence', '7');
});
afterAll(async () => {
  redis.disconnect();
  await workspace.close();
});

test('a custom convention recognizes its lock', async () => {
  expect(
    await workspace.json(`ls acme:* --conventions conventions.yaml --target ${target}`),
  ).toMatchObject({
    locks: [{ recognition: { convention: 'acme-job' }, fence: { token: '7' } }],
  });
});

test('a capture is compared with the server', async () => {
  const diff = JSON.stringify(await workspace.json(`ls --diff capture.jsonl --target ${target}`));
  for (const name of ['lock:stuck', 'job', 'lock:order']) expect(diff).toContain(`"${name}"`);
});

test('audit applies a profile and waivers', async () => {
  const { checks } = await workspace.json<{ checks: { id: string; state: string }[] }>(
    `audit --check R02,R04,R10,R11,R17 --profile profile.yaml --waivers waivers.yaml --target ${target}`,
    1,
  );
  expect(Object.fromEntries(checks.map(({ id, state }) => [id, state]))).toEqual({
    R02: 'pass',
    R04: 'pass',
    R10: 'not-applicable',
    R11: 'waived',
    R17: 'fail',
  });
});

test('release appends to an existing log, whose chain stays whole', async () => {
  await redis.set('lock:stuck', owner, 'PX', 3_000_000);
  const release = `release lock:stuck --observe 100ms --audit-log release-log.jsonl --target ${target}`;
  const { expectGrant } = await workspace.json<{ expectGrant: string }>(release, 5);
  await workspace.json(
    `${release} --execute --expect ${expectGrant} --confirm lock:stuck --reason maintenance --verify 100ms --override no-renewal=owner-was-stopped --override owner-connection=owner-was-stopped`,
  );
  expect(await workspace.json('log --verify --audit-log release-log.jsonl')).toMatchObject({
    verdict: 'whole',
    lines: 4,
  });
});

test('a worker of protocol 1 passes its scenario', async () => {
  expect(await workspace.json('run handover.yaml --lab')).toMatchObject({
    cells: [{ outcome: 'passed', controls: [{ result: 'went-red' }] }],
  });
});

test('an undo journal is healed, and a lab record is listed and stopped', async () => {
  const lab = await workspace.labUp('redis');
  const { id, folder } = lab;
  const [{ pid, port }] = lab.servers;
  workspace.fill('undo-journal.template', 'state/fencepost/journals/killed.jsonl', { port });
  const key = 'fencepost-run-6bc982f5f8job';
  const client = new Redis(lab.target);
  try {
    await client.mset(key, 'left behind', 'unrelated', 'kept');
    expect((await workspace.run(`run handover.yaml --target ${lab.target}`)).code).toBe(7);
    expect(await workspace.json('heal')).toMatchObject({
      runs: [{ runId: '20261225-002012-e9f4', left: [] }],
    });
    expect(await client.mget(key, 'unrelated')).toEqual([null, 'kept']);
  } finally {
    client.disconnect();
  }

  const startTime = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ')[19] ?? '';
  workspace.fill('lab-record.template', `state/fencepost/labs/${id}.json`, {
    id,
    folder,
    pid,
    port,
    startTime,
  });
  const { labs } = await workspace.json<{ labs: { id: string }[] }>('lab status');
  expect(labs.find((one) => one.id === id)).toMatchObject({
    spec: { system: 'redis' },
    startedAt: '2026-12-25T00:19:02.787Z',
    state: 'running',
  });
  expect((await workspace.run(`lab down ${id}`)).code).toBe(0);
  expect((await workspace.run(`ls --target ${lab.target}`)).code).toBe(4);
});
