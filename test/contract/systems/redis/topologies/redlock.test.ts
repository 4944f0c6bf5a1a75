/** Redlock states (held, partial, split) and release. */
import type { Redis } from 'ioredis';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Backend } from '../../../../../src/locks/backend.ts';
import { valueOf } from '../../../../../src/base/domain/known.ts';
import type { LockDetail } from '../../../../../src/locks/model/lock.ts';
import { stringToText } from '../../../../../src/base/domain/text.ts';
import { useLab } from '../../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../../../locks/backend/subject.ts';
import { openTarget, rawRedis } from '../redis-seeder.ts';

const lab = useLab({ system: 'redlock' });
const token = '7a02be10c4d14f6b9f31c0aa55e2417d';
const other = 'b9f31c0aa55e2417d7a02be10c4d14f6';
const how = { timeoutMs: 5_000 };

let raw: readonly Redis[] = [];
let backend: Backend;
const killed: string[] = [];

beforeEach(async () => {
  raw = lab.lab.servers.map(({ port }) => rawRedis(`redis://127.0.0.1:${port}`));
  for (const one of raw) one.on('error', () => undefined);
  await Promise.all(raw.map((one) => one.flushall()));
  backend = await openTarget(lab.target);
});

afterEach(async () => {
  for (const one of raw) one.disconnect();
  await backend.close();
  await Promise.all(killed.splice(0).map((name) => lab.lab.start(name, { empty: true })));
});

/** Kills servers until the end of the test. */
async function kill(...numbers: readonly number[]): Promise<void> {
  for (const name of numbers.map((number) => `redis-${number}`)) {
    killed.push(name);
    await lab.lab.kill(name);
  }
}

/** Acquires `name` on the servers with these indexes. */
async function take(name: string, value: string, servers: readonly number[], ttlMs = 60_000) {
  for (const index of servers) await raw[index]?.set(name, value, 'PX', ttlMs, 'NX');
}

async function look(name: string): Promise<LockDetail> {
  const seen = await backend.inspect({ name: stringToText(name) }, forever);
  if (seen === undefined) throw new Error(`${name} is not there`);
  return seen;
}

const listed = () => collect(backend.list(everyLock, forever).locks);

describe('a lock on five servers', () => {
  test('is held by the majority owner until the majority expires', async () => {
    await take('held:lock', token, [0, 1, 2], 60_000);
    await take('held:lock', token, [3], 20_000);
    const seen = await look('held:lock');
    expect(seen).toMatchObject({
      state: 'held',
      holders: { value: [{ owner: token }] },
      server: { via: '5 of 5 servers read', doubts: [] },
    });
    expect(seen.lease.kind === 'ttl' && seen.lease.ttlMs).toBeGreaterThan(20_000);
    expect(seen.notes).toContainEqual({
      code: 'majority',
      severity: 'info',
      text: `${token} has the lock key on 4 of 5 servers`,
    });
  });

  test('is shown with the record and clock offset of each server', async () => {
    await take('each:lock', token, [0, 1, 2]);
    await take('each:lock', other, [3]);
    const { copies = [] } = await look('each:lock');
    expect(copies.map(({ endpoint }) => endpoint)).toEqual(
      lab.lab.servers.map(({ port }) => `127.0.0.1:${port}`),
    );
    const owners = copies.map(({ record }) =>
      record.kind === 'unknown' || record.value === 'none' ? 'none' : record.value.owner,
    );
    expect(owners).toEqual([token, token, token, other, 'none']);
    for (const { clockOffsetMs } of copies) {
      expect(Math.abs(valueOf(clockOffsetMs) ?? Infinity)).toBeLessThan(1_000);
    }
  });

  test('without a majority, is partial with one owner and split with several', async () => {
    await take('partial:lock', token, [0, 1]);
    await take('split:lock', token, [0, 1]);
    await take('split:lock', other, [2, 3]);
    expect(await look('partial:lock')).toMatchObject({ state: 'partial' });
    const split = await look('split:lock');
    expect(split.state).toBe('split');
    expect(split.notes.filter(({ code }) => code === 'other-owner')).toHaveLength(2);
  });

  test('is listed once, regardless of which servers have it', async () => {
    await take('held:lock', token, [0, 1, 2, 3]);
    await take('listed:lock', token, [1, 2, 4]);
    await take('partial:lock', token, [0, 1]);
    await take('split:lock', token, [0, 1]);
    await take('split:lock', other, [2, 3]);
    const names = (await listed()).map(({ ref }) => ref.name).sort();
    expect(names).toEqual(['held:lock', 'listed:lock', 'partial:lock', 'split:lock']);
  });

  test('is gone when no server has it', async () => {
    expect(await backend.inspect({ name: stringToText('no:lock') }, forever)).toBeUndefined();
  });
});

