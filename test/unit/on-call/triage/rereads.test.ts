import { expect, test } from 'vitest';
import { known } from '../../../../src/base/domain/known.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { compareReads } from '../../../../src/on-call/release/deadline.ts';
import { observeHolds } from '../../../../src/on-call/triage/max-hold.ts';
import { recordReread, type Subject } from '../../../../src/on-call/triage/observe.ts';
import { Triage } from '../../../../src/on-call/triage/triage.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import { lockOf } from '../../../helpers/looks.ts';
import { guardInput } from '../release/guard-input.ts';

function withTtl(ttlMs: number, epoch?: string): LockDetail {
  const lease = { kind: 'ttl', ttlMs, grantedMs: known(30_000), ...(epoch && { epoch }) } as const;
  return guardInput({ detail: { lease } }).detail;
}

function subjectOf(lock: LockDetail, agoMs: number): Subject {
  return { lock, target: 0, readAtMs: performance.now() - agoMs, undecided: undefined };
}

test.each([
  [30_000, 'renewed'],
  [31_000, undefined],
])('a TTL that rises to %i ms of a 30 s etcd lease, in the same term, is %s', (ttlMs, outcome) => {
  const sample = compareReads(withTtl(20_000, 'term 2'), 0, withTtl(ttlMs, 'term 2'), 1000, 1000);
  expect(sample?.outcome).toBe(outcome);
});

test('two reads 700 ms apart show the renewals between them', () => {
  expect(compareReads(withTtl(29_950), 0, withTtl(29_940), 700, 702)?.outcome).toBe('renewed');
});

test.each([
  [0, true],
  [60_000, false],
])('a reread whose reply took %i ms counts as silence: %s', (replyMs, isSilent) => {
  const subject = subjectOf(withTtl(20_000), replyMs + 3000);
  recordReread(subject, withTtl(10_000), performance.now() - replyMs);
  expect((subject.lock.bounds?.sinceRenewal?.minMs ?? 0) > 0).toBe(isSilent);
});

test('two distant reads do not replace a measured renewal interval', () => {
  const seenRenewal = { agoMs: 0, intervalMs: 1000 };
  const subject = subjectOf({ ...withTtl(29_000), seenRenewal }, 60_000);
  recordReread(subject, withTtl(29_000), performance.now());
  expect(subject.sample?.outcome).toBe('renewed');
  expect(subject.lock.seenRenewal?.intervalMs).toBe(1000);
});

test.each([
  [29_000, true],
  [18_000, false],
])('a TTL of 20 s that is %i ms after --max-hold was renewed: %s', async (ttlMs, isRenewed) => {
  const subject = subjectOf(withTtl(20_000), 1000);
  const reads = [withTtl(18_900), withTtl(ttlMs)];
  const backend: Pick<Backend, 'inspect' | 'follow'> = {
    inspect: () => Promise.resolve(reads.shift()),
    follow: { unsupported: 'it has no notifications' },
  };
  await observeHolds(
    [subject],
    backend as Backend,
    { maxHoldMs: 1, areLocksNamed: true },
    neverAborted(),
  );
  expect(reads).toEqual([]);
  expect(subject.lock.seenRenewal !== undefined).toBe(isRenewed);
});

test.each([
  ['auto', 600_000, 1],
  ['off', 1000, 1],
  ['off', undefined, undefined],
] as const)(
  'with --observe %s and --max-hold %s, untimed is %s',
  async (observe, maxHoldMs, count) => {
    const triage = new Triage(observe, { maxHoldMs });
    triage.add(lockOf({}), 0);
    const { summary } = await triage.finish([], [], neverAborted());
    expect(summary.untimed).toBe(count);
  },
);
