import { expect, test } from 'vitest';
import { known } from '../../../../src/base/domain/known.ts';
import { claimConvention } from '../../../../src/locks/model/row.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { verifyRelease, withRemainingBlocker } from '../../../../src/on-call/release/verify.ts';
import { withResumption } from '../../../../src/on-call/release/resumption.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import { guardInput } from './guard-input.ts';
import { partial } from '../../../helpers/partial.ts';

const { detail } = guardInput({});
const unproven = { holdOwner: undefined, hasHolderStopped: false };

/** Another owner holds the lock at the first poll, and then nobody does. */
function backendWithTakeover(): Backend {
  const holders = known([{ owner: stringToText('next'), holds: 1 }]);
  const reads = [{ ...detail, holders, evidence: [] }];
  return partial<Backend>({
    inspect: () => Promise.resolve(reads.shift()),
    remainingBlocker: () => Promise.resolve(known('a subscriber')),
  });
}

test('a waiter that still sleeps is reported, although another has come and gone', async () => {
  const backend = backendWithTakeover();
  const seen = await verifyRelease(backend, detail, unproven, 300, neverAborted());
  expect(await withRemainingBlocker(backend, detail, seen, neverAborted())).toMatchObject({
    outcome: 'free',
    takeovers: 1,
    stillBlocked: 'a subscriber',
  });
});

test('a claim is not called free after a takeover', async () => {
  const claim = { ...detail, recognition: { ...detail.recognition, convention: claimConvention } };
  const seen = await verifyRelease(backendWithTakeover(), claim, unproven, 300, neverAborted());
  expect(seen).toMatchObject({
    takeovers: 1,
    note: expect.not.stringContaining('free') as unknown,
  });
});

test.each([
  ['is there at a second read', 'first', 'that holder has probably stopped too'],
  ['has finished since', 'second', undefined],
])('a successor whose session has ended, and which %s', async (_, later, stillBlocked) => {
  const heldBy = (name: string) => ({
    ...detail,
    holders: known([{ owner: stringToText(name), holds: 1 }]),
    identity: { ...detail.identity, expect: name },
    evidence: [{ name: 'lease', source: 'server', points: 'likely-dead', finding: known('ended') }],
  });
  const reads = [heldBy('first'), heldBy(later)];
  const backend = partial<Backend>({ inspect: () => Promise.resolve(reads.shift()) });
  const seen = await verifyRelease(backend, detail, unproven, 0, neverAborted());
  expect([seen.outcome, seen.stillBlocked]).toEqual(['taken-over', stillBlocked]);
});

test.each([
  ['0', 'unknown'],
  ['-1', 'unknown'],
  ['1', 'taken-over'],
])('a released counter that returns with the value %s is %s', async (value, outcome) => {
  const now = { ...detail, holders: known([{ owner: stringToText(value), holds: 1 }]) };
  const backend = partial<Backend>({ inspect: () => Promise.resolve(now) });
  const seen = await verifyRelease(backend, detail, unproven, 0, neverAborted());
  expect(seen.outcome).toBe(outcome);
});

test.each([
  ['a constant with a new deadline', true, true, 9000, 'taken-over'],
  ['a constant whose holder may run', true, false, 9000, 'came-back'],
  ['a constant with its old deadline', true, true, 5000, 'came-back'],
  ['a unique token', false, true, 9000, 'came-back'],
])('the same value again: %s', async (_, isWeak, hasHolderStopped, deadlineMs, outcome) => {
  const until = (atMs: number) =>
    partial<typeof detail>({
      ...detail,
      notes: isWeak ? [{ code: 'weak-owner', severity: 'warn', text: 'is a constant' }] : [],
      identity: { marks: { lease: { kind: 'deadline', atMs, toleranceMs: 0 } } },
    });
  const backend = partial<Backend>({ inspect: () => Promise.resolve(until(deadlineMs)) });
  const expected = { holdOwner: undefined, hasHolderStopped };
  const seen = await verifyRelease(backend, until(5000), expected, 0, neverAborted());
  expect(seen.outcome).toBe(outcome);
});

test('a free lock does not show that work has resumed', () => {
  const free = { outcome: 'free', forMs: 3000, note: 'free' } as const;
  const waiters = { kind: 'unknown', reason: 'polled', demand: { seen: 'requests' } } as const;
  const polled = { ...detail, waiters };
  const member = { ...detail, recognition: { ...detail.recognition, convention: 'member' } };
  expect(withResumption(detail, free).work).toBeUndefined();
  expect(withResumption(polled, free).work?.state).toBe('not-seen');
  expect(withResumption(member, free).work?.state).toBe('not-seen');
  expect(withResumption(polled, { ...free, takeovers: 1 }).work?.state).toBe('resumed');
  const unobserved = { ...detail, waiters: { kind: 'unknown', reason: 'not observed' } } as const;
  expect(withResumption(unobserved, { ...free, takeovers: 1 }).work?.state).toBe('resumed');
  expect(withResumption(unobserved, free).work).toBeUndefined();
});
