/** Releases that 0.5.0 logged can still be undone. Each case recreates the state that the release left. */
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { rawEtcd } from '../contract/systems/etcd/etcd-seeder.ts';
import { rawRedis } from '../contract/systems/redis/redis-seeder.ts';
import { connect } from '../contract/systems/sql/database.ts';
import { Workspace } from './workspace.ts';

const workspace = new Workspace(['undo']);
afterAll(() => workspace.close());

interface Released {
  readonly fixture: string;
  readonly target: string;
  readonly name: string;
  readonly flags: string;
  release(): Promise<unknown>;
  read(): Promise<unknown>;
}

async function expectUndone(subject: Released) {
  const { fixture, target, name, flags } = subject;
  const before = await subject.read();
  const common = `--target ${target} --connect-timeout 20s --audit-log ${fixture}.jsonl --confirm ${name} -o json`;
  const release = `release ${name} ${flags} --observe off ${common}`;
  const planned = await workspace.run(release);
  expect(planned.code, planned.stderr).toBe(5);
  const plan = JSON.parse(planned.stdout) as {
    clusterId: { value: string };
  };
  const clusterId = plan.clusterId.value;
  await subject.release();
  workspace.fill(`${fixture}.template`, `${fixture}.jsonl`, { clusterId });
  expect(await subject.read()).not.toEqual(before);
  const day = /\d{4}-\d\d-\d\d/.exec(workspace.read(`${fixture}.jsonl`))?.[0] ?? '';
  const { code, stdout, stderr } = await workspace.run(
    `release --undo ${day}#2 ${common} --execute`,
  );
  expect(code, stdout + stderr).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({ outcome: 'restored' });
  expect(await subject.read()).toEqual(before);
}

test.each(['postgres', 'mysql'])('an updated and a deleted row of %s', async (system) => {
  const { target } = await workspace.labUp(system);
  const { query, close } = await connect(target);
  onTestFinished(close);
  await query(`CREATE TABLE exports (id varchar(9) PRIMARY KEY, status text, locked_by text, size float, place point);
    INSERT INTO exports VALUES ('a', 'running', 'w-1', 1234567.875, POINT(0, 0)), ('b', 'running', 'w-2', 0.1, NULL)`);
  const read = async () => (await query('SELECT * FROM exports ORDER BY id')).rows;
  await expectUndone({
    fixture: `${system}-update`,
    target,
    name: 'exports:a',
    flags: '--set status=queued --set locked_by=NULL',
    release: () => query("UPDATE exports SET status = 'queued', locked_by = NULL WHERE id = 'a'"),
    read,
  });
  await expectUndone({
    fixture: `${system}-delete`,
    target,
    name: 'exports:b',
    flags: '--delete-row',
    release: () => query("DELETE FROM exports WHERE id = 'b'"),
    read,
  });
});

const key = { name: 'report:lock', flags: '--convention plain' };
const owner = 'a1b2c3d4e5f60718293a4b5c';

test('a Redis key', async () => {
  const { target } = await workspace.labUp('redis');
  const raw = rawRedis(target);
  onTestFinished(() => {
    raw.disconnect();
  });
  await raw.set(key.name, owner);
  await expectUndone({
    ...key,
    fixture: 'redis',
    target,
    release: () => raw.del(key.name),
    read: () => raw.get(key.name),
  });
});

test('an etcd key', async () => {
  const { target } = await workspace.labUp('etcd');
  const raw = rawEtcd(target);
  onTestFinished(() => {
    raw.close();
  });
  await raw.put(key.name).value(owner);
  await expectUndone({
    ...key,
    fixture: 'etcd',
    target,
    release: () => raw.delete().key(key.name).exec(),
    read: () => raw.get(key.name).string(),
  });
});
