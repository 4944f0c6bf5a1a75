/**
 * A release that matches nothing shows that the worker had lost the lock. Each one is reported with
 * its cause. The worker must not treat it as a failure of the work and repeat that work.
 */
import type { TimedEvent } from '../../locks/history/model/timed-events.ts';
import { tellsLoss } from '../../locks/history/model/build-grants.ts';
import type { Checker } from './checker.ts';
import { count, perLock, type Findings } from './conclude.ts';
import type {
  HistoryGrant,
  HistoryIndex,
  IndexedLock,
  Operation,
} from '../../locks/history/model/history.ts';
import { lastSeq } from '../../locks/history/model/witness.ts';

export const noRerunAfterEmptyRelease: Checker = {
  name: 'no-rerun-after-empty-release',
  title:
    'a release that finds no lock has a known cause, and does not make the worker repeat its work',
  onRequest: true,
  check: (history, spec) => perLock(history, spec, (lock) => judge(history, lock)),
};

function judge(history: HistoryIndex, lock: IndexedLock): Findings {
  const empty = lock.releases.filter(({ complete }) => tellsLoss(complete));
  const ends = endsByOwner(lock);
  const causes = new Map<string, number>();
  for (const release of empty) {
    const cause = causeOf(history, lock, release, ends);
    causes.set(cause, (causes.get(cause) ?? 0) + 1);
  }
  const summary = [...causes].map(([cause, times]) => `${times} ${cause}`).join(', ');
  return {
    violation: secondRun(lock, empty),
    exercised: empty.length,
    held: `${count(empty.length, 'release')} found no lock to delete, and no work was repeated`,
    idle: 'no worker tried to release a lock that it had already lost',
    remarks: empty.length === 0 ? [] : [`causes: ${summary}`],
  };
}

/** Returns the service's observation of how each owner's hold ended. */
function endsByOwner({
  observations,
}: IndexedLock): ReadonlyMap<string, TimedEvent<'observation'>> {
  const ends = new Map<string, TimedEvent<'observation'>>();
  for (const row of observations) {
    const { fact, owner } = row;
    if (owner === undefined || (fact !== 'expiry' && fact !== 'removal')) continue;
    if (!ends.has(owner)) ends.set(owner, row);
  }
  return ends;
}

/** Finds an effect that a worker repeated after its release matched nothing. */
function secondRun(lock: IndexedLock, empty: readonly Operation[]): Findings['violation'] {
  const done = new Map<
    string,
    { readonly seq: number; readonly grant: HistoryGrant | undefined }
  >();
  const ended = new Map(
    empty.flatMap((release) =>
      release.grant === undefined ? [] : [[release.grant, release] as const],
    ),
  );
  for (const { operation, fate } of lock.attempts) {
    const { invoke, grant, startNs } = operation;
    const { worker, effectId } = invoke;
    if (effectId === undefined) continue;
    const key = `${worker} ${effectId}`;
    const before = done.get(key);
    const release = before?.grant === undefined ? undefined : ended.get(before.grant);
    if (before !== undefined && release !== undefined && startNs > release.replyNs) {
      return {
        witness: [before.seq, lastSeq(release), invoke.seq],
        note: `${worker} repeated operation ${effectId} after its release found no lock of its own to delete`,
      };
    }
    if (fate === 'counted' || fate === 'repeated') done.set(key, { seq: invoke.seq, grant });
  }
  return undefined;
}

/** Infers why the record was missing from the observations, faults and other grants. */
function causeOf(
  history: HistoryIndex,
  lock: IndexedLock,
  release: Operation,
  ends: ReadonlyMap<string, TimedEvent<'observation'>>,
): string {
  const { grant, invoke } = release;
  if (grant === undefined) return 'wrong owner';
  if (invoke.owner !== undefined && invoke.owner !== grant.owner) return 'wrong owner';
  const next = lock.grants[grant.index + 1];
  const taken = next !== undefined && next.grantedNs < release.replyNs;
  const end = grant.owner === undefined ? undefined : ends.get(grant.owner);
  const why = endedBy(history, end, grant);
  if (!taken) return why ?? 'unknown';
  return why === undefined ? 'changed hands' : `${why} and changed hands`;
}

const removals: Readonly<Record<string, string>> = {
  evict: 'evicted',
  'remove-record': 'deleted manually',
  'revoke-lease': 'its lease was revoked',
  'expire-session': 'its session was ended',
};

function endedBy(
  history: HistoryIndex,
  end: TimedEvent<'observation'> | undefined,
  grant: HistoryGrant,
): string | undefined {
  const fault = history.faults.find(
    (one) =>
      one.phase === 'begin' &&
      Object.hasOwn(removals, one.fault) &&
      one.timeNs >= grant.startNs &&
      (end === undefined || one.timeNs <= end.timeNs),
  );
  if (end?.cause === 'expired') return 'expired';
  if (fault !== undefined) return removals[fault.fault];
  if (end?.cause === 'session-ended') return 'its session ended';
  if (end?.cause === 'removed-early' || end?.cause === 'force-released') return 'deleted';
  return undefined;
}
