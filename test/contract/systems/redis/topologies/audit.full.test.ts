/** Sentinel, Cluster and Redlock audit checks against real servers. */
import { isDeepStrictEqual } from 'node:util';
import type { Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import { checksOf, findCheck } from '../../../../helpers/audit-checks.ts';
import { fencedKeys } from '../../../../../src/systems/redis/conventions/fenced-layout.ts';
import { stringToText } from '../../../../../src/base/domain/text.ts';
import { useClockAhead } from '../../../../helpers/clock-ahead.ts';
import { useLab, type LabHandle } from '../../../../helpers/servers.ts';
import { until } from '../../../../helpers/until.ts';
import {
  all,
  auditOf,
  judgementsOf,
  statesOf,
  testClaims,
  type Judgements,
} from '../../../release-gate/audit/stage.ts';
import { openTarget, rawRedis } from '../redis-seeder.ts';

const group = {
  names: ['*'],
  purpose: 'correctness',
  fenceSource: 'redis-counter',
  checkedBy: undefined,
} as const;

async function judgements(kind: string, url: string, leaseMs = 10_000): Promise<Judgements> {
  const limits = { leaseMs, groups: [group] };
  return judgementsOf(await auditOf(openTarget(url), checksOf(kind), limits));
}

const portOf = ({ lab }: LabHandle, name: string): number =>
  lab.servers.find((server) => server.name === name)?.port ?? 0;

/** Runs `work` on a dedicated connection to one server. */
async function on<T>(port: number, work: (raw: Redis) => Promise<T>): Promise<T> {
  const raw = rawRedis(`redis://127.0.0.1:${port}`);
  try {
    return await work(raw);
  } finally {
    // Sentinel does not support QUIT.
    raw.disconnect();
  }
}

const token = '8f14e45fceea167a5a36dedd4bea2543';

describe('sentinels', () => {
  const lab = useLab({ system: 'redis-sentinel' });
  const kind = 'redis-sentinel';

  test('pass while they agree; S03 fails for an unfenced lock that outlives a failover', async () => {
    await on(portOf(lab, 'redis'), (raw) => raw.set('a:lock', token, 'PX', 600_000));
    const found = await judgements(kind, lab.target, 60_000);
    const good = ['S01', 'S02', 'S04', 'S05', 'R09'];
    expect(statesOf(found, [...good, 'S03'])).toEqual({ ...all('pass', good), S03: 'fail' });
    await on(portOf(lab, 'redis'), async (raw) => {
      await raw.del('a:lock');
      const { lock, fence } = fencedKeys('a');
      await raw.hset(lock, { owner: token, fence: '7', grantedAt: '1', leaseMs: '600000' });
      await raw.pexpire(lock, 600_000);
      await raw.set(fence, '7');
    });
    expect((await judgements(kind, lab.target, 60_000)).get('S03')?.state).toBe('pass');
  });

  test('fail when one monitors a different primary', async () => {
    const astray = Number(/:(\d+)\//.exec(lab.target)?.[1]);
    const other = String(portOf(lab, 'replica-1'));
    const goAstray = (): Promise<unknown> =>
      on(astray, async (raw) => {
        await raw.call('SENTINEL', 'REMOVE', 'mymaster');
        await raw.call('SENTINEL', 'MONITOR', 'mymaster', '127.0.0.1', other, '2');
      });
    const bad = ['S01', 'S04', 'S05'];
    // The other sentinels are rediscovered within two seconds, sometimes immediately.
    await until('it is seen alone', async () => {
      await goAstray();
      return isDeepStrictEqual(statesOf(await judgements(kind, lab.target), bad), all('fail', bad));
    });
  });

  test('fail with a quorum below the majority', async () => {
    const another = Number(/:(\d+),/.exec(lab.target)?.[1]);
    await on(another, (raw) => raw.call('SENTINEL', 'SET', 'mymaster', 'quorum', '1'));
    expect((await judgements(kind, lab.target)).get('S02')?.state).toBe('fail');
  });
});

describe('a cluster', () => {
  const lab = useLab({ system: 'redis-cluster' });
  const kind = 'redis-cluster';
  const first = (): number => Number(/:(\d+),/.exec(lab.target)?.[1]);

  test('passes when healthy', async () => {
    const { lock, fence } = fencedKeys('a');
    for (const { port } of lab.lab.servers) {
      await on(port, async (raw) => {
        // Only the node that owns the slot accepts these writes. The others reply MOVED.
        const fields = { owner: token, fence: '7', grantedAt: '1', leaseMs: '600000' };
        await raw.hset(lock, fields).catch(() => undefined);
        await raw.pexpire(lock, 600_000).catch(() => undefined);
        await raw.set(fence, '7').catch(() => undefined);
      });
    }
    const found = await judgements(kind, lab.target);
    const good = ['C01', 'C02', 'C03', 'C04', 'C05', 'R09'];
    expect(statesOf(found, good)).toEqual(all('pass', good));
  });

  test('rejects a single node as the target', async () => {
    await expect(judgements('redis', `redis://127.0.0.1:${first()}`)).rejects.toThrow(
      'runs in cluster mode, and is only one server of a group',
    );
  });

  test('fails for an unsafe setting, a slot migration and a cross-slot companion key', async () => {
    const port = first();
    await on(port, async (raw) => {
      await raw.call('CONFIG', 'SET', 'cluster-allow-reads-when-down', 'yes');
      const [range] = (await raw.call('CLUSTER', 'SLOTS')) as [
        number,
        number,
        [string, number, string],
      ][];
      const lines = String(await raw.call('CLUSTER', 'NODES')).split('\n');
      const own = lines.find((line) => line.includes('myself')) ?? '';
      const slot = /connected (\d+)/.exec(own)?.[1] ?? String(range?.[0]);
      const other =
        lines.find((line) => line.includes(' master ') && !line.includes('myself')) ?? '';
      await raw.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', other.split(' ')[0] ?? '');
    });
    const bad = ['C02', 'C04', 'C05'];
    const owner = '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51';
    for (const { port: each } of lab.lab.servers) {
      await on(each, async (raw) => {
        // Only the node that owns the slot accepts each write. The others reply MOVED.
        await raw.hset('{split', owner, '1').catch(() => undefined);
        await raw.pexpire('{split', 60_000).catch(() => undefined);
        await raw.set('redisson_lock_token:{split', '7').catch(() => undefined);
      });
    }
    expect(statesOf(await judgements(kind, lab.target), bad)).toEqual(all('fail', bad));
  });

  test('fails for a primary without a replica', async () => {
    const lines = await on(first(), async (raw) =>
      String(await raw.call('CLUSTER', 'NODES')).split('\n'),
    );
    const primaries = lines.filter((line) => / (?:myself,)?master /.test(line));
    const replica = lines.find((line) => line.includes(' slave ')) ?? '';
    const its = replica.split(' ')[3];
    const another =
      primaries.map((line) => line.split(' ')[0] ?? '').find((id) => id !== its) ?? '';
    await on(Number(/:(\d+)@/.exec(replica)?.[1]), (raw) =>
      raw.call('CLUSTER', 'REPLICATE', another),
    );
    await until(
      'some primary has no replica',
      async () => (await judgements(kind, lab.target)).get('C03')?.state === 'fail',
    );
  });

  test('fails when a slot is unassigned', async () => {
    await on(first(), async (raw) => {
      const own = String(await raw.call('CLUSTER', 'NODES'))
        .split('\n')
        .find((line) => line.includes('myself'));
      await raw.call('CLUSTER', 'DELSLOTS', /connected (\d+)/.exec(own ?? '')?.[1] ?? '0');
    });
    await until(
      'the node knows',
      async () => (await judgements(kind, lab.target)).get('C01')?.state === 'fail',
    );
  });
});

describe('Redlock', () => {
  const lab = useLab({ system: 'redlock' });
  const ahead = useClockAhead();
  const kind = 'redlock';
  const ports = (): readonly number[] => lab.lab.servers.map(({ port }) => port);

  test('passes for independent servers with complete locks, but fails K03 on one machine', async () => {
    for (const port of ports()) await on(port, (raw) => raw.set('a:lock', token, 'PX', 600_000));
    const found = await judgements(kind, lab.target, 1);
    const good = ['K01', 'K02', 'K05'];
    expect(statesOf(found, [...good, 'K03'])).toEqual({ ...all('pass', good), K03: 'fail' });
    expect(found.get('K06')?.state).not.toBe('unknown');
    // The lab does not sync every write, and its uptime is shorter than the lock's TTL.
    expect(found.get('K04')?.state).toBe('fail');
    for (const port of ports()) await on(port, (raw) => raw.del('a:lock'));
    expect(statesOf(await judgements(kind, lab.target, 1), ['K04'])).toEqual({ K04: 'pass' });
  });

  test('fails a lock on a minority', async () => {
    await on(ports()[0] ?? 0, (raw) => raw.set('a:lock', token, 'PX', 600_000));
    expect((await judgements(kind, lab.target)).get('K05')?.state).toBe('fail');
  });

  test('fails if one server denies the application permission to release', async () => {
    const [first = 0, ...more] = ports();
    for (const port of ports()) {
      await on(port, async (raw) => {
        await raw.set('app:lock', token, 'PX', 600_000);
        const rules = ['on', 'nopass', '~app:*', '+@all', '-@dangerous'];
        await raw.call('ACL', 'SETUSER', 'app', ...rules);
      });
    }
    const rights = async () => {
      const limits = { leaseMs: 10_000 };
      const opening = openTarget(lab.target);
      const found = await auditOf(opening, [findCheck('R23')], limits, stringToText('app'));
      return judgementsOf(found).get('R23');
    };
    expect(await rights()).toMatchObject({ state: 'pass' });
    await on(first, (raw) => raw.call('ACL', 'SETUSER', 'app', '-del'));
    const where = `127.0.0.1:${first}: take: app is allowed; renew: app is allowed; release: app lacks permission for `;
    expect(await rights()).toMatchObject({
      state: 'fail',
      found: expect.stringContaining(where) as string,
    });
    for (const port of [first, ...more]) await on(port, (raw) => raw.del('app:lock'));
  });

  test('fails a server with clock skew', async () => {
    const [one = 0, two = 0] = ports();
    const url = `redlock://127.0.0.1:${one},127.0.0.1:${two},127.0.0.1:${ahead.port}`;
    const found = (await judgements(kind, url)).get('K06');
    expect(found).toMatchObject({ state: 'fail' });
    expect(found?.state === 'fail' && found.found).toMatch(/^(?:59|60)\d{3} ms apart$/);
  });

  test('fails for duplicate servers and an even server count', async () => {
    const [one = 0, two = 0] = ports();
    const url = `redlock://127.0.0.1:${one},localhost:${one},127.0.0.1:${two},localhost:${two}`;
    const bad = ['K01', 'K02'];
    const found = await judgements(kind, url);
    expect(statesOf(found, [...bad, 'K03'])).toEqual({ ...all('fail', bad), K03: 'pass' });
  });
});

testClaims('redis-topologies/audit');
