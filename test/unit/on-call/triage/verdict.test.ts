import { expect, test } from 'vitest';
import { known, partial } from '../../../../src/base/domain/known.ts';
import { warning } from '../../../../src/locks/model/diagnosis.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import type { Subject } from '../../../../src/on-call/triage/observe.ts';
import { verdictOf } from '../../../../src/on-call/triage/verdict.ts';
import { lockOf } from '../../../helpers/looks.ts';
import { noSample } from '../../../../src/locks/model/liveness.ts';

function verdict(code: string, more: Partial<LockSnapshot> = {}, seen: Partial<Subject> = {}) {
  const lock = { ...lockOf({}), notes: [warning(code, code)], ...more };
  return verdictOf({ lock, target: 0, readAtMs: 0, undecided: undefined, ...seen }).verdict;
}

const old = { heldForMs: known(7_200_000), ageSource: 'row' } as const;

test.each(['no-ttl', 'implausible-ttl', 'migration-lock'])(
  '%s is suspect only if it is old and shows no work',
  (code) => {
    expect(verdict(code)).toBe('undecided');
    expect(verdict(code, { heldForMs: known(60_000) })).toBe('undecided');
    expect(verdict(code, old)).toBe('suspect');
    expect(verdict(code, old, { sample: noSample('renewed', 'renewed once') })).toBe('undecided');
    expect(verdict(code, old, { hasMoved: true })).toBe('undecided');
  },
);

test.each([
  'still-renewed',
  'stalled-queue',
  'contended',
  'long-held',
  'not-renewed',
  'clock-skew',
])('%s fits a healthy holder', (code) => {
  expect(verdict(code, old)).toBe('undecided');
});

test('a transaction may idle for less time than the holder of a session lock', () => {
  const idle = (ms: number, convention: string) =>
    verdict('blocker', {
      heldForMs: partial(ms, 'idle'),
      recognition: { ...lockOf({}).recognition, convention },
    });
  expect([idle(200, 'blocker'), idle(20_000, 'blocker')]).toEqual(['undecided', 'suspect']);
  expect([idle(20_000, 'advisory'), idle(900_000, 'advisory')]).toEqual(['undecided', 'suspect']);
});

test.each([
  'wait-cycle',
  'no-session',
  'holder-blocks',
  'extra-rows',
  'stranded-in-pool',
  'implausible-deadline',
  'dead-waiter',
  'stranded-waiter',
  'reader-expired',
  'count-missing',
  'awaiting-fencing',
  'unreadable-instant',
  'dead-holder',
  'lease-overdue',
  'failed-migration',
  'no-owner',
])('%s has a healthy explanation, so it is only suspect', (code) => {
  expect(verdict(code, old)).toBe('suspect');
});

test('a finished job is proof, unless its holder is seen to work', () => {
  const job = { framework: 'Sidekiq', state: 'finished' } as const;
  expect(verdict('job-ended', {}, { job })).toBe('stuck');
  expect(verdict('job-ended', {}, { job, sample: noSample('renewed', '') })).toBe('undecided');
});
