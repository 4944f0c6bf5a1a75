/** Observes a lease row. A change of its expiry, its heartbeat or an ignored column is a renewal. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { partial, unknown } from '../../../base/domain/known.ts';
import type { RenewalSample } from '../../../locks/model/lease.ts';
import { noSample } from '../../../locks/model/liveness.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import {
  changedHands,
  gone,
  sampleTtl,
  type LeaseReading,
  type LeaseSource,
  type SampleRequest,
} from '../../../locks/lease-sampler.ts';
import { cellOf, claimMarks } from './claims/marks.ts';
import { readImages } from './claims/row-image.ts';
import { rowCondition, type RowView } from './claims/row-view.ts';
import type { SqlContext } from './context.ts';
import { countReferences } from './effects/reads.ts';
import { GrantIdentity, type RowGrant } from './grant.ts';
import { rereadRow } from './release.ts';
import { hasKey, renewalColumn, rowFilters } from './row-statements.ts';
import type { LeaseTable } from './tables.ts';

export const noLease = noSample('not-applicable', 'this lock has no lease to renew');

export async function sampleRow(
  context: SqlContext,
  {
    seen,
    table,
    grant,
  }: { readonly seen: LockSnapshot; readonly table: LeaseTable; readonly grant: RowGrant },
  request: SampleRequest,
): Promise<RenewalSample> {
  const hasLease = renewalColumn(table) !== undefined;
  if (!hasLease && table.ignored.length === 0) return noLease;
  let { renewal } = grant.row;
  let checksum = await readChecksum(context, table, grant);
  const read = async (): Promise<LeaseReading> => {
    const now = await rereadRow(context, table, grant);
    const current = now && GrantIdentity.of(now);
    const previous = { renewal, checksum };
    if (current !== undefined && 'row' in current) renewal = current.row.renewal;
    checksum = await readChecksum(context, table, grant);
    const reading = compare(seen, now);
    const hasChanged = reading.end === undefined && checksum !== previous.checksum;
    return { ...reading, rewritten: renewal !== previous.renewal || hasChanged };
  };
  const sample = await sampleTtl(rowSource(context, read), request);
  if (sample.outcome === 'not-renewed' && !hasLease) return noLease;
  return sample.outcome === 'not-renewed' && seen.lease.kind !== 'ttl'
    ? { ...sample, note: `the row did not change in ${formatDuration(sample.windowMs)}` }
    : sample;
}

/** Any change of a row that stays claimed is a sign of its worker. So is a new row that refers to it. */
export async function sampleClaim(
  context: SqlContext,
  view: RowView,
  request: SampleRequest,
): Promise<RenewalSample> {
  const { roles } = view;
  let { digest } = view;
  const condition = rowCondition(context.dialect.syntax, view);
  const references =
    request.forMs === 0 ? [] : await countReferences(context, roles.shape, condition);
  const read = async (): Promise<LeaseReading> => {
    const [now] = await readImages(context, roles.shape, condition);
    const rewritten = now?.digest !== digest;
    const isFree = now === undefined || (rewritten && claimMarks(roles, now.cells).length === 0);
    const hasMoved = now && cellOf(now.cells, roles.owner) !== cellOf(view.cells, roles.owner);
    digest = now?.digest ?? '';
    return { rewritten, end: isFree ? gone : hasMoved ? changedHands : undefined };
  };
  const sample = await sampleTtl(rowSource(context, read), request);
  if (sample.outcome !== 'not-renewed') return sample;
  const window = formatDuration(sample.windowMs);
  const later =
    references.length === 0 ? [] : await countReferences(context, roles.shape, condition);
  const grown = later.find(({ rows = 0 }, at) => rows > (references[at]?.rows ?? Infinity));
  if (grown === undefined) return noSample('not-applicable', `the row did not change in ${window}`);
  return {
    ...sample,
    outcome: 'renewed',
    renewals: partial(1, 'the rows were counted only twice'),
    note: `rows that refer to this one were added to ${grown.child.name} within ${window}`,
  };
}

function rowSource({ database }: SqlContext, read: LeaseSource['read']): LeaseSource {
  return {
    inspected: { ttlMs: 0, epoch: undefined },
    isRewrittenByRenewal: true,
    isReplica: database.readOnly,
    minIntervalMs: 250,
    neededMs: () => unknown('only the application knows how often it renews this lock'),
    read,
  };
}

/** Of the ignored columns, whose values never leave the server. */
async function readChecksum(
  { connection, signal }: SqlContext,
  table: LeaseTable,
  { row }: RowGrant,
): Promise<string | null | undefined> {
  const { ignored, syntax } = table;
  if (ignored.length === 0) return undefined;
  const texts = ignored.map((column) => syntax.text(column)).join(', ');
  const condition = [hasKey(table, row.key), ...rowFilters(table)].join(' AND ');
  const statement = `SELECT ${syntax.checksum(`CONCAT_WS('|', ${texts})`)} FROM ${table.sql} t WHERE ${condition} ORDER BY 1 LIMIT 1`;
  return (await connection.readRow(statement, signal))[0];
}

function compare(seen: LockSnapshot, now: LockSnapshot | undefined): LeaseReading {
  const incarnation = now?.identity?.expect;
  const ttlMs = now?.lease.kind === 'ttl' ? now.lease.ttlMs : undefined;
  const ending = incarnation === undefined ? gone : changedHands;
  return { ttlMs, incarnation, end: incarnation === seen.identity?.expect ? undefined : ending };
}
