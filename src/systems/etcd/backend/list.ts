/**
 * Lists locks: reads keys in order, groups queues, filters out other records, and queries the
 * holders' leases. Memory does not grow with the number of keys.
 */
import type { LimitFunction } from 'p-limit';
import { FencepostError } from '../../../base/domain/errors.ts';
import { globMatcher } from '../../../base/domain/glob.ts';
import { markMaybeData, type LockRef, type LockSnapshot } from '../../../locks/model/lock.ts';
import { bytesToText, textToBytes, type Text, parseText } from '../../../base/domain/text.ts';
import type { EtcdConnection } from '../client/connection.ts';
import type { ListTally, LockQuery } from '../../../locks/backend.ts';
import { ahead } from '../../../locks/streams.ts';
import { witnessOf } from '../../../locks/conventions/witness.ts';
import { findLock, witnessed, type Found } from './find.ts';
import { Grouper } from './groups.ts';
import { frontOfQueue, LeaseMemory, type LeaseState } from './leases.ts';
import { pacer } from '../../../locks/pacer.ts';
import {
  prefixRange,
  type KeyRange,
  covers,
  keyRange,
  within,
  queueRange,
} from '../client/key-range.ts';
import { readRange, type RangePage } from './range.ts';
import { isLock, recognize, type EtcdConventions, type Recognized } from './recognize.ts';
import { explainRefusal, readableRanges, toPattern } from './refusal.ts';
import { readServerView } from './server-view.ts';
import { firstInQueue } from '../conventions/queue.ts';
import { toSnapshot, type SnapshotContext } from './snapshot.ts';
import type { EtcdContext } from './context.ts';
import type { EtcdRecord } from '../conventions/types.ts';
import { listsPossible, countOther } from '../../../locks/tally.ts';

/**
 * The number of keys that are decoded, and whose leases are queried, together. It keeps rows
 * streaming on long pages, and few objects alive during the wait for leases.
 */
const batchSize = 96;

/**
 * Streams the locks in batches, and updates `tally` as it goes.
 * @throws {PermissionError} `range-refused`, after yielding the locks in readable ranges. No
 *   pattern means every key that the account can read.
 */
export async function* listLocks(
  context: EtcdContext,
  query: LockQuery,
  tally: ListTally,
  signal: AbortSignal,
): AsyncGenerator<readonly LockSnapshot[]> {
  const { connection } = context;
  const view = await readServerView(connection, signal);
  const head = literalHead(query.pattern);
  const range = prefixRange(textToBytes(head));
  const scan: Scan = { context, view, query, tally, signal };
  try {
    yield* listRanges(scan, [range]);
  } catch (error) {
    const denied = error instanceof FencepostError && error.code === 'permission-denied';
    if (denied && tally.read === 0 && (yield* listReadable(scan, range))) return;
    const what =
      head === '' ? 'every key' : `keys that begin with ${bytesToText(textToBytes(head))}`;
    throw await explainRefusal(connection, error, what, signal);
  }
}

interface Scan {
  readonly context: EtcdContext;
  readonly view: SnapshotContext;
  readonly query: LockQuery;
  readonly tally: ListTally;
  readonly signal: AbortSignal;
}

/** Lists the permitted parts of a refused range. Returns true if they answer the query. */
async function* listReadable(
  scan: Scan,
  range: KeyRange,
): AsyncGenerator<readonly LockSnapshot[], boolean> {
  const { context, query, tally, signal } = scan;
  const readable = (await readableRanges(context.connection, signal)) ?? [];
  // A lock with an exact name is one key or one queue.
  const name = query.pattern === literalHead(query.pattern) ? query.pattern : undefined;
  const wanted = name === undefined ? [range] : [keyRange(name), queueRange(name)];
  const parts = wanted.flatMap((one) => within(readable, one));
  if (parts.length === 0) return false;
  if (query.readableOnly === true) tally.ranges = parts.map(toPattern);
  if (!wanted.every((one) => covers(readable, one))) {
    tally.outOfReach = [`this account cannot read keys outside ${parts.map(toPattern).join(', ')}`];
  }
  // In a queue that is only partly readable, a waiter could be taken for the holder.
  const isWhole = (record: EtcdRecord): boolean =>
    record.keys[0]?.key === record.name || covers(readable, queueRange(record.name));
  yield* listRanges(scan, parts, isWhole);
  const isOpenQuery = query.readableOnly === true || query.pattern === undefined;
  return isOpenQuery || wanted.some((one) => covers(readable, one));
}

