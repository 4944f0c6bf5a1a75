/**
 * Renders locks as JSON. Fields are listed explicitly, so that the format stays stable when types
 * change and backend internals are not exposed.
 */
import type { Fence, FenceRecord } from '../../locks/model/fence.ts';
import type { LockJob } from '../../locks/model/job.ts';
import type { Known } from '../../base/domain/known.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import type { Liveness } from '../../locks/model/liveness.ts';
import type { LockDetail, LockSnapshot } from '../../locks/model/lock.ts';
import { schemaVersion } from '../../base/platform/terminal/json.ts';
import type { ListedLock, ListSummary } from './list.ts';
import { jobJson } from './job.ts';
import { timesJson } from './times.ts';
import type { LikelyClient } from '../../locks/model/likely-client.ts';
import { expectValue } from '../../locks/model/grant-marks.ts';

/** One lock of a listing. */
function lockJson(lock: LockSnapshot, target: string, context?: string, job?: LockJob): object {
  return {
    schemaVersion,
    target,
    context,
    name: lock.ref.name,
    state: lock.state,
    mode: lock.mode,
    recognition: lock.recognition,
    holders: lock.holders,
    job: job && jobJson(job),
    lease: lock.lease,
    waiters: lock.waiters,
    requests: lock.requests,
    chain: lock.chain,
    blockedBy: lock.blockedBy,
    fence: fenceJson(lock.fence),
    heldForMs: lock.heldForMs,
    times: timesJson(lock),
    recorded: lock.recorded,
    helpers: lock.helpers,
    notes: lock.notes,
    holder: lock.ref.holder,
    expectGrant: lock.identity && expectValue(lock.identity),
    server: lock.server,
  };
}

/**
 * Renders one lock as a JSON line. Avoids a replacer, which is slow for large listings.
 * `capturedAt` is set if the lock comes from a capture.
 */
export function lockLine(
  { lock, target, context, diagnosis, job }: ListedLock,
  capturedAt?: string,
): string {
  const fields = lockJson(lock, target, context, job);
  if ((capturedAt ?? diagnosis) === undefined) return JSON.stringify(fields);
  return JSON.stringify({ ...fields, diagnosis, capturedAt });
}

function fenceJson(fence: Fence): object {
  return fence.kind === 'token' ? { ...fence, token: fence.token.toString() } : fence;
}

export function summaryJson(summary: ListSummary): object {
  return {
    locks: summary.locks,
    needAttention: summary.needAttention,
    read: summary.read,
    others: summary.others,
    perhaps: summary.perhaps,
    unreadTables: summary.unreadTables?.length === 0 ? undefined : summary.unreadTables,
    undescribedTables:
      summary.undescribedTables?.length === 0 ? undefined : summary.undescribedTables,
    claims: summary.claims,
    owners: summary.owners?.length === 0 ? undefined : summary.owners,
    hidden: summary.hidden,
    holes: summary.holes,
    hints: summary.hints?.length === 0 ? undefined : summary.hints,
    stuck: summary.stuck,
    limited: summary.limited,
    elapsedMs: Math.round(summary.elapsedMs),
  };
}

/** One lock in full. `sample` is undefined when the lease was not watched. */
export function detailJson(
  lock: LockDetail & {
    readonly likelyClient?: LikelyClient | undefined;
    readonly job?: LockJob | undefined;
  },
  target: string,
  liveness: Liveness | undefined,
  sample: RenewalSample | undefined,
  history: HistoryJson | undefined,
): object {
  return {
    ...lockJson(lock, target, undefined, lock.job),
    expectGrant: lock.identity && expectValue(lock.identity, sample?.outcome === 'renewed'),
    liveness,
    sample,
    evidence: lock.evidence.map((one) => ({ ...one, clients: undefined })),
    likelyClient: lock.likelyClient,
    copies: lock.copies,
    row: lock.row,
    content: lock.content,
    facts: lock.facts,
    history,
  };
}

export interface HistoryJson {
  readonly complete: Known<string>;
  /** The total number of records. `records` has only the newest. */
  readonly total: number;
  readonly records: readonly object[];
}

/** One past or present grant. */
export function fenceRecordJson(record: FenceRecord): object {
  return {
    fence: record.fence,
    owner: record.owner,
    record: record.record,
    isRewrite: record.isRewrite,
    mode: record.mode,
    session: record.session,
    database: record.database,
    grantedAt: record.grantedAt,
    leaseUntil: record.leaseUntil,
    seen: record.seen,
    ended: record.ended,
    source: record.source,
    flags: record.flags,
  };
}
