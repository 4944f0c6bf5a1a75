/** `release --undo` on each kind of record. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  newOwner,
  oldOwner,
  useUndoSubjects,
  type UndoSubject,
} from '../contract/on-call/release/undo-subjects.ts';
import { operatorOf } from '../contract/systems/sql/command-line.ts';
import { conventionsFile, inSeconds, jobsConvention } from '../contract/systems/sql/database.ts';
import { redisDo } from '../helpers/redis.ts';
import { until } from '../helpers/until.ts';

const { redis, postgres, mysql, subjects } = useUndoSubjects();
const guards = ['owner-connection', 'no-renewal', 'format-recognised', 'expires-soon'];

/** @returns a function that runs the printed undo command */
async function release(
  { target, name, edit }: Pick<UndoSubject, 'target' | 'name' | 'edit'>,
  ...flags: string[]
) {
  const operator = operatorOf(target);
  const common = ['--observe=off', '-o', 'json', ...flags];
  const lock = JSON.parse((await operator.run('show', name, ...common)).stdout) as {
    name: string;
    expectGrant: string;
  };
  const values = edit?.deletes ? ['--delete-row'] : (edit?.set ?? []).map((one) => `--set=${one}`);
  const { undoCommand, preview } = JSON.parse(
    await operator.release(lock, guards, ...common, ...values),
  ) as { undoCommand: string; preview: { undo: object } };
  const words = undoCommand.replaceAll("'", '').split(' ').slice(1);
  return {
    ...operator,
    words,
    promise: preview.undo,
    undo: async (...more: string[]) => (await operator.run(...words, ...more)).code,
  };
}

async function held(open: () => UndoSubject) {
  const subject = open();
  await subject.free();
  await subject.take(oldOwner);
  return subject;
}

describe.each(Object.entries(subjects))('%s', (_, open) => {
  test('is put back exactly, and only once', async () => {
    const subject = await held(open);
    const before = await subject.read();
    const { undo, run, promise } = await release(subject);
    expect(promise).toEqual({ can: true });
    expect(await subject.read()).not.toBe(before);
    expect(await undo()).toBe(0);
    expect(await subject.read()).toBe(before);
    await subject.free();
    expect(await undo()).toBe(6);
    expect((await run('log', '--verify')).code).toBe(0);
  });

  test('is left to a new holder', async () => {
    const subject = await held(open);
    const { run, words } = await release(subject);
    await subject.take(newOwner);
    const { code, stdout } = await run(...words);
    expect(code).toBe(6);
    expect(stdout).toContain(`held by ${newOwner}`);
    expect(await subject.read()).toContain(newOwner);
  });
});

test('requires --execute, the name, the same server and a logged release', async () => {
  const subject = await held(subjects['a Redis string']);
  const { undo, run, words } = await release(subject);
  expect((await run(...words.slice(0, 3))).code).toBe(0);
  for (const wrong of [
    '--confirm=other',
    `--target=${postgres.url()}`,
    `--target=${redis.target}/1`,
  ])
    expect(await undo(wrong), wrong).toBe(5);
  expect(await undo('--undo=2020-01-01#1')).toBe(2);
  expect(await subject.read()).not.toContain(oldOwner);
});

test.each([
  ['a Redis string', 'set'],
  ['a fenced Redis lock', 'hset'],
  ['a fenced Redis lock', 'eval'],
  ['a Redis hash with an index', 'zadd'],
] as const)('no undo of %s is promised without +%s', async (kind, command) => {
  const subject = await held(subjects[kind]);
  await redisDo(redis, [
    'ACL',
    'SETUSER',
    'releaser',
    'on',
    '>drill-only',
    '~*',
    '&*',
    '+@all',
    `-${command}`,
  ]);
  const { promise, run, words, undo } = await release({
    ...subject,
    target: redis.target.replace('//', '//releaser:drill-only@'),
  });
  expect(promise).toEqual({ can: false, reason: expect.stringContaining(`+${command}`) as string });
  expect(await run(...words)).toMatchObject({
    code: 5,
    stdout: expect.stringContaining(`+${command}`) as string,
  });
  expect(await undo(`--target=${redis.target}`)).toBe(0);
});

test.each([
  ['a deleted PostgreSQL row', postgres],
  ['a deleted MySQL row', mysql],
] as const)('no undo of %s is promised without INSERT', async (kind, database) => {
  const subject = await held(subjects[kind]);
  await database.query('GRANT SELECT, DELETE, TRIGGER ON app_locks TO reader');
  const { promise, undo } = await release({ ...subject, target: database.url('reader') });
  expect(promise).toEqual({ can: false, reason: expect.stringContaining('denied') as string });
  expect(await undo()).toBe(5);
  await database.query('GRANT INSERT ON app_locks TO reader');
  expect(await undo()).toBe(0);
});

test('a holder that came and went shows in the history of etcd', async () => {
  const subject = await held(subjects['an etcd key']);
  const { undo } = await release(subject);
  await subject.take(newOwner);
  await subject.free();
  expect(await undo()).toBe(6);
});

test('a lease that has run out is not revived', async () => {
  const subject = await held(subjects['a Redis string']);
  await redisDo(redis, ['EXPIRE', subject.name, '8'], ['SET', 'twin:lock', oldOwner, 'EX', '8']);
  const { undo } = await release(subject);
  const ls = () => operatorOf(redis.target).ls();
  await until('the lease would have ended', async () => (await ls()).locks.length === 0, 30_000);
  expect(await undo()).toBe(5);
  expect((await ls()).locks).toEqual([]);
});

test('a raised fencing token stays raised', async () => {
  await postgres.query(`INSERT INTO job_lease VALUES ('pay', 'w-1', 7, ${inSeconds(600)})`);
  const file = join(postgres.lab.lab.folder, 'conventions.yaml');
  writeFileSync(file, conventionsFile('postgres', jobsConvention));
  const { undo } = await release({ target: postgres.url(), name: 'pay' }, '--conventions', file);
  expect(await undo()).toBe(0);
  expect(
    (await postgres.query('SELECT owner, attempt, lease_until > now() FROM job_lease')).rows,
  ).toEqual([['w-1', '8', true]]);
});

test('the plan says that ending a session cannot be undone', async () => {
  await (await postgres.session()).query(postgres.lock(9));
  const { stdout } = await operatorOf(postgres.url()).run('release', '9', '-o', 'json');
  expect(JSON.parse(stdout)).toMatchObject({ preview: { undo: { can: false } } });
});
