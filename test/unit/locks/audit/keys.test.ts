import { describe, expect, test } from 'vitest';
import { allChecks, findCheck, selectChecks } from '../../../helpers/audit-checks.ts';
import type { Judgement } from '../../../../src/locks/model/audit/audit-report.ts';
import { known, unknown } from '../../../../src/base/domain/known.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { facts, lock, lockSample } from '../../../helpers/audit-facts.ts';

const ids = ['N01', 'N02', 'N03', 'N04', 'N05', 'N06'];
const leased: LockSnapshot['lease'] = { kind: 'ttl', ttlMs: 9000, grantedMs: known(10_000) };
const good: LockSnapshot = {
  ...lock('eu:order:42:lock', 9000),
  heldForMs: known(30_000),
  lease: leased,
};
const several = (name: (number: number) => string): LockSnapshot[] =>
  Array.from({ length: 12 }, (_, at) => ({ ...good, ref: { name: stringToText(name(at)) } }));
const named = (name: string, changes: Partial<LockSnapshot> = {}): LockSnapshot => ({
  ...good,
  ...changes,
  ref: { name: stringToText(name) },
});

function judge(id: string, locks: readonly LockSnapshot[]): Judgement {
  const judgement = findCheck(id).judge(facts({ locks: lockSample(locks) }), { leaseMs: 10_000 });
  if (judgement === undefined) throw new Error(`${id} is not about Redis`);
  return judgement;
}

const failing: readonly (readonly [
  id: string,
  title: string,
  locks: LockSnapshot[],
  found: string,
])[] = [
  ['N01', 'a name of one part', [named('orders:lock')], 'orders:lock (the name has only one part)'],
  ['N02', 'a name with an address in it', [named('lock:mail:a.b@c.org')], 'looks like user input'],
  ['N02', 'a very long name', [named(`lock:doc:${'x'.repeat(200)}`)], '209 characters'],
  ['N03', 'one hash tag for all', several((at) => `{orders}:${at}:lock`), 'all in {orders}'],
  [
    'N04',
    'a fence under another tag',
    [named('{a:1}:lock', { helpers: [stringToText('fence:a:1')] })],
    'fence:a:1 has another',
  ],
  [
    'N05',
    'many who wait for a lock of all',
    [named('shop:orders:lock', { waiters: { kind: 'count', count: 40, source: 'channel' } })],
    '40 waiters, and no ID in the name',
  ],
  [
    'N06',
    'a hold of many leases',
    [named('eu:job:1', { heldForMs: known(900_000) })],
    'held for 15m on a lease of 10s',
  ],
];

describe('lock name checks', () => {
  test.each(ids)('%s passes well-formed names', (id) => {
    const sound = several((at) => `{eu:order:${at}}:lock`);
    expect(judge(id, sound)).toMatchObject({ state: 'pass' });
  });

  test.each(failing)('%s fails on %s', (id, _title, locks, found) => {
    const judgement = judge(id, locks);
    expect(judgement).toMatchObject({
      state: 'fail',
      found: expect.stringContaining(found) as string,
    });
  });

  test('N06 is unknown if the hold time is unknown', () => {
    const undated = named('eu:job:1', { heldForMs: unknown('not saved') });
    expect(judge('N06', [undated]).state).toBe('unknown');
  });

  test('a few locks may share a hash tag', () => {
    expect(judge('N03', [named('{a}:1'), named('{a}:2')]).state).toBe('not-applicable');
  });

  test('N04 passes Redisson keys that use the lock name as their hash tag', () => {
    const helpers = [stringToText('redisson_lock_token:{eu:order:42}')];
    expect(judge('N04', [named('eu:order:42', { helpers })]).state).toBe('pass');
  });

  test('a lock with an id may have many waiters', () => {
    const waiters = { kind: 'count', count: 40, source: 'channel' } as const;
    expect(judge('N05', [named('shop:order:42', { waiters })]).state).toBe('pass');
  });
});

describe('selectChecks', () => {
  test('includes name checks only when selected by group or ID', () => {
    const found = (checks: readonly { readonly id: string }[]) => checks.map(({ id }) => id);
    expect(found(selectChecks(undefined, [], 'keys'))).toEqual(ids);
    expect(found(selectChecks(undefined, [])).some((id) => ids.includes(id))).toBe(false);
    expect(found(selectChecks(['n03', 'R01'], []))).toEqual(['R01', 'N03']);
    expect(selectChecks(undefined, [], 'all')).toEqual(allChecks);
    expect(found(selectChecks(['R01'], [], 'keys', true))).toEqual(['R01', 'R23', 'E17', 'Z16']);
  });
});
