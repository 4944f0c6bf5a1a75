/** Helpers for checks on the lock sample. */
import { amount } from '../../base/domain/amount.ts';
import type { Judgement } from '../model/audit/audit-report.ts';
import { valueOf, type Known } from '../../base/domain/known.ts';
import { shortened } from '../../base/domain/text.ts';
import type { LockSnapshot } from '../model/lock.ts';
import type { LockSample } from './check.ts';
import { judgeBy, notApplicable, reading } from './readings.ts';
import { isFromTest } from './tested-locks.ts';

/** Describes the sample in a check's `reads`. */
export const sampleReads = 'the locks, as `fencepost ls` lists them; at most 1,000 or 5 s';

/** The result for an incomplete sample: the unread locks may have problems. */
export const partOnly = {
  state: 'unknown',
  reason: 'not all keys could be read',
  remedy:
    'if the sample timed out, raise --sample-time; `fencepost ls` reads all keys that this account may read',
  evidence: [],
} as const;

/** The result of a lock check when there are no locks. */
const noLocks: Judgement = {
  state: 'unknown',
  reason: 'no lock was recognized, so there is none to check',
  remedy: 'run the audit while your application holds its locks',
  sawNoLock: true,
  evidence: [],
};

/** Returns `whole` if the sample is complete, and otherwise unknown. */
export function onWholeSample(sample: Known<LockSample>, whole: Judgement): Judgement {
  if (sample.kind === 'unknown')
    return judgeBy([reading('fencepost ls', sample, () => '')], () => whole);
  return sample.value.complete ? whole : partOnly;
}

/** The result for a sample without findings. */
export function nothingSeen(sample: Known<LockSample>, whole: Judgement): Judgement {
  // Finding no lock in some ranges says nothing about the server.
  if (
    sample.kind !== 'unknown' &&
    sample.value.ranges !== undefined &&
    sample.value.locks.length === 0
  ) {
    return { ...partOnly, reason: `no locks found${rangeNote(sample.value)}` };
  }
  return onWholeSample(sample, whole);
}

/** The result of a check that has nothing to examine. It does not apply if there are locks. */
export function nothingToCheck(sample: Known<LockSample>, reason: string): Judgement {
  return nothingSeen(sample, valueOf(sample)?.locks.length === 0 ? noLocks : notApplicable(reason));
}

/** Qualifies a result that covers only the ranges that the account may read. */
export function rangeNote(sample: LockSample | undefined): string {
  return sample?.ranges === undefined ? '' : ` (only ${sample.ranges.join(', ')} is readable)`;
}

function testedNote(locks: readonly LockSnapshot[]): string {
  const count = locks.filter(isFromTest).length;
  return count === 0 ? '' : ` (${count} as the tests saw ${count === 1 ? 'it' : 'them'})`;
}

/** Fails if `fault` reports a problem with any lock. An incomplete sample cannot pass. */
export function judgeLocks(
  sample: Known<LockSample>,
  wanted: string,
  fault: (lock: LockSnapshot) => string | undefined,
): Judgement {
  const words = reading(
    'fencepost ls',
    sample,
    ({ locks, read }) => `locks ${locks.length}, keys ${read}`,
  );
  if (sample.kind === 'unknown') return judgeBy([words], () => notApplicable(''));
  const { locks, complete } = sample.value;
  const bad = locks.flatMap((lock) => {
    const text = fault(lock);
    return text === undefined ? [] : [`${shortened(lock.ref.name, 200)} (${text})`];
  });
  const [first] = bad;
  if (first !== undefined) {
    const more = bad.length > 1 ? ` and ${bad.length - 1} more` : '';
    return judgeBy([words], () => ({ ok: false, found: `${first}${more}`, wanted }));
  }
  if (locks.length === 0 && complete) return nothingSeen(sample, noLocks);
  if (!complete) {
    return {
      ...partOnly,
      reason: `${partOnly.reason}: ${locks.length} locks checked, no problems found`,
    };
  }
  return judgeBy([words], () => ({
    ok: true,
    found: `${amount(locks.length, 'lock')} checked${testedNote(locks)}, no problems found${rangeNote(sample.value)}`,
    wanted,
  }));
}
