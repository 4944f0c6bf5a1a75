/**
 * Builds a lock's timeline from client events: grants, renewals, the end of each hold, accepted and
 * refused work, and intervals of concurrent work.
 */
import { groupBy } from '../../base/domain/group-by.ts';
import { isBusiness } from '../../locks/history/model/attempts.ts';
import type { TimedEvent } from '../../locks/history/model/timed-events.ts';
import type {
  Attempt,
  HistoryGrant,
  HistoryIndex,
  IndexedLock,
  Operation,
} from '../../locks/history/model/history.ts';
import { grantName } from '../../locks/history/model/witness.ts';
import { fateIn, grantFinder, readLedger, type Ledger } from './ledger.ts';

export interface LockTimelineEntry {
  /** Nanoseconds since the first event. Undefined if the entry is on a different clock. */
  readonly atNs: number | undefined;
  readonly what: string;
  /** Marks an anomaly, such as concurrent work. */
  readonly flag: boolean;
}

/** Two attempts worked under one exclusive lock at once. */
export interface WorkOverlap {
  readonly first: string;
  readonly second: string;
  readonly fromNs: number;
  readonly toNs: number;
  /** The older attempt's work during the overlap, by outcome. */
  readonly counted: number;
  readonly refused: number;
}

export interface LockTimeline {
  /** Sorted by time. */
  readonly entries: readonly LockTimelineEntry[];
  readonly overlaps: readonly WorkOverlap[];
}

/** More overlaps than this add nothing to an incident report. */
export const maxOverlaps = 1000;

/**
 * Builds the lock's timeline. Open-ended holds end at the last event.
 * @param seen entries from other sources, merged by time
 */
export function tellLock(
  lock: IndexedLock,
  facts: Pick<HistoryIndex, 'endNs'>,
  seen: readonly LockTimelineEntry[] = [],
): LockTimeline {
  const ledger = readLedger(lock);
  const timeOf = (row: TimedEvent<'observation'>): number | undefined =>
    row.clock === undefined ? row.timeNs : undefined;
  const grantOf = grantFinder(lock);
  const alone = ledger.alone.map((row) => ({ row, atNs: timeOf(row), grant: grantOf(row) }));
  const overlaps = overlapsOf(lock, { endNs: facts.endNs, ledger, alone });
  const entries = [
    ...seen,
    ...lock.grants.flatMap((grant, at) => grantEntries(grant, lock.grants[at - 1])),
    ...lock.operations.flatMap((operation) => workEntry(operation, ledger)),
    ...alone.map(rowEntry),
    ...lock.observations.flatMap((fact) =>
      fact.fact === 'removal' || fact.fact === 'expiry'
        ? [
            entry(
              fact.timeNs,
              `record of ${fact.owner ?? '?'} ended: ${fact.cause ?? fact.fact} (${fact.witness})`,
            ),
          ]
        : [],
    ),
    ...overlaps.map(({ fromNs, first, second }) =>
      entry(fromNs, `${first} and ${second} work concurrently from here`, true),
    ),
  ];
  const place = ({ atNs = Infinity }: LockTimelineEntry): number => atNs;
  // Subtracting two unknown times would give NaN.
  entries.sort((a, b) => (place(a) < place(b) ? -1 : place(a) > place(b) ? 1 : 0));
  return { entries, overlaps };
}

function entry(atNs: number | undefined, what: string, flag = false): LockTimelineEntry {
  return { atNs, what, flag };
}

function grantEntries(
  grant: HistoryGrant,
  before: HistoryGrant | undefined,
): readonly LockTimelineEntry[] {
  const name = grantName(grant);
  const took = before !== undefined && before.worker !== grant.worker;
  const lease = grant.leaseMs === undefined ? '' : `, lease ${grant.leaseMs} ms`;
  const entries = [
    entry(
      grant.grantedNs,
      `granted to ${name}${lease}${took ? `, after ${grantName(before)}` : ''}`,
    ),
    ...grant.renewals.map((renewal) => entry(renewal.replyNs, `renewed by ${name}`)),
  ];
  if (grant.release !== undefined)
    entries.push(entry(grant.release.startNs, `released by ${name}`));
  else if (grant.validUntilNs < Infinity) {
    entries.push(entry(grant.validUntilNs, `lease of ${name} expired without a release`));
  }
  if (grant.lossNs < Infinity)
    entries.push(entry(grant.lossNs, `${name} notified that it lost the lock`));
  return entries;
}

