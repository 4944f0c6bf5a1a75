/** Completes a listing page with the rest of large records and each lock's siblings. */
import { globMatcher } from '../../../base/domain/glob.ts';
import type { Text } from '../../../base/domain/text.ts';
import { lockFieldsOf, readField } from './field-locks.ts';
import { mayHaveFieldTtls } from './field-ttls.ts';
import type { RequestOptions, Sender } from '../client/connection.ts';
import { isPartial } from './large-records.ts';
import type { RecordReader } from './reader.ts';
import { countedLocks, isCounterOf } from './counters.ts';
import type { RecognizedKey, RedisConventions } from '../conventions/recognize.ts';
import { withSiblings, type Incomplete } from './siblings.ts';
import type { RedisRecord } from '../conventions/types.ts';

export interface Candidate {
  readonly record: RedisRecord;
  readonly recognized: RecognizedKey | undefined;
  /** Matches a convention, but is listed only because of `all`. */
  readonly maybeData?: boolean;
  /** The record is not a lock, but some of its fields can be. */
  readonly holdsLocks?: true;
  /** Set if the convention's match depends on siblings. Classifies the record if they refute it. */
  readonly otherwise?: () => Candidate | undefined;
}

interface Context {
  readonly sender: Sender;
  readonly reader: RecordReader;
  readonly conventions: RedisConventions;
}

interface Options extends RequestOptions {
  readonly all: boolean;
  readonly pattern: Text | undefined;
  /** Classifies a sorted set again, after more than its first member was read. */
  readonly classify: (record: RedisRecord) => Candidate | undefined;
  /** Reports a record that may be a lock, but whose keys could not all be read. */
  readonly onUnread?: () => void;
}

/** Candidates that turn out not to be locks are dropped, unless `all` is set and the key exists. */
export async function completed(
  { sender, reader, conventions }: Context,
  chosen: readonly Candidate[],
  how: Options,
): Promise<readonly Candidate[]> {
  const locks = await withoutCounters({ reader, conventions }, chosen, how);
  const rest = await withFieldLocks(sender, await readAgain(reader, locks, how), how);
  const wanted: Incomplete[] = [];
  for (const { record, recognized } of rest) {
    if (recognized === undefined) continue;
    const { convention } = recognized;
    if (isPartial(record) || mayHaveFieldTtls(record) || convention.siblings(record).length > 0)
      wanted.push({ record, convention });
  }
  if (wanted.length === 0) return rest;
  const full = await withSiblings(sender, reader, wanted, how);
  const byKey = new Map(full.map((record) => [record.key, record]));
  return rest.flatMap((candidate): Candidate[] => {
    const { record: first, recognized, otherwise } = candidate;
    const record = byKey.get(first.key) ?? first;
    const provisional = record.type === 'none' || isPartial(first) || otherwise !== undefined;
    if (!provisional || recognized?.convention.matches(record) !== undefined)
      return [{ ...candidate, record }];
    return otherwise === undefined ? refuted(record, how) : [otherwise() ?? []].flat();
  });
}

function refuted(record: RedisRecord, how: Options): Candidate[] {
  if (record.unread !== undefined) how.onUnread?.();
  return how.all && record.type !== 'none' ? [{ record, recognized: undefined }] : [];
}

/** Replaces each hash that holds locks with those locks. */
async function withFieldLocks(
  sender: Sender,
  chosen: readonly Candidate[],
  how: Options,
): Promise<readonly Candidate[]> {
  if (!chosen.some(({ holdsLocks }) => holdsLocks)) return chosen;
  const isWanted = globMatcher([how.pattern ?? '*'], 'exact');
  const listed: Candidate[] = [];
  for (const candidate of chosen) {
    const { record: hash, recognized, holdsLocks } = candidate;
    const locks = holdsLocks && recognized?.convention.fieldLocks;
    if (locks === undefined) {
      listed.push(candidate);
      continue;
    }
    if (how.all && isWanted(hash.key)) listed.push({ record: hash, recognized: undefined });
    const names = await lockFieldsOf(sender, hash, locks, how);
    for (const name of isWanted(hash.key) ? names : names.filter(isWanted)) {
      const record = await readField(sender, hash.key, name, how);
      if (record.type === 'hash') listed.push({ record, recognized });
    }
  }
  return listed;
}

/** A semaphore's counter is not a second lock, even if it is named like one. */
async function withoutCounters(
  { reader, conventions }: Omit<Context, 'sender'>,
  chosen: readonly Candidate[],
  how: Options,
): Promise<readonly Candidate[]> {
  const isListedByName = ({ recognized, maybeData }: Candidate): boolean =>
    recognized?.confidence === 'low' && maybeData !== true;
  const keys = chosen
    .filter(isListedByName)
    .flatMap(({ record }) => countedLocks(record, conventions).map(({ key }) => key));
  if (keys.length === 0) return chosen;
  const { records } = await reader.available(keys, how);
  const locks = new Map(records.map((record) => [record.key, record]));
  return chosen.filter(
    (one) => !(isListedByName(one) && isCounterOf(one.record, locks, conventions)),
  );
}

/**
 * Reads, in one request, sets of which a page has only one member and locks that were found by an
 * auxiliary key. If such a lock exists, the scan lists it by its own key.
 */
async function readAgain(
  reader: RecordReader,
  chosen: readonly Candidate[],
  how: Options,
): Promise<readonly Candidate[]> {
  const needed = ({ record }: Candidate): boolean =>
    record.type === 'none' || (record.type !== 'hash' && isPartial(record));
  const keys = chosen.filter(needed).map(({ record }) => record.key);
  if (keys.length === 0) return chosen;
  const page = await reader.available(keys, how);
  const found = new Map(page.records.map((record) => [record.key, record]));
  return chosen.flatMap((candidate) => {
    if (!needed(candidate)) return [candidate];
    const { record } = candidate;
    const failure = page.unread.get(record.key);
    if (failure !== undefined) {
      return [
        { ...candidate, record: { ...record, unread: new Map([[record.key, failure.message]]) } },
      ];
    }
    const now = found.get(record.key);
    if (now?.type !== record.type) return [];
    return now.type === 'zset' ? (how.classify(now) ?? []) : [{ ...candidate, record: now }];
  });
}
