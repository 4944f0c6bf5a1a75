/**
 * Release guards on real servers. Each row sets up one condition and gives the expected guard
 * state. test/unit/locks/release/guards.test.ts covers each guard in isolation and the operator's
 * choices.
 */
import type { Redis } from 'ioredis';
import type { Etcd3, Lease } from 'etcd3';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { parseText } from '../../../../src/base/domain/text.ts';
import type { Guard } from '../../../../src/on-call/release/guard.ts';
import {
  planRelease,
  type PlanRequest,
  type ReleasePlan,
} from '../../../../src/on-call/release/plan.ts';
import { useLab } from '../../../helpers/servers.ts';
import { forever } from '../../locks/backend/subject.ts';
import { calm, memory } from './dialogue-plan.ts';
import { enter, rawEtcd, testOptions } from '../../systems/etcd/etcd-seeder.ts';
import { rawRedis } from '../../systems/redis/redis-seeder.ts';
import { RawZooKeeper } from '../../systems/zookeeper/zookeeper-seeder.ts';
import { parseTarget, openBackend } from '../../../../src/systems/registry.ts';

const token = '9f31c0aa55e2417d8b3c7e10d2f4a6b8';
const guid = '9f31c0aa-55e2-417d-8b3c-7e10d2f4a6b8';

async function planOf(
  target: string,
  name: string,
  request: Partial<PlanRequest>,
): Promise<ReleasePlan> {
  const backend = await openBackend(parseTarget(target), testOptions);
  try {
    const ref = { name: parseText(name) };
    return await planRelease(backend, { ...calm, ref, ...request }, memory, forever);
  } finally {
    await backend.close();
  }
}

/** Returns each guard's result as `level state`. */
async function guardsOf(
  ...asked: Parameters<typeof planOf>
): Promise<Readonly<Record<string, string>>> {
  const { guards } = await planOf(...asked);
  const words = ({ name: guard, level, state }: Guard): readonly [string, string] => [
    guard,
    `${level} ${state}`,
  ];
  return Object.fromEntries(guards.map(words));
}

/** Overrides the `no-renewal` guard. */
const unjudged = {
  observe: 'auto',
  overrides: new Map([['no-renewal', 'the pod is gone']]),
} as const;

/** Tests that overriding `no-renewal` skips the observation, and that the plan reports this. */
function notWatchedInVain(target: () => string, name: string, take: () => Promise<unknown>): void {
  test('the lease is not watched where no-renewal is overridden', async () => {
    await take();
    const { sample, guards, refusedBy } = await planOf(target(), name, unjudged);
    expect(sample).toBeUndefined();
    const guard = guards.find((one) => one.name === 'no-renewal');
    expect(guard).toMatchObject({
      state: 'unknown',
      text: 'the lease was not watched for renewals',
    });
    expect(refusedBy).not.toContain(guard);
  });
}

/** Expected guard states for a healthy lock on every backend. */
const everywhere = {
  'right-cluster': 'hard ok',
  'writable-side': 'hard ok',
  'cluster-healthy': 'soft ok',
  'format-recognised': 'hard ok',
  'same-grant': 'hard ok',
  'no-renewal': 'soft unknown', // not watched here
  'stuck-work': 'info ok', // a reason is given
  'blast-radius': 'soft ok',
  'single-hold': 'soft ok',
  'owner-asked': 'info warn',
  'not-again': 'soft ok',
  'not-many': 'soft ok',
  'name-confirmed': 'hard ok',
  clock: 'info ok',
  'audit-record': 'hard ok',
};

type Row = readonly [
  guard: string,
  says: string,
  fact: string,
  make: () => Promise<unknown>,
  request?: Partial<PlanRequest>,
];

function judge(target: () => string, name: string, rows: readonly Row[]): void {
  for (const [guard, says, fact, make, request = {}] of rows) {
    test(`${guard} is ${says}: ${fact}`, async () => {
      await make();
      expect((await guardsOf(target(), name, request))[guard]).toBe(says);
    });
  }
}

