/**
 * Checks that a stopped or dead holder is replaced within a time limit. Reports the time to the old
 * lease's end, to the new grant, and to the first accepted work. Limits are based on the granted
 * lease, not the requested one.
 */
import type { TimedEvent } from '../../locks/history/model/timed-events.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import type { Span } from '../../base/domain/span.ts';
import type { Checker } from './checker.ts';
import { count, formatNs, perLock, spanNs, type Findings } from './conclude.ts';
import type { HistoryGrant, HistoryIndex, IndexedLock } from '../../locks/history/model/history.ts';
import { grantName, lastSeq } from '../../locks/history/model/witness.ts';

interface Takeover {
  readonly from: HistoryGrant;
  readonly to: HistoryGrant | undefined;
  readonly startNs: number;
  /** When the old lease ended. */
  readonly endedNs: number;
  readonly startSeq: number;
}

/** Faults that stop or terminate a holder. */
const stopping = /^(pause|starve|crash|kill|partition|cut|session|expiry|lease)/;

export const takeover: Checker = {
  name: 'takeover',
  title: 'another worker takes over from a stopped holder within the time limit',
  check: (history, spec) => perLock(history, spec, (lock) => judge(history, lock, spec)),
};

function judge(history: HistoryIndex, lock: IndexedLock, spec: InvariantSpec): Findings {
  const takeovers = takeoversOf(history, lock, spec.options['from'] === 'expiry');
  const verdicts = takeovers.map((one) => lateness(history, lock, one, spec.within));
  const done = takeovers.filter(({ to }, at) => to !== undefined && verdicts[at] !== 'unasked');
  const longest = describeLongest(lock, done);
  const bounded = spec.within !== undefined;
  return {
    violation: verdicts.find((verdict) => typeof verdict === 'object'),
    doubt: verdicts.includes('unknown-lease')
      ? 'the lease length is unknown, so the time limit for a takeover cannot be calculated'
      : verdicts.includes('open')
        ? 'a holder was stopped, but the history ends before the time limit for a takeover'
        : undefined,
    exercised: bounded ? done.length : 0,
    held: `${count(done.length, 'takeover')}, the longest ${longest}`,
    idle:
      bounded || done.length === 0
        ? 'no worker took over the lock from a stopped holder'
        : `no time limit is set; the longest takeover took ${longest}`,
  };
}

/** A takeover lasts from a fault on the holder (or the lease's end) to the next grant. */
function takeoversOf(
  history: HistoryIndex,
  lock: IndexedLock,
  fromExpiry: boolean,
): readonly Takeover[] {
  const faults = history.faults.filter(
    ({ phase, fault }) => phase === 'begin' && stopping.test(fault),
  );
  if (faults.length === 0) return [];
  return lock.grants.flatMap((from) => {
    const fault = faults.find((one) => strikes(one, from));
    if (fault === undefined) return [];
    const to = lock.grants[from.index + 1];
    const faultNs = fault.timeNs;
    const endedNs = leaseEnd(lock, from, faultNs);
    return [{ from, to, startNs: fromExpiry ? endedNs : faultNs, endedNs, startSeq: fault.seq }];
  });
}

function strikes(fault: TimedEvent<'fault'>, grant: HistoryGrant): boolean {
  const at = fault.timeNs;
  const target = fault.target;
  const aimed = target === grant.worker || target === grant.process;
  return aimed && at >= grant.grantedNs && at < grant.endNs;
}

/** Returns the lease's end as observed after the fault, or else the holder's own deadline. */
function leaseEnd(lock: IndexedLock, grant: HistoryGrant, faultNs: number): number {
  const seen = lock.observations.find(
    (fact) =>
      fact.timeNs >= faultNs &&
      ((fact.fact === 'expiry' && fact.owner === grant.owner) ||
        (fact.fact === 'removal' && fact.owner === grant.owner) ||
        (fact.fact === 'lock-state' && (fact.absent === true || fact.owner !== grant.owner))),
  );
  return seen === undefined ? grant.validUntilNs : seen.timeNs;
}

type Violation = NonNullable<Findings['violation']>;
type Lateness = Violation | 'in-time' | 'open' | 'unasked' | 'unknown-lease';

function lateness(
  history: HistoryIndex,
  lock: IndexedLock,
  { from, to, startNs, startSeq }: Takeover,
  within: Span | undefined,
): Lateness {
  if (within === undefined) return 'in-time';
  const boundNs = spanNs(within, from.leaseMs);
  if (boundNs === undefined) return 'unknown-lease';
  const deadline = startNs + boundNs;
  if (to !== undefined && to.grantedNs <= deadline) return 'in-time';
  const requested = lock.acquires.find(
    ({ startNs: at, grant }) => at > from.grantedNs && at < deadline && grant !== from,
  );
  if (requested === undefined) return 'unasked';
  if (to === undefined && history.endNs <= deadline) return 'open';
  const what =
    to === undefined
      ? 'no worker was granted the lock'
      : `${grantName(to)} was granted the lock after ${formatNs(to.grantedNs - startNs)}`;
  return {
    witness: [startSeq, requested.invoke.seq, ...(to === undefined ? [] : [lastSeq(to.proof)])],
    note: `expected the lock to pass from ${grantName(from)} to a new holder within ${formatNs(boundNs)}; ${what}`,
  };
}

function describeLongest(lock: IndexedLock, takeovers: readonly Takeover[]): string {
  const spans = takeovers.flatMap((one) =>
    one.to === undefined ? [] : [{ one, to: one.to, tookNs: one.to.grantedNs - one.startNs }],
  );
  const [longest] = spans.sort((a, b) => b.tookNs - a.tookNs);
  if (longest === undefined) return 'none';
  const { one, to, tookNs } = longest;
  const endedNs = Math.min(one.endedNs, to.grantedNs);
  const first = lock.attempts.find(
    ({ fate, operation }) => fate === 'counted' && operation.grant === to,
  );
  const parts = [
    `${formatNs(Math.max(0, endedNs - one.startNs))} until the lease ended`,
    `${formatNs(to.grantedNs - endedNs)} until the next grant`,
  ];
  if (first !== undefined && first.operation.replyNs !== Infinity) {
    parts.push(`${formatNs(first.operation.replyNs - to.grantedNs)} more until the first write`);
  }
  return `${formatNs(tookNs)} (${parts.join(', ')})`;
}