function workEntry(operation: Operation, { rowOf }: Ledger): readonly LockTimelineEntry[] {
  const { invoke, complete, outcome, replyNs, startNs } = operation;
  if (!isBusiness(invoke.action)) return [];
  const step = stepWords(invoke.worker, invoke.business ?? invoke.action, invoke);
  if (outcome === 'unknown') {
    const row = rowOf.get(operation);
    const late = row === undefined ? '' : `; the resource reports ${decisionWords(row)}`;
    return [entry(startNs, `${step}: no answer${late}`, row?.accepted === false)];
  }
  const code = complete?.code === undefined ? '' : ` ${complete.code}`;
  const refused = outcome === 'fail';
  return [entry(replyNs, `${step} ${refused ? 'REFUSED' : 'accepted'}${code}`, refused)];
}

/** An attempt that only the resource recorded. */
interface LoneRow {
  readonly row: TimedEvent<'observation'>;
  readonly atNs: number | undefined;
  readonly grant: HistoryGrant | undefined;
}

function rowEntry({ row, atNs, grant }: LoneRow): LockTimelineEntry {
  const who = grant?.worker ?? (row.witness === 'ledger' ? row.owner : row.process) ?? '?';
  const step = stepWords(who, row.business ?? 'work', row);
  return entry(atNs, `${step} ${decisionWords(row)} (${row.witness})`, row.accepted === false);
}

function decisionWords({ accepted, cause }: TimedEvent<'observation'>): string {
  const reason = cause === undefined ? '' : ` ${cause}`;
  return `${accepted === false ? 'REFUSED' : 'accepted'}${reason}`;
}

function stepWords(
  who: string,
  what: string,
  about: Pick<TimedEvent<'invoke'>, 'subject' | 'fence'>,
): string {
  const subject = about.subject === undefined ? '' : ` ${about.subject}`;
  return `${who}: ${what}${subject}${about.fence === undefined ? '' : ` with fence ${about.fence}`}`;
}

interface Work {
  readonly grant: HistoryGrant;
  readonly attempts: readonly Attempt[];
  readonly alone: readonly LoneRow[];
}

interface WorkFacts {
  readonly endNs: number;
  readonly ledger: Ledger;
  readonly alone: readonly LoneRow[];
}

/**
 * A holder works until its release or loss notification, or else until its deadline, because it may
 * have died. Evidence of later work extends that.
 */
function endOfWork({ grant, attempts, alone }: Work, endNs: number): number {
  const stoppedNs = Math.min(grant.release?.startNs ?? Infinity, grant.lossNs);
  const believed = stoppedNs === Infinity ? grant.validUntilNs : stoppedNs;
  const signs = [
    ...attempts.map(({ operation: one }) => (one.replyNs === Infinity ? one.startNs : one.replyNs)),
    ...alone.map(({ atNs = 0 }) => atNs),
  ];
  const lastSign = signs.reduce((last, sign) => Math.max(last, sign), 0);
  return Math.max(believed === Infinity ? endNs : believed, lastSign);
}

function overlapsOf(lock: IndexedLock, facts: WorkFacts): readonly WorkOverlap[] {
  const attempts = groupBy(lock.attempts, ({ operation }) => operation.grant);
  const alone = groupBy(facts.alone, ({ grant }) => grant);
  const work = lock.grants
    .filter(({ sharing }) => sharing === undefined)
    .map((grant) => ({ grant, attempts: attempts.get(grant) ?? [], alone: alone.get(grant) ?? [] }))
    .sort((a, b) => a.grant.grantedNs - b.grant.grantedNs);
  const overlaps: WorkOverlap[] = [];
  for (const [at, first] of work.entries()) {
    const firstEndNs = endOfWork(first, facts.endNs);
    for (let next = at + 1; overlaps.length < maxOverlaps; next += 1) {
      const second = work[next];
      if (second === undefined || second.grant.grantedNs >= firstEndNs) break;
      const fromNs = second.grant.grantedNs;
      const toNs = Math.min(firstEndNs, endOfWork(second, facts.endNs));
      const fates = fatesWithin(first, fromNs, toNs, facts.ledger);
      overlaps.push({
        first: grantName(first.grant),
        second: grantName(second.grant),
        fromNs,
        toNs,
        counted: fates.filter((fate) => fate === 'counted').length,
        refused: fates.filter((fate) => fate === 'refused').length,
      });
    }
  }
  return overlaps;
}

/** Returns the outcomes of the work done in the interval. */
function fatesWithin(work: Work, fromNs: number, toNs: number, ledger: Ledger): readonly string[] {
  return [
    ...work.attempts
      .filter(({ operation: { startNs, replyNs } }) => startNs <= toNs && replyNs > fromNs)
      .map((attempt) => fateIn(ledger, attempt)),
    ...work.alone
      .filter(({ atNs }) => atNs !== undefined && atNs >= fromNs && atNs <= toNs)
      .map(({ row }) => (row.accepted === false ? 'refused' : 'counted')),
  ];
}