/** A production request, for the cases that all backends share. */
const production = { production: 'prod', interactive: true } as const;
const common = (make: () => Promise<unknown>): readonly Row[] => [
  ['same-grant', 'hard refused', 'no terminal, no --expect', make, { interactive: false }],
  ['same-grant', 'hard refused', 'production, no --expect', make, production],
  [
    'reason-given',
    'hard refused',
    'production, no reason',
    make,
    { ...production, reason: undefined },
  ],
  ['reason-given', 'hard ok', 'production', make, production],
  ['name-confirmed', 'hard refused', 'no terminal, no --confirm', make, { interactive: false }],
  ['session-may-hold-newer-grant', 'soft refused', '--end-session', make, { endSession: true }],
];

describe('on Redis', () => {
  const lab = useLab({ system: 'redis' });
  let raw: Redis;
  beforeAll(() => {
    raw = rawRedis(lab.target);
  });
  beforeEach(() => raw.flushall());
  afterAll(() => {
    raw.disconnect();
  });
  const name = 'lock:job';
  const take = (): Promise<unknown> => raw.set(name, token, 'PX', 600_000);

  test('reports the expected guard states for a healthy lock', async () => {
    await take();
    expect(await guardsOf(lab.target, name, {})).toEqual({
      ...everywhere,
      'account-may-release': 'hard ok',
      'owner-distinct': 'soft ok',
      'expires-soon': 'soft ok',
      'owner-connection': 'soft unknown', // a random token identifies no client
      'next-in-line': 'info unknown', // this convention stores no waiters
      fence: 'soft warn', // the lock has no fencing token
    });
  });

  notWatchedInVain(() => lab.target, name, take);

  test.each([
    ['user:8:lock', 'fraud-review', 0, 'soft refused'],
    ['user:8:lock', 'case-4711', 900, 'soft refused'],
    ['lock:account:8', 'true', 60, 'soft refused'],
    ['order:55:lock', 'chargeback', 3600, 'soft refused'],
    ['door:7:lock', 'locked', 0, 'soft refused'],
    ['order:55:lock', 'held for dispute 202612260001', 0, 'soft refused'],
    ['user:8:lock', token, 600, 'hard ok'],
    ['lock:report', 'worker-3', 0, 'hard ok'],
    ['lock:report', 'locked', 600, 'hard ok'],
    ['cron:lock', 'gandalf', 0, 'hard ok'],
  ])('format-recognised for %s = %s with a TTL of %i s is %s', async (key, value, ttlS, says) => {
    await raw.set(key, value);
    if (ttlS > 0) await raw.expire(key, ttlS);
    const { guards, detail } = await planOf(lab.target, key, {});
    const guard = guards.find((one) => one.name === 'format-recognised');
    expect(`${guard?.level} ${guard?.state}`).toBe(says);
    if (value !== token) expect(detail.recognition.convention).toBe('plain');
  });

  test.each([90, 3600])(
    'on a terminal, a silent lease of %i s requires an answer',
    async (ttlS) => {
      await raw.set(name, token, 'EX', ttlS);
      const plan = await planOf(lab.target, name, { dialogue: true, observe: 0 });
      expect(plan.refusedBy).toEqual([]);
      expect(plan.unanswered.map((guard) => guard.name)).toContain('no-renewal');
    },
  );

  judge(() => lab.target, name, [
    ...common(take),
    ['format-recognised', 'hard refused', 'a list', () => raw.rpush(name, 'a')],
    ['owner-distinct', 'soft refused', 'everybody writes the same', () => raw.set(name, 'worker')],
    ['expires-soon', 'soft refused', '9 s left', () => raw.set(name, token, 'PX', 9_000)],
    ['no-renewal', 'soft warn', 'no lease', () => raw.set(name, token), { observe: 1_000 }],
    ['no-renewal', 'soft unknown', 'watched too briefly', take, { observe: 100 }],
    ['single-hold', 'soft refused', 'taken twice', () => raw.hset(name, `${guid}:31`, 2)],
  ]);
});

