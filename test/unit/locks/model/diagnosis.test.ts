import { expect, test } from 'vitest';
import { known } from '../../../../src/base/domain/known.ts';
import { weakNote } from '../../../../src/systems/redis/conventions/string-lock.ts';
import { noSample } from '../../../../src/locks/model/liveness.ts';
import { lockOf } from '../../../helpers/looks.ts';
import {
  causeOf,
  diagnose,
  diagnoseHolder,
  needsAttention,
} from '../../../../src/locks/model/diagnosis.ts';

test('a weak owner value alone needs no attention, but a missing TTL or dead waiter does', () => {
  expect(needsAttention({ ...lockOf({}), notes: [weakNote('is short')] })).toBe(false);
  expect(needsAttention({ ...lockOf({ state: 'no-ttl' }), notes: [weakNote('is short')] })).toBe(
    true,
  );
  const dead = { code: 'dead-waiter', severity: 'warn', text: 'gave up' } as const;
  expect(needsAttention({ ...lockOf({}), notes: [weakNote('is short'), dead] })).toBe(true);
});

test('a long hold of a short lease needs attention, unless it is an election', () => {
  const held = (name: string, ms: number) =>
    diagnose({ ...lockOf({ name }), heldForMs: known(ms) });
  expect(causeOf(held('lock:job', 7_200_000)).code).toBe('long-held');
  expect(needsAttention(held('lock:job', 60_000))).toBe(false);
  expect(needsAttention(held('job:leader', 7_200_000))).toBe(false);
});

test('diagnosing a saved lock again adds nothing', () => {
  expect(diagnose(diagnose(lockOf({ state: 'no-ttl' }))).notes).toHaveLength(1);
});

test('a holder is reported as dead only with evidence', () => {
  const diagnosed = (points: 'likely-dead' | 'none') =>
    diagnoseHolder(
      lockOf({}),
      [{ name: 'owner-connection', source: 'cons', points, finding: known('not connected') }],
      undefined,
    );
  expect(causeOf(diagnosed('likely-dead')).code).toBe('dead-holder');
  expect(needsAttention(diagnosed('none'))).toBe(false);
});

test('an overdue lease that may be fixed is reported as not renewed, not as dead', () => {
  const overdue = {
    windowMs: 20_000,
    neededMs: known(20_000),
    observations: [],
    renewals: known(0),
    outcome: 'not-renewed',
    note: '',
  } as const;
  expect(causeOf(diagnoseHolder(lockOf({}), [], overdue)).code).toBe('dead-holder');
  const fixed = diagnoseHolder(lockOf({}), [], { ...overdue, mayBeFixedLease: true });
  expect(fixed.notes.map(({ code }) => code)).toEqual(['not-renewed']);
});

test('an active session is not said to renew its lock', () => {
  const sample = noSample('renewed', '');
  const { text } = causeOf(diagnoseHolder(lockOf({ ttlMs: 'session', waiters: 1 }), [], sample));
  expect(text).toBe("the holder's session keeps sending requests while other clients wait");
});
