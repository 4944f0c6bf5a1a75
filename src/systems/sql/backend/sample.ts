/** Observes a lease row. Any change of its expiry or heartbeat by the same grant is a renewal. */
import { formatDuration } from '../../../domain/duration.ts';
import { unknown } from '../../../domain/known.ts';
import type { RenewalSample } from '../../../domain/lock/lease.ts';
import type { LockSnapshot } from '../../../domain/lock/lock.ts';
import { sleep } from '../../../domain/waiting.ts';
import {
  changedHands,
  gone,
  sampleTtl,
  type LeaseReading,
  type LeaseSource,
} from '../../../locks/lease-sampler.ts';
import type { SqlContext } from './context.ts';
import { GrantIdentity, type RowGrant } from './grant.ts';
import { rereadRow } from './release.ts';
import type { LeaseTable } from './tables.ts';

export async function sampleRow(
  context: SqlContext,
  {
    seen,
    table,
    grant,
  }: { readonly seen: LockSnapshot; readonly table: LeaseTable; readonly grant: RowGrant },
  forMs: number | 'auto',
  onProgress?: (elapsedMs: number, totalMs: number) => void,
): Promise<RenewalSample> {
  let { renewal } = grant.row;
  const read = async (): Promise<LeaseReading> => {
    const now = await rereadRow(context, table, grant);
    const current = now && GrantIdentity.of(now);
    const previous = renewal;
    if (current !== undefined && 'row' in current) renewal = current.row.renewal;
    return { ...compare(seen, now), rewritten: renewal !== previous };
  };
  const source: LeaseSource = {
    inspected: { maxTtlMs: 0, epoch: undefined },
    // The stored value is compared exactly, so deadlines on the local clock play no part.
    toleranceMs: Infinity,
    isReplica: context.database.readOnly,
    minWindowMs: 0,
    minIntervalMs: 250,
    neededMs: () => unknown('only the application knows how often it renews this lock'),
    read,
    pause: (ms) => sleep(ms, context.signal),
  };
  const sample = await sampleTtl(source, forMs, onProgress);
  return sample.outcome === 'not-renewed' && seen.lease.kind !== 'ttl'
    ? { ...sample, note: `the row did not change in ${formatDuration(sample.windowMs)}` }
    : sample;
}

function compare(seen: LockSnapshot, now: LockSnapshot | undefined): LeaseReading {
  const incarnation = now?.identity?.expect;
  const ttlMs = now?.lease.kind === 'ttl' ? now.lease.ttlMs : undefined;
  const ending = incarnation === undefined ? gone : changedHands;
  return {
    observation: { atMs: performance.now(), ttlMs, incarnation, epoch: undefined },
    earliestDeadlineMs: 0,
    latestDeadlineMs: 0,
    end: incarnation === seen.identity?.expect ? undefined : ending,
  };
}
