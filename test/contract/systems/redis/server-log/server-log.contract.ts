/** `history --server-log` on the files that a real server writes. */
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { fencedKeys } from '../../../../../src/systems/redis/conventions/fenced-layout.ts';
import * as scripts from '../../../../../src/systems/redis/protocols/fenced-scripts.ts';
import { serverLog } from '../../../../../src/systems/redis/server-log/append-only-log.ts';
import { fencepost } from '../../../../helpers/fencepost.ts';
import { folderWith, forDamagedCopies, readLog } from '../../../../helpers/server-logs.ts';
import { until } from '../../../../helpers/until.ts';
import { useRedis } from '../restricted/server.ts';

const uuid = '0b9d3c6e-7f11-4c55-8a52-3f0d5b1c9e27';
const takeScript = `return redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) and redis.call('INCR', KEYS[2])`;

export function describeServerLog(product: string): void {
  describe(`the append-only files of ${product}`, () => {
    const server = useRedis();
    const folder = (): string => server.lab.lab.servers[0]?.dataDir ?? '';
    const read = (name: string) => readLog(serverLog, folder(), name);
    const take = (name: string, owner: string, leaseMs = 60_000) =>
      server.raw.eval(takeScript, 2, `lock:${name}`, `fence:${name}`, owner, leaseMs);

    async function rewrite(): Promise<void> {
      await server.raw.bgrewriteaof();
      await until('the rewrite has ended', async () =>
        /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/.test(await server.raw.info()),
      );
    }

    /** One value of each type and encoding, which a snapshot's reader must pass over. */
    async function fill(): Promise<void> {
      const { raw } = server;
      const [long, many] = ['ab'.repeat(60), Array.from({ length: 140 }, (_, at) => at)];
      await raw.mset('text', long, 'number', 70_000);
      await raw.rpush('list', long, 1);
      await raw.sadd('numbers', 1, 2);
      await raw.sadd('names', 'a', 'b');
      await raw.sadd('large set', long);
      await raw.zadd('large zset', ...many.flatMap((one) => [one, one]));
      await raw.hset('large hash', 'a', long);
      await raw.hset('hash', 'a', 1);
      await raw.xadd('stream', '*', 'a', 1);
      await raw.xgroup('CREATE', 'stream', 'group', 0);
      await raw.xreadgroup('GROUP', 'group', 'one', 'STREAMS', 'stream', '>');
      // Only newer servers have these.
      await raw
        .pipeline()
        .call('HPEXPIRE', 'hash', 60_000, 'FIELDS', 1, 'a')
        .call('HPEXPIRE', 'large hash', 60_000, 'FIELDS', 1, 'a')
        .call('XADD', 'stream', 'IDMP', 'producer', 'first', '*', 'a', 2)
        .call(
          'FUNCTION',
          'LOAD',
          'REPLACE',
          "#!lua name=l\nredis.register_function('f', function() end)",
        )
        .exec();
    }

    test('the command lists tokens, marks one that fell, and connects to nothing', async () => {
      const { raw } = server;
      await raw.set('fence:wallet', 7040);
      await take('wallet', 'batch-6', 1);
      await until(
        'the next worker has the lock',
        async () => (await take('wallet', 'batch-7')) !== null,
      );
      await raw.del('lock:wallet', 'fence:wallet');
      await take('wallet', 'batch-8');
      const connections = async () => /total_connections_received:\d+/.exec(await raw.info())?.[0];
      const before = await connections();
      const args = ['history', 'lock:wallet', '--target', server.lab.target];
      const { stdout, code } = await fencepost([...args, '--server-log', folder(), '-o', 'json']);
      expect(code).toBe(0);
      expect(JSON.parse(stdout)).toMatchObject({
        complete: { kind: 'known' },
        records: [
          { owner: { value: 'batch-6' }, fence: { token: '7041' } },
          { owner: { value: 'batch-7' }, fence: { token: '7042' } },
          { owner: { value: 'batch-8' }, fence: { token: '1' }, fellFrom: '7042' },
        ],
      });
      expect(await connections()).toBe(before);
      expect((await fencepost(args)).stderr).toContain('history lock:wallet --server-log ');
    });

    test('follows the lock in each database', async () => {
      const { raw } = server;
      await raw.multi().set('lock:db', 'zero').select(3).set('lock:db', 'three').select(0).exec();
      await raw.flushdb();
      expect(read('lock:db').records).toMatchObject([
        { owner: { value: 'zero' }, database: 0, ended: { how: 'released-or-deleted' } },
        { owner: { value: 'three' }, database: 3, ended: { how: 'unknown' } },
      ]);
    });

    test('a fenced lock has exact times and releases', async () => {
      const { lock, fence, history } = fencedKeys('payout');
      const keys = [lock, fence, history];
      await server.raw.eval(scripts.acquire, 3, ...keys, 'one', 60_000);
      const grantedMs = Number(await server.raw.hget(lock, 'grantedAt'));
      await server.raw.eval(scripts.release, 3, ...keys, 'one', 1);
      const { rows, records } = read('payout');
      expect(rows).toEqual(['one 1 released']);
      expect(records[0]?.grantedAt).toEqual({
        kind: 'known',
        value: new Date(grantedMs).toISOString(),
      });
    });

    test.each(['yes', 'no'])(
      'has the holders and counters of a rewrite with preamble %s',
      async (preamble) => {
        const { raw } = server;
        const [longName, longOwner] = [`lock:${'ab'.repeat(30)}`, 'worker-'.repeat(12)];
        await raw.config('SET', 'aof-use-rdb-preamble', preamble);
        await fill();
        await raw.set('fence:old', 40_000);
        await take('old', 'before');
        await raw.set(longName, longOwner);
        await raw.hset('order', `${uuid}:1`, 2);
        await raw.zadd('semaphore:a', Date.now(), uuid);
        await rewrite();
        await raw.del('lock:old');
        await take('old', 'after');
        expect(read('lock:old')).toMatchObject({
          records: [{ owner: { value: 'before' } }, { fence: { token: 40_002n } }],
          problems: [],
        });
        const owners = [longName, 'order', 'semaphore:a'].map((name) => read(name).records);
        expect(owners).toMatchObject(
          [longOwner, `${uuid}:1`, uuid].map((value) => [{ owner: { value } }]),
        );
      },
    );

    test('no damage to a snapshot crashes', async () => {
      await server.raw.config('SET', 'aof-use-rdb-preamble', 'yes');
      await fill();
      await server.raw.hset('order', `${uuid}:1`, 2);
      await rewrite();
      const copy = folderWith({});
      cpSync(folder(), copy, { recursive: true });
      const names = readdirSync(copy, { recursive: true, encoding: 'utf8' });
      const base = names.find((name) => /base\.rdb$|appendonly\.aof$/.test(name)) ?? '';
      forDamagedCopies(
        join(copy, base),
        () => readLog(serverLog, copy, 'order'),
        ({ problems, records }, how) => {
          if (how === 'cut' && records.length > 0) expect(problems).toHaveLength(1);
        },
      );
    });
  });
}
