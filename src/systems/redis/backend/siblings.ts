/** Reads the siblings that a convention requests: auxiliary keys and channel subscribers. */
import { known, partial, unknown, type Known, type Unknown } from '../../../base/domain/known.ts';
import type { Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import type { Command, RequestOptions, Sender } from '../client/connection.ts';
import { totalSubscribers } from '../client/subscriber-counts.ts';
import { isRejection, lacksShardedChannels, whyUnanswered } from '../client/support.ts';
import type { RecordReader } from './reader.ts';
import { withFieldTtls } from './field-ttls.ts';
import { isPartial, readInFull } from './large-records.ts';
import type {
  RedisConvention,
  RedisRecord,
  RedisSibling,
  RedisSiblingRequest,
} from '../conventions/types.ts';

/** Keys or channels requested at once. */
const batch = 200;

/** A record whose siblings have not been read yet. */
export interface Incomplete {
  readonly record: RedisRecord;
  readonly convention: RedisConvention;
}

/**
 * Returns the records in order, fully read and with their siblings. Absent siblings are omitted.
 */
export async function withSiblings(
  sender: Sender,
  reader: RecordReader,
  wanted: readonly Incomplete[],
  how: RequestOptions,
): Promise<RedisRecord[]> {
  const records: RedisRecord[] = [];
  const requests: (readonly RedisSiblingRequest[])[] = [];
  for (const { record, convention } of wanted) {
    const full = await readInFull(sender, record, how);
    records.push(full);
    requests.push(convention.siblings(full));
  }
  const channels = namesOf(requests, 'channel');
  const { found, unread } = await readKeys(sender, reader, namesOf(requests, 'key'), how);
  for (const [key, subscribers] of await countSubscribers(sender, channels, how)) {
    found.set(key, toChannel(key, subscribers));
  }
  const complete = (await withFieldTtls(sender, records, how)).map((record, index): RedisRecord => {
    const own = requests[index] ?? [];
    const siblings = new Map(entriesFor(own, found));
    const missing = [...(record.unread ?? []), ...entriesFor(own, unread)];
    return missing.length === 0
      ? { ...record, siblings, hasSiblings: true }
      : { ...record, siblings, unread: new Map(missing) };
  });
  const named = complete.map((record, at) => wanted[at]?.convention.waiterChannels?.(record) ?? []);
  return withChannels(sender, complete, named, how);
}

/** Adds the subscribers of `channels[i]` to the siblings of `records[i]`. */
async function withChannels(
  sender: Sender,
  records: readonly RedisRecord[],
  channels: readonly (readonly Text[])[],
  how: RequestOptions,
): Promise<RedisRecord[]> {
  const counts = await countSubscribers(sender, channels.flat(), how);
  return records.map((record, index) => {
    const own = (channels[index] ?? []).flatMap((key) => {
      const subscribers = counts.get(key);
      return subscribers === undefined ? [] : [[key, toChannel(key, subscribers)] as const];
    });
    return own.length === 0
      ? record
      : { ...record, siblings: new Map([...record.siblings, ...own]) };
  });
}

function toChannel(key: Text, subscribers: Known<number>): RedisSibling {
  return { key, type: 'none', ttlMs: undefined, subscribers };
}

function entriesFor<T>(
  requests: readonly RedisSiblingRequest[],
  all: ReadonlyMap<Text, T>,
): (readonly [Text, T])[] {
  return requests.flatMap(({ key }) => {
    const one = all.get(key);
    return one === undefined ? [] : [[key, one] as const];
  });
}

async function readKeys(
  sender: Sender,
  reader: RecordReader,
  keys: readonly Text[],
  how: RequestOptions,
): Promise<{ found: Map<Text, RedisSibling>; unread: Map<Text, string> }> {
  const found = new Map<Text, RedisSibling>();
  const unread = new Map<Text, string>();
  for (let at = 0; at < keys.length; at += batch) {
    const page = await reader.available(keys.slice(at, at + batch), how);
    for (const [key, error] of page.unread) unread.set(key, error.message);
    for (const one of page.records) {
      if (one.type === 'none') continue;
      const full = await readInFull(sender, one, how);
      if (full.type !== 'none') found.set(one.key, full);
      if (isPartial(full)) unread.set(one.key, 'only some entries of this key were read');
    }
  }
  return { found, unread };
}

function namesOf(
  requests: readonly (readonly RedisSiblingRequest[])[],
  what: RedisSiblingRequest['what'],
): Text[] {
  return [...new Set(requests.flat().flatMap((one) => (one.what === what ? [one.key] : [])))];
}

/**
 * Counts each channel's subscribers, including sharded ones (Redis 7.0), which Redisson prefers. If
 * NUMSUB fails, the counts are unknown.
 */
export async function countSubscribers(
  sender: Sender,
  channels: readonly Text[],
  how: RequestOptions,
): Promise<Map<Text, Known<number>>> {
  const counts = new Map<Text, Known<number>>();
  for (let at = 0; at < channels.length; at += batch) {
    const part = channels.slice(at, at + batch);
    const names = part.map((channel) => textToBuffer(channel));
    const request = (subcommand: string): Command => ['PUBSUB', subcommand, ...names];
    const [plain, sharded] = await sender.sendAll([request('NUMSUB'), request('SHARDNUMSUB')], how);
    if (plain instanceof Error) {
      for (const channel of part) counts.set(channel, notCounted(plain, 'PUBSUB NUMSUB'));
      continue;
    }
    const isFailed = sharded instanceof Error;
    const totals = await totalSubscribers(sender, isFailed ? [plain] : [plain, sharded], how);
    const gap =
      isFailed && !lacksShardedChannels(sharded)
        ? notCounted(sharded, 'PUBSUB SHARDNUMSUB')
        : undefined;
    for (const [index, channel] of part.entries())
      counts.set(channel, withGap(totals[index] ?? 0, gap));
  }
  return counts;
}

function notCounted(error: Error, command: string): Unknown {
  return isRejection(error)
    ? whyUnanswered(error, command)
    : unknown(`subscribers could not be counted: ${error.message}`);
}

function withGap(count: number, gap: Unknown | undefined): Known<number> {
  if (gap === undefined) return known(count);
  return count === 0 ? gap : partial(count, gap.reason, gap.remedy);
}