async function* listRanges(
  { context, view, query, tally, signal }: Scan,
  ranges: readonly KeyRange[],
  isWhole: (record: EtcdRecord) => boolean = () => true,
): AsyncGenerator<readonly LockSnapshot[]> {
  const grouper = new Grouper();
  const choose = chooser(context.conventions, query, tally);
  const candidates = async (records: readonly EtcdRecord[]): Promise<readonly Candidate[]> => {
    const whole = records.filter(isWhole);
    for (const [at, record] of whole.entries()) {
      if (witnessOf(record, context.conventions.all) !== undefined)
        whole[at] = await witnessed(context, record, signal);
    }
    return choose(whole);
  };
  const pace = pacer(query.ratePerSecond, signal);
  const leases =
    query.withoutLeases === true ? undefined : new LeaseMemory(context.connection, signal);
  for (const range of ranges) {
    const pages = paced(consistentPages(context.connection, range, query, tally, signal), pace);
    for await (const page of ahead(pages)) {
      tally.read += page.keys.length;
      for (let at = 0; at < page.keys.length; at += batchSize) {
        const records: EtcdRecord[] = [];
        for (const key of page.keys.slice(at, at + batchSize)) records.push(...grouper.add(key));
        yield* described(leases, view, await candidates(records), query);
      }
    }
  }
  yield* described(leases, view, await candidates(grouper.end()), query);
}

/** Rereads the locks. Omits those that are gone or do not match the query. */
export async function rereadLocks(
  context: EtcdContext,
  query: LockQuery,
  { refs, limit }: { readonly refs: readonly LockRef[]; readonly limit: LimitFunction },
  signal: AbortSignal,
): Promise<readonly LockSnapshot[]> {
  const { connection, conventions } = context;
  const view = await readServerView(connection, signal);
  const found = await Promise.all(
    refs.map(({ name }) => limit(() => findReadable(context, name, signal))),
  );
  const records = new Map(found.flatMap((one) => (one ? [[one.record.name, one.record]] : [])));
  const choose = chooser(conventions, query, { read: 0, others: 0, hidden: 0, holes: [] });
  const chosen = choose([...records.values()]);
  const locks: LockSnapshot[] = [];
  const leases = new LeaseMemory(connection, signal);
  for await (const page of described(leases, view, chosen, query)) locks.push(...page);
  return locks;
}

/** A name at the edge of the account's ranges is missing if its readable part is, as in a listing. */
async function findReadable(
  context: EtcdContext,
  name: Text,
  signal: AbortSignal,
): Promise<Found | undefined> {
  try {
    return await findLock(context, { name }, signal);
  } catch (error) {
    if (!(error instanceof FencepostError) || error.code !== 'range-refused') throw error;
    const readable = (await readableRanges(context.connection, signal)) ?? [];
    if ([keyRange(name), queueRange(name)].some((one) => within(readable, one).length > 0))
      return undefined;
    throw error;
  }
}

/** Waits for the rate limit between pages. */
async function* paced(
  pages: AsyncGenerator<RangePage>,
  pace: (read: number) => Promise<void>,
): AsyncGenerator<RangePage> {
  for await (const page of pages) {
    yield page;
    await pace(page.keys.length);
  }
}

