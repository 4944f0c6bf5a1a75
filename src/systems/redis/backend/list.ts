/**
 * Lists locks: scans the keyspace in pages, filters out other records, and reads auxiliary keys.
 * The next page is prefetched, and memory does not grow with the number of keys.
 *
 * SCAN can repeat a key during a rehash. Only recent names are deduplicated, so a repeat more than
 * 4,096 locks later may be listed twice.
 */
import {
  markMaybeData,
  type ConventionId,
  type LockNote,
  type LockSnapshot,
} from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { ListTally, LockQuery } from '../../../locks/backend.ts';
import { ahead } from '../../../locks/streams.ts';
import type { Sender } from '../client/connection.ts';
import { tolerated } from '../client/errors.ts';
import { absentRecord } from './page.ts';
import { findField } from './field-locks.ts';
import { hasLockWord } from '../../../locks/conventions/lock-names.ts';
import { keyFilter } from './scan/key-filter.ts';
import { scanPages, type Scan } from './scan/pages.ts';
import type { RedisConventions } from '../conventions/recognize.ts';
import type { RecordReader } from './reader.ts';
import { ownersOf, toSnapshot, type SnapshotContext } from './snapshot.ts';
import { completed, type Candidate } from './complete-candidates.ts';
import { redisConventions } from '../conventions/built-in.ts';
import { surely, Chooser } from './chooser.ts';
import { Recent } from './scan/recent.ts';

export interface ListContext {
  readonly sender: Sender;
  readonly reader: RecordReader;
  readonly conventions: RedisConventions;
  /** Called before the first page and after the last. */
  context(): Promise<SnapshotContext>;
}

/** Maximum number of locks whose auxiliary keys are read by one script. */
const locksPerRead = 200;

/** Streams the locks of one database in pages, and updates `tally` as it goes. */
export async function* listLocks(
  backendContext: ListContext,
  query: LockQuery,
  tally: ListTally,
  signal: AbortSignal,
): AsyncGenerator<readonly LockSnapshot[]> {
  const context = await backendContext.context();
  tally.server = context.server;
  const chooser = new Chooser(context, backendContext.conventions, query, tally);
  const owners = new Recent<string>();
  const chosen = chosenPages(backendContext, chooser, query, signal);
  for await (const { locks } of ahead(chosen)) {
    const complete = await locks;
    if (complete.length > 0) yield describe(context, complete, owners);
  }
  const gap = await otherServerSince(backendContext, context);
  if (gap !== undefined) tally.holes.push(gap);
}

/** Detects a reconnect to another server process, which invalidates the SCAN cursor. */
async function otherServerSince(
  backendContext: ListContext,
  { runId, socketNumber, server }: SnapshotContext,
): Promise<string | undefined> {
  const now = await backendContext.context().catch(tolerated);
  if (now instanceof Error) {
    return `cannot confirm that ${server.endpoint} did not restart during the listing: ${now.message}`;
  }
  if (runId === undefined && now.socketNumber !== socketNumber) {
    return `the connection to ${server.endpoint} was reopened during the listing: locks may be missing, list again`;
  }
  return now.runId === runId
    ? undefined
    : `${server.endpoint} was restarted or replaced during the listing: locks may be missing, list again`;
}

export interface RereadKey {
  readonly key: Text;
  readonly convention: ConventionId | undefined;
  /** Whether to look for a queue if the key is gone, which takes three more requests. */
  readonly mayLeaveQueue: boolean;
}

/** Rereads the locks at these keys. `present` has the keys that exist, whether locks or not. */
export async function rereadLocks(
  backendContext: ListContext,
  query: LockQuery,
  refs: readonly RereadKey[],
  signal: AbortSignal,
): Promise<{ readonly locks: readonly LockSnapshot[]; readonly present: ReadonlySet<Text> }> {
  const { conventions, reader } = backendContext;
  const tally = { read: 0, others: 0, hidden: 0, holes: [] };
  const [context, page] = await Promise.all([
    backendContext.context(),
    reader.keys(
      refs.map(({ key }) => key),
      { signal },
    ),
  ]);
  const chooser = new Chooser(context, conventions, query, tally);
  const there = new Set(page.records.filter(({ type }) => type !== 'none').map(({ key }) => key));
  // A lock that is gone may have left its queue.
  const left = refs.flatMap(({ key, convention: id, mayLeaveQueue }): Candidate[] => {
    if (there.has(key) || !mayLeaveQueue) return [];
    // A reference names its convention only if the lock's name differs from its key.
    const convention = conventions.all.find(
      (one) =>
        one.outlives !== undefined && (id === undefined ? one.keyOf === undefined : one.id === id),
    );
    if (convention === undefined) return [];
    return [{ record: absentRecord(key, page.serverTimeMs), recognized: surely(convention) }];
  });
  const withFields = conventions.all.filter(({ fieldLocks }) => fieldLocks !== undefined);
  const fields = await Promise.all(
    refs
      .filter(({ key }) => withFields.some((one) => one.fieldLocks?.hashesOf(key)[0] !== undefined))
      .map(({ key }) => findField(backendContext.sender, withFields, key, { signal })),
  );
  const chosen = [...chooser.choose(page), ...left, ...fields.flatMap((one) => one ?? [])];
  const locks = await completed(backendContext, chosen, {
    signal,
    all: query.all,
    pattern: query.pattern,
    classify: chooser.classify,
  });
  return {
    locks: describe(context, locks.filter(isFoundByScan), new Recent<string>()),
    present: there,
  };
}

