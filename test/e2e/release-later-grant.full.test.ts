/** The value that `show` prints for `--expect` does not release a later grant to the same owner. */
import { readFile, writeFile } from 'node:fs/promises';
import { Cluster } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { rawRedis } from '../contract/systems/redis/redis-seeder.ts';
import { conventionsFile, inSeconds, useDatabase } from '../contract/systems/sql/database.ts';
import { useLab, usePatientLab } from '../helpers/servers.ts';
import { until } from '../helpers/until.ts';
import { areLocks, operatorOf } from './release-dialogue.ts';

const redis = useLab({ system: 'redis' });
const redlock = useLab({ system: 'redlock' });
const cluster = usePatientLab('redis-cluster');
const postgres = useDatabase('postgres');
const owner = '7d1b6c0e-52f4-4a9b-9c3e-0f6a8b2d4e71:41';
const unattended = ['--execute', '--holder-stopped=checked', '--observe=0s', '--verify=0s'];

function closing<T extends { disconnect(): void }>(client: T): T {
  onTestFinished(() => {
    client.disconnect();
  });
  return client;
}

/** Inspects and releases as two operators, so that only `--expect` connects the commands. */
function commands(target: string, name: string, ...flags: string[]) {
  const run = (...args: string[]) => operatorOf(target).script(...args, ...flags, '-o', 'json');
  return {
    show: async () => {
      const { stdout } = await run('show', name, '--observe=off');
      return JSON.parse(stdout) as { expectGrant: string };
    },
    release: async (value: string, ...more: string[]) => {
      const consent = ['--expect', value, '--confirm', name, ...unattended, ...more];
      const { code, stdout } = await run('release', name, ...consent);
      return { code, ...(JSON.parse(stdout) as object) };
    },
  };
}

test.each([
  [
    'Cluster',
    cluster,
    () => [new Cluster(cluster.lab.servers.map(({ host, port }) => ({ host, port })))],
  ],
  [
    'Redlock',
    redlock,
    () => redlock.lab.servers.map(({ host, port }) => rawRedis(`redis://${host}:${port}`)),
  ],
])('a later deadline on %s', async (_what, lab, connect) => {
  const servers = connect().map((client) => closing(client));
  const lockFor = (ttlS: number) =>
    Promise.all(servers.map((one) => one.set('lock:job', owner, 'EX', ttlS)));
  const { show, release } = commands(lab.target, 'lock:job');
  await lockFor(600);
  const first = await show();
  await lockFor(601);
  expect(await release(first.expectGrant)).toMatchObject({ code: 5, refusedBy: ['same-grant'] });
  const second = await show();
  expect(second.expectGrant.split('@')[0]).toBe(first.expectGrant.split('@')[0]);
  expect(await release(second.expectGrant)).toMatchObject({ code: 0, outcome: 'released' });
});

test('a later expiry in a row without an acquire time', async () => {
  const file = operatorOf(postgres.url()).capture;
  const entry =
    'table: job_lease, columns: { name: name, owner: owner, expiry: lease_until }, clock: database';
  await writeFile(file, conventionsFile('postgres', entry));
  await postgres.query(`INSERT INTO job_lease VALUES ('job', 'worker', 1, ${inSeconds(600)})`);
  const { show, release } = commands(postgres.url(), 'job', '--conventions', file);
  const override = '--override=owner-distinct=checked';
  const first = await show();
  await postgres.query(`UPDATE job_lease SET lease_until = ${inSeconds(600)}`);
  expect(await release(first.expectGrant, override)).toMatchObject({ refusedBy: ['same-grant'] });
  expect(await release((await show()).expectGrant, override)).toMatchObject({ code: 0 });
});

test('a later deadline than that in a capture', async () => {
  const raw = closing(rawRedis(redis.target));
  await raw.set('lock:again', owner, 'EX', 600);
  await raw.set('lock:dead', owner, 'EX', 600);
  const user = operatorOf(redis.target);
  const { script, capture } = user;
  await user.save('lock:*');
  await raw.set('lock:again', owner, 'EX', 300);
  const { code } = await script(
    'release',
    '--from',
    capture,
    '--confirm=2',
    areLocks,
    ...unattended,
  );
  expect([code, await raw.mget('lock:again', 'lock:dead')]).toEqual([5, [owner, null]]);
});

test('a later grant that only the recording shows', async () => {
  const raw = closing(rawRedis(redis.target));
  const { terminal, capture: file } = operatorOf(redis.target);
  const recorded = (text: RegExp) =>
    until(`the recording has ${text.source}`, async () =>
      text.test(await readFile(file, 'utf8').catch(() => '')),
    );
  await raw.set('billing:lock', owner);
  const recorder = terminal('watch', 'billing:*', '--record', file);
  await recorded(/"kind":"seen"/);
  const { show, release } = commands(redis.target, 'billing:lock', '--recording', file);
  const first = await show();
  await raw.del('billing:lock');
  await recorded(/"kind":"freed"/);
  await raw.set('billing:lock', owner);
  expect(await release(first.expectGrant)).toMatchObject({ code: 6, outcome: 'changed-hands' });
  expect(await release((await show()).expectGrant)).toMatchObject({ code: 0 });
  recorder.type('\u0003');
  await recorder.ended();
});