/** Reads all pages at one revision. If it is compacted, continues at the current revision. */
async function* consistentPages(
  connection: EtcdConnection,
  range: KeyRange,
  query: LockQuery,
  tally: ListTally,
  signal: AbortSignal,
): AsyncGenerator<RangePage> {
  const pageLimit =
    query.ratePerSecond === undefined
      ? {}
      : { pageLimit: Math.max(1, Math.ceil(query.ratePerSecond)) };
  let rest = range;
  for (;;) {
    try {
      for await (const page of readRange(connection, rest, { signal, ...pageLimit })) {
        const last = page.keys.at(-1);
        if (last !== undefined)
          rest = { ...rest, from: Uint8Array.from([...textToBytes(last.key), 0]) };
        yield page;
      }
      return;
    } catch (error) {
      if (!(error instanceof FencepostError) || error.code !== 'compacted') throw error;
      tally.holes.push(
        'etcd compacted its history during the listing, so the remaining keys were read at a later revision',
      );
    }
  }
}

/** The part of a glob before its first wildcard, used as the range prefix. */
export function literalHead(pattern: Text | undefined): string {
  return /^[^*?[\\]*/.exec(pattern ?? '')?.[0] ?? '';
}

const noStates: ReadonlyMap<bigint, LeaseState> = new Map();

interface Candidate {
  readonly record: EtcdRecord;
  readonly recognized: Recognized | undefined;
  readonly maybeData?: true;
}

/** Decides which records are listed, and counts the others. */
function chooser(
  conventions: EtcdConventions,
  query: LockQuery,
  tally: ListTally,
): (records: readonly EtcdRecord[]) => readonly Candidate[] {
  const isLockName = conventions.lockNames(query.lockPatterns);
  const wanted = query.pattern === undefined ? () => true : globMatcher([query.pattern]);
  // `/locks/a/*` matches every key of the queue `/locks/a`.
  const wantsQueue = ({ name, keys }: EtcdRecord): boolean =>
    keys[0]?.key !== name && wanted(parseText(`${name}/`));
  const choose = (record: EtcdRecord): readonly Candidate[] => {
    if (!wanted(record.name) && !wantsQueue(record)) return [];
    const recognized = recognize(record, isLockName, conventions);
    const isClaimed = recognized !== undefined;
    if (!isLock(record, recognized, isLockName)) {
      const isListed = isClaimed ? listsPossible(query, record.name) : query.all;
      if (!isListed || query.conventions !== undefined) {
        const signs = {
          isLockName: isLockName(record.name),
          isClaimed,
          isSought: query.isSought?.(record.name),
        };
        countOther(tally, record.name, signs, record.keys.length);
        return [];
      }
      return singly(record, recognized);
    }
    const only = query.conventions;
    const listed = only === undefined || only.includes(recognized.convention.id);
    return listed ? [{ record, recognized }] : [];
  };
  return (records) => records.flatMap(choose);
}

/** Lists the keys of an unrecognized queue individually. */
function singly(record: EtcdRecord, recognized: Recognized | undefined): readonly Candidate[] {
  if (recognized !== undefined) return [{ record, recognized, maybeData: true }];
  return record.keys.map((key) => ({
    record: { system: 'etcd', name: key.key, keys: [key] },
    recognized: undefined,
  }));
}

async function* described(
  leases: LeaseMemory | undefined,
  view: SnapshotContext,
  candidates: readonly Candidate[],
  { withWaiterSessions = false }: LockQuery,
): AsyncGenerator<readonly LockSnapshot[]> {
  for (let at = 0; at < candidates.length; at += batchSize) {
    const batch = candidates.slice(at, at + batchSize);
    const ids = batch.flatMap(({ record }) =>
      withWaiterSessions
        ? frontOfQueue(record).map(({ lease }) => lease)
        : (firstInQueue(record.keys)?.lease ?? []),
    );
    const states = (await leases?.read(ids)) ?? noStates;
    yield batch.map(({ record, recognized, maybeData }) => {
      const lock = toSnapshot(view, record, recognized, states);
      return maybeData === true ? markMaybeData(lock) : lock;
    });
  }
}