/** A reread must agree with a listing, which finds an absent lock only by an auxiliary key. */
function isFoundByScan({ record, recognized }: Candidate): boolean {
  if (record.type !== 'none' || record.unread !== undefined) return true;
  return [...record.siblings.keys()].some((key) => recognized?.convention.outlives?.(key));
}

interface ChosenPage {
  /** Wrapped in an object, because an async generator awaits a yielded promise. */
  readonly locks: Promise<readonly Candidate[]>;
}

/** Yields the locks of each page while their auxiliary keys are still being read. */
async function* chosenPages(
  backendContext: ListContext,
  chooser: Chooser,
  query: LockQuery,
  signal: AbortSignal,
): AsyncGenerator<ChosenPage> {
  const { reader, conventions } = backendContext;
  const { all, pattern } = query;
  const how = { signal, all, pattern, classify: chooser.classify, onUnread: chooser.countHidden };
  for await (const page of scanPages(reader, scanFor(query, conventions), signal)) {
    const chosen = chooser.choose(page);
    const reads: Promise<readonly Candidate[]>[] = [];
    for (let at = 0; at < chosen.length; at += locksPerRead) {
      const locks = completed(backendContext, chosen.slice(at, at + locksPerRead), how);
      // Prevent an unhandled rejection before this is awaited.
      locks.catch(() => undefined);
      reads.push(locks);
    }
    for (const locks of reads) yield { locks };
  }
}

/** The pattern itself, then the key patterns of conventions whose keys differ from lock names. */
export function keysFor(pattern: Text, conventions: RedisConventions): readonly Text[] {
  const others = conventions.all.flatMap((one) => one.keysMatching?.(pattern) ?? []);
  return [pattern, ...others];
}

function scanFor(query: LockQuery, conventions: RedisConventions): Scan {
  const { pattern, ratePerSecond, all, lockPatterns, trustsPattern = false } = query;
  const hasCustom = conventions.every.some((one) => !redisConventions.includes(one));
  return {
    filter:
      pattern === undefined || pattern === '*'
        ? undefined
        : keyFilter(keysFor(pattern, conventions)),
    // The script knows only the built-in conventions and the default lock names.
    discardData:
      !all && !trustsPattern && !hasCustom && conventions.lockNames(lockPatterns) === hasLockWord,
    keepMarkers: query.withMarkers === true,
    ratePerSecond,
  };
}

function describe(
  context: SnapshotContext,
  candidates: readonly Candidate[],
  known: Recent<string>,
): LockSnapshot[] {
  const rows = candidates.map((one) => toRow(context, one));
  const owners = rows.map(ownersOf);
  const here = new Set<string>();
  const shared = new Set<string>();
  for (const [index, row] of rows.entries()) {
    for (const owner of owners[index] ?? []) {
      // Across pages, track only weak owners, which a guarded release cannot rely on.
      const again = here.has(owner) || (isWeak(row) && !known.add(owner));
      if (again) shared.add(owner);
      here.add(owner);
    }
  }
  if (shared.size === 0) return rows;
  return rows.map((row, index) => {
    const one = candidates[index];
    const notes = (owners[index] ?? [])
      .filter((owner) => shared.has(owner))
      .map((owner) => sharedNote(owner, row));
    return one === undefined || notes.length === 0 ? row : toRow(context, one, notes);
  });
}

function toRow(
  context: SnapshotContext,
  { record, recognized, maybeData }: Candidate,
  notes: readonly LockNote[] = [],
): LockSnapshot {
  const row = toSnapshot(context, record, recognized, { notes });
  return maybeData === true ? markMaybeData(row) : row;
}

function isWeak({ notes }: LockSnapshot): boolean {
  return notes.some((note) => note.code === 'weak-owner');
}

function sharedNote(owner: string, row: LockSnapshot): LockNote {
  const weak = isWeak(row);
  return {
    code: 'shared-owner',
    severity: weak ? 'warn' : 'info',
    text: weak
      ? `another lock has the same owner value ${owner}, so it does not identify one holder`
      : `the owner ${owner} also holds another lock here`,
  };
}
