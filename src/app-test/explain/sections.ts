/** The times during which an instance held a lock, or seemed to. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { ViolationCause } from '../../chaos/model/violation.ts';
import type { RecordedGrant, RecordedRequest, TrialRecord } from '../record/trial.ts';

export interface Section extends RecordedGrant {
  /** The acquire of a section that is only inferred from the text of requests. */
  readonly apparent?: RecordedRequest;
}

export function sectionsOf(
  { grants, requests }: TrialRecord,
  name: InstanceName,
): readonly Section[] {
  if (grants.length > 0) return grants.filter(({ instance }) => instance === name);
  const own = requests.filter(({ instance, rerun }) => instance === name && rerun !== true);
  const uses = own.filter((one) => isLockWrite(one) && one.reply?.status === 'accepted');
  const firstWriteMs = own.find(
    (one) =>
      one.role === 'data' && one.writes && !isLockWrite(one) && one.sql?.changesSchema !== true,
  )?.atMs;
  const acquire = uses.findLast(
    ({ apparentLock, atMs }) => apparentLock !== 'release' && atMs < (firstWriteMs ?? Infinity),
  );
  if (acquire === undefined) return [];
  const release =
    acquire.sessionLock?.endsWithTransaction === true
      ? own.find(
          (one) =>
            one.atMs >= acquire.atMs && one.connection === acquire.connection && !one.inTransaction,
        )
      : uses.find(({ atMs, signature }) => atMs > acquire.atMs && signature !== acquire.signature);
  const end = release && ({ toMs: release.atMs, end: 'released' } as const);
  return [{ instance: name, name: 'its lock', fromMs: acquire.atMs, ...end, apparent: acquire }];
}

/** Two reads of an apparent lock, followed by the same successful write from each instance. */
export function checkThenSet({ requests }: TrialRecord): readonly RecordedRequest[] {
  const uses = requests.filter(
    ({ role, apparentLock, rerun }) =>
      role === 'data' && rerun !== true && apparentLock !== undefined,
  );
  const writes = uses.filter((one) => one.writes && one.reply?.status === 'accepted');
  for (const [index, first] of writes.entries()) {
    const second = writes[index + 1];
    if (second?.signature !== first.signature || second.instance === first.instance) continue;
    const checks = [first, second].flatMap(
      ({ instance, atMs }) =>
        uses.findLast((one) => one.instance === instance && one.atMs < atMs) ?? [],
    );
    const areEarly = checks.every((one) => !one.writes && one.atMs < (first.committedMs ?? 0));
    if (checks.length === 2 && areEarly && first.reply?.text === second.reply?.text)
      return [...checks, first, second];
  }
  return [];
}

export function isLockWrite({ role, writes, apparentLock }: RecordedRequest): boolean {
  return writes && (role === 'lock' || (role === 'data' && apparentLock !== undefined));
}

export function heldAt(sections: readonly Section[], atMs: number): readonly Section[] {
  return sections.filter(({ fromMs, toMs = Infinity }) => fromMs <= atMs && atMs < toMs);
}

/** Whether an instance took a lock while it held another. */
export function nestsLocks({ grants }: TrialRecord): boolean {
  return grants.some((grant) =>
    heldAt(grants, grant.fromMs).some((one) => one !== grant && one.instance === grant.instance),
  );
}

/** Why both instances worked after acquiring an apparent lock. The replies to such acquires are not decoded. */
export function whyNotExcluded(
  a: RecordedRequest,
  b: RecordedRequest,
  sameProcess: boolean,
): ViolationCause {
  const changesRows = a.sql !== undefined && a.sql.verbs.length > 0;
  const isComparable = a.signature === b.signature && !changesRows;
  if (isComparable && a.values !== b.values) {
    const text =
      'The instances held different locks: they sent the same acquire with different keys.';
    return { code: 'different-locks', text };
  }
  if (sameProcess && a.connection !== undefined && a.connection === b.connection) {
    const text =
      'Both requests took the lock on one pooled connection, and a session may take its own lock again.';
    return { code: 'shared-owner', text };
  }
  if (isComparable && a.sessionLock?.action === 'try') {
    const { instance } = a.atMs > b.atMs ? a : b;
    const text = `${instance} wrote without the lock: it ignored the result of an acquire while the other held the same key.`;
    return { code: 'ignored-failed-acquire', text };
  }
  const text =
    'Both asked for a lock whose holder fencepost cannot see, and it did not keep them apart.';
  return { code: 'not-excluded', text };
}