describe('on etcd', () => {
  const lab = useLab({ system: 'etcd' });
  let raw: Etcd3;
  beforeAll(() => {
    raw = rawEtcd(lab.target);
  });
  const kept: Lease[] = [];
  beforeEach(() => raw.delete().all());
  afterAll(async () => {
    await Promise.all(kept.map((lease) => lease.revoke()));
    raw.close();
  });
  const name = '/locks/job';
  const take = (seconds = 600) => enter(raw, parseText(name), token, seconds);

  const twice = async (): Promise<void> => {
    await take();
    await take();
  };

  test('reports the expected guard states for a healthy lock', async () => {
    await take();
    expect(await guardsOf(lab.target, name, {})).toEqual({
      ...everywhere,
      'account-may-release': 'hard ok',
      'owner-distinct': 'soft ok',
      'expires-soon': 'soft ok',
      'owner-connection': 'soft unknown', // etcd does not report a lease's client
      'next-in-line': 'info ok',
      fence: 'soft warn', // the revision increases, but the resource is not notified
    });
  });

  notWatchedInVain(() => lab.target, name, take);

  test('format-recognised objects to a lockout on a lease', async () => {
    const { lease } = await take();
    await raw.kv.put({
      key: Buffer.from('/users/8/lock'),
      value: Buffer.from('fraud-review'),
      lease,
    });
    expect((await guardsOf(lab.target, '/users/8/lock', {}))['format-recognised']).toBe(
      'soft refused',
    );
  });

  judge(() => lab.target, name, [
    ...common(take),
    ['expires-soon', 'soft refused', '9 s left', () => take(9)],
    ['no-renewal', 'soft refused', 'its owner lives', () => keptAlive(), { observe: 'auto' }],
    ['expires-soon', 'soft ok', 'little left, but renewed', () => keptAlive(), unjudged],
    ['no-renewal', 'soft unknown', 'watched too briefly', take, { observe: 100 }],
    [
      'blast-radius',
      'soft refused',
      'another key ends with the session',
      async () => {
        const { lease } = await take();
        await raw.kv.put({ key: Buffer.from('/service/a'), value: Buffer.from('x'), lease });
      },
      { endSession: true },
    ],
    ['next-in-line', 'info warn', 'somebody waits', twice],
    ['fence', 'hard ok', 'a floor is written', take, { fenceFloor: parseText('/fences/job') }],
  ]);

  /** The client library renews the lease after a third of its TTL. */
  async function keptAlive(): Promise<void> {
    const lease = raw.lease(6);
    const id = BigInt(await lease.grant()).toString(16);
    await lease.put(`${name}/${id}`).value(token);
    kept.push(lease);
  }
});

describe('on ZooKeeper', () => {
  const lab = useLab({ system: 'zookeeper' });
  let raw: RawZooKeeper;
  beforeAll(async () => {
    raw = await RawZooKeeper.open(lab.target);
  });
  beforeEach(() => raw.removeAll());
  afterAll(() => raw.close());
  const name = '/locks/job';
  const take = async (): Promise<void> => {
    await raw.makePath(name);
    await raw.create(`${name}/_c_${guid}-lock-`, token, 'ephemeral-sequential');
  };

  const twice = async (): Promise<void> => {
    await take();
    await take();
  };

  test('reports the expected guard states for a healthy lock', async () => {
    await take();
    expect(await guardsOf(lab.target, name, {})).toEqual({
      ...everywhere,
      'account-may-release': 'hard ok',
      'owner-distinct': 'soft ok',
      'expires-soon': 'soft ok', // a session has no fixed expiry
      'owner-connection': 'soft refused', // its session is connected
      'next-in-line': 'info ok',
      fence: 'soft warn', // czxid increases, but the resource is not notified
    });
  });

  notWatchedInVain(() => lab.target, name, take);

  judge(() => lab.target, name, [
    ...common(take),
    ['no-renewal', 'soft refused', 'its session is heard of', take, { observe: 'auto' }],
    ['next-in-line', 'info warn', 'somebody waits', twice],
    ['fence', 'hard refused', 'no floor here', take, { fenceFloor: parseText('/floor') }],
    ['format-recognised', 'hard refused', 'no hold here', take, { holdMs: 60_000 }],
  ]);
});
