/** Reads the rest of a large hash, set, sorted set or list in pages, once it is known to be a lock's. */
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import type { RequestOptions, Sender } from '../client/connection.ts';
import { isAclRefusal, isUnknownCommand } from '../client/errors.ts';
import { absentRecord, toRecord } from './page.ts';
import { asArray, asBuffer } from '../client/replies.ts';
import type { RedisRecord, RedisSibling } from '../conventions/types.ts';

/** A collection with more entries stays partial. */
const maxEntries = 100_000;
const pageEntries = 500;

/** Whether only some of the fields or members were read. */
export function isPartial({ fields, tooBig, members, memberCount = 0 }: RedisSibling): boolean {
  if (fields !== undefined) return tooBig !== undefined;
  return members !== undefined && members.length < memberCount;
}

/** The complete record, or the partial one if it is too large or the account cannot scan it. */
export async function readInFull(
  sender: Sender,
  record: RedisRecord,
  how: RequestOptions,
): Promise<RedisRecord> {
  if (!isPartial(record) || (record.tooBig ?? record.memberCount ?? 0) > maxEntries) return record;
  try {
    const entries = await (record.type === 'list' ? readList : scan)(sender, record, how);
    return entries.length > maxEntries ? record : withEntries(record, entries);
  } catch (error) {
    if (isAclRefusal(error) || isUnknownCommand(error)) return record;
    throw error;
  }
}

/** A field and its value, a member and its score, or a member. */
type Entry = readonly unknown[];

function withEntries(
  { key, type, ttlMs = -1, serverTimeMs }: RedisRecord,
  entries: Entry[],
): RedisRecord {
  if (entries.length === 0) return absentRecord(key, serverTimeMs);
  if (type === 'zset') entries.sort((a, b) => Number(a[1]) - Number(b[1]));
  const content = type === 'hash' ? entries.flat() : [entries.length, ...entries.flat()];
  return toRecord(key, type, ttlMs, content, serverTimeMs);
}

/** A scan returns every entry that exists throughout, possibly twice. The result is sorted by name. */
async function scan(
  sender: Sender,
  { key, type }: RedisRecord,
  how: RequestOptions,
): Promise<Entry[]> {
  const command = type === 'hash' ? 'HSCAN' : type === 'zset' ? 'ZSCAN' : 'SSCAN';
  const width = type === 'set' ? 1 : 2;
  const name = textToBuffer(key);
  const entries = new Map<string, Entry>();
  let cursor = '0';
  do {
    const reply = await sender.send([command, name, cursor, 'COUNT', pageEntries], how);
    const [next, page] = asArray(reply, command);
    const items = asArray(page, command);
    for (let at = 0; at < items.length; at += width) {
      entries.set(asBuffer(items[at], command).toString('latin1'), items.slice(at, at + width));
    }
    cursor = asBuffer(next, command).toString();
  } while (cursor !== '0' && entries.size <= maxEntries);
  return [...entries].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, entry]) => entry);
}

async function readList(
  sender: Sender,
  { key }: RedisRecord,
  how: RequestOptions,
): Promise<Entry[]> {
  const name = textToBuffer(key);
  const entries: Entry[] = [];
  for (;;) {
    const from = entries.length;
    const reply = await sender.send(['LRANGE', name, from, from + pageEntries - 1], how);
    const page = asArray(reply, 'LRANGE');
    entries.push(...page.map((member) => [member]));
    if (page.length < pageEntries || entries.length > maxEntries) return entries;
  }
}