describe('Redlock release', () => {
  test("deletes the grant on every server and preserves other owners' records", async () => {
    await take('freed:lock', token, [0, 1, 2]);
    await take('freed:lock', other, [3]);
    const seen = await look('freed:lock');
    const result = await backend.release(seen, how, forever);
    expect(result).toMatchObject({ outcome: 'released' });
    expect(await raw[3]?.get('freed:lock')).toBe(other);
    for (const index of [0, 1, 2]) expect(await raw[index]?.get('freed:lock')).toBeNull();
  });

  test('preserves a lock whose owner changed on a majority', async () => {
    await take('moved:lock', token, [0, 1, 2]);
    const seen = await look('moved:lock');
    for (const index of [0, 1, 2]) await raw[index]?.set('moved:lock', other, 'PX', 60_000);
    expect(await backend.release(seen, how, forever)).toMatchObject({ outcome: 'changed-hands' });
    for (const index of [0, 1, 2]) expect(await raw[index]?.get('moved:lock')).toBe(other);
  });

  test('is refused by servers that became replicas since the lock was seen', async () => {
    await take('demoted:lock', token, [0, 1, 2]);
    const seen = await look('demoted:lock');
    for (const index of [0, 1, 2]) await raw[index]?.call('REPLICAOF', '127.0.0.1', '1');
    expect(await backend.release(seen, how, forever)).toMatchObject({
      outcome: 'refused',
      reason: expect.stringContaining('has become a replica') as string,
    });
    for (const index of [0, 1, 2]) await raw[index]?.call('REPLICAOF', 'NO', 'ONE');
    for (const index of [0, 1, 2]) expect(await raw[index]?.get('demoted:lock')).toBe(token);
  });

  test('succeeds by majority and reports the server that refused', async () => {
    await take('rest:lock', token, [0, 1, 2]);
    const seen = await look('rest:lock');
    await raw[2]?.call('REPLICAOF', '127.0.0.1', '1');
    const result = await backend.release(seen, how, forever);
    await raw[2]?.call('REPLICAOF', 'NO', 'ONE');
    expect(result).toMatchObject({
      outcome: 'released',
      reply: expect.stringMatching(/refused, the server has become a replica/) as string,
    });
    expect(await raw[2]?.get('rest:lock')).toBe(token);
  });

  test('refuses a hold and leaves the lock unchanged', async () => {
    await take('kept:lock', token, [0, 1, 2]);
    const seen = await look('kept:lock');
    const hold = { owner: stringToText('operator'), ttlMs: 60_000 };
    expect(await backend.release(seen, { ...how, hold }, forever)).toMatchObject({
      outcome: 'refused',
    });
    expect(await raw[0]?.get('kept:lock')).toBe(token);
  });
});

describe('one server under two names', () => {
  const port = (index: number): number => lab.lab.servers[index]?.port ?? 0;
  const url = (user = ''): string =>
    `redlock://${user}127.0.0.1:${port(0)},localhost:${port(0)},127.0.0.1:${port(1)}`;
  const names = (): string => `127.0.0.1:${port(0)} and localhost:${port(0)}`;

  test('is rejected by every read operation, with both names in the error', async () => {
    const doubled = await openTarget(url());
    const refusal = {
      exitCode: 2,
      message: expect.stringContaining(names()) as string,
    };
    try {
      await expect(doubled.probe(forever)).rejects.toMatchObject(refusal);
      await expect(collect(doubled.list(everyLock, forever).locks)).rejects.toMatchObject(refusal);
      const ref = { name: stringToText('a:lock') };
      await expect(doubled.inspect(ref, forever)).rejects.toMatchObject(refusal);
      await expect(collect(doubled.history(ref, forever).records)).rejects.toMatchObject(refusal);
    } finally {
      await doubled.close();
    }
  });

  test('causes a warning if the account cannot read run IDs', async () => {
    for (const one of raw) {
      await one.call('ACL', 'SETUSER', 'blind', 'on', '>pw', '~*', '&*', '+@all', '-info');
    }
    await take('blind:lock', token, [0, 1]);
    const blind = await openTarget(url('blind:pw@'));
    try {
      const missing = expect.stringMatching(
        /^.*localhost.* did not report a run ID, so fencepost cannot check that each address is a different server/,
      ) as string;
      expect(await blind.probe(forever)).toMatchObject({
        clusterId: { kind: 'unknown', reason: missing, remedy: 'grant +info' },
      });
      const seen = await blind.inspect({ name: stringToText('blind:lock') }, forever);
      expect(seen).toMatchObject({ server: { doubts: [missing] } });
      expect(seen?.notes).toContainEqual({
        code: 'unproven-servers',
        severity: 'warn',
        text: missing,
      });
    } finally {
      await blind.close();
    }
  });
});

describe('with servers down', () => {
  test('two of five: reports the unreadable servers and releases the lock', async () => {
    await take('late:lock', token, [0, 1, 2, 3, 4]);
    await kill(4, 5);
    const seen = await look('late:lock');
    expect(seen).toMatchObject({ state: 'held', server: { via: '3 of 5 servers read' } });
    expect(seen.notes.filter(({ code }) => code === 'unread-server')).toHaveLength(2);
    expect(await backend.release(seen, how, forever)).toMatchObject({ outcome: 'released' });
  });

  test('a majority: the release outcome is unknown and inspection fails', async () => {
    await take('last:lock', token, [0, 1, 2]);
    await kill(4, 5);
    const seen = await look('last:lock');
    await kill(3);
    expect(await backend.release(seen, how, forever)).toMatchObject({
      outcome: 'unknown',
      reason: expect.stringContaining('2 of 5 servers; a release requires 3') as string,
    });
    await expect(
      backend.inspect({ name: stringToText('last:lock') }, forever),
    ).rejects.toMatchObject({ exitCode: 4 });
  });

  test('a majority: a possibly held lock is unknown, and an empty listing is an error', async () => {
    await take('unread:lock', token, [0, 1]);
    await kill(3, 4, 5);
    const [seen] = (await listed()).filter(({ ref }) => ref.name === 'unread:lock');
    expect(seen).toMatchObject({ state: 'unknown' });
    expect(seen?.notes.find(({ code }) => code === 'majority')?.text).toContain(
      '2 of 5 servers, and needs 3: the unreadable servers may complete its majority',
    );
    for (const index of [0, 1]) await raw[index]?.flushall();
    await expect(listed()).rejects.toMatchObject({ exitCode: 4 });
  });
});
