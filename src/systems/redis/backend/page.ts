/** Parses script and command replies into pages of raw records. */
import { isAscii } from 'node:buffer';
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';
import { badReply } from '../client/errors.ts';
import { asArray, asBuffer, asNumber, asText } from '../client/replies.ts';
import { isRejection, whyUnanswered } from '../client/support.ts';
import type { RedisRecord, RedisSibling, RedisType } from '../conventions/types.ts';

/** The result of one read. */
export interface Page {
  /** `0` when the scan is over. */
  readonly cursor: string;
  /** Hash table slots scanned, as a measure of server work. */
  readonly scanned: number;
  /** Keys that the account may not read. */
  readonly hidden: number;
  /** Strings that the script recognized as plain data and did not return. */
  readonly discarded?: number;
  /** How long the script ran, if that was measured. */
  readonly serverMs?: number | undefined;
  /** A script read the page, so it may read the next one too. */
  readonly isScripted?: true;
  /** Server wall clock in epoch ms. */
  readonly serverTimeMs: Known<number>;
  readonly records: readonly RedisRecord[];
}

const types: readonly RedisType[] = [
  'none',
  'string',
  'hash',
  'list',
  'set',
  'zset',
  'stream',
  'other',
];

/** A record for a missing key. */
export function absentRecord(key: Text, serverTimeMs: Known<number>): RedisRecord {
  return toRecord(key, 'none', -2, 0, serverTimeMs);
}

/** Parses the reply of a page or keys script. Packed strings come first. */
export function parsePage(reply: unknown, timeAfter?: unknown): Page {
  const [cursor, scanned, hidden, time, flat, heads, bodies, discarded = 0, idle = []] = asArray(
    reply,
    'a page script',
  );
  const slots = asArray(flat, 'a page script');
  const serverTimeMs = parseTime(time);
  const records = unpackStrings(
    asBuffer(heads, 'a page script'),
    asBuffer(bodies, 'a page script'),
    serverTimeMs,
  );
  for (let at = 0; at + 3 < slots.length; at += 4) {
    const type = types[asNumber(slots[at + 1], 'TYPE')] ?? 'other';
    const key = asText(slots[at], 'SCAN');
    const pttl = asNumber(slots[at + 2], 'PTTL');
    records.push(toRecord(key, type, pttl, slots[at + 3], serverTimeMs));
  }
  return {
    cursor: asBuffer(cursor, 'SCAN').toString(),
    scanned: asNumber(scanned, 'SCAN'),
    hidden: asNumber(hidden, 'SCAN'),
    discarded: asNumber(discarded, 'SCAN'),
    isScripted: true,
    serverMs: elapsedMs(time, timeAfter),
    serverTimeMs,
    records: withIdleTimes(records, parseIdleTimes(asArray(idle, 'a page script'))),
  };
}

/** The number of keys that a script counted with DBSIZE, if it did. */
export function keysSeenBy(reply: unknown): unknown {
  return asArray(reply, 'a page script')[9];
}

function parseIdleTimes(flat: readonly unknown[]): ReadonlyMap<Text, Known<number>> {
  const times = new Map<Text, Known<number>>();
  for (let at = 0; at + 1 < flat.length; at += 2)
    times.set(asText(flat[at], 'SCAN'), known(asNumber(flat[at + 1], 'OBJECT IDLETIME') * 1000));
  return times;
}

export function withIdleTimes(
  records: readonly RedisRecord[],
  times: ReadonlyMap<Text, Known<number>>,
): readonly RedisRecord[] {
  if (times.size === 0) return records;
  return records.map((record) => {
    const idle = times.get(record.key);
    return idle?.kind === 'known' ? { idleMs: idle.value, ...record } : record;
  });
}

/** Undefined if TIME was refused or the clock did not advance. */
function elapsedMs(before: unknown, after: unknown): number | undefined {
  if (!Array.isArray(before) || !Array.isArray(after)) return undefined;
  const ms = epochMs(after) - epochMs(before);
  return ms > 0 ? ms : undefined;
}

function epochMs([seconds, microseconds]: readonly unknown[]): number {
  return asNumber(seconds, 'TIME') * 1000 + asNumber(microseconds, 'TIME') / 1000;
}

/** Merges the pages of several nodes, using the clock of the first. */
export function joined(pages: readonly Page[]): Page {
  return {
    cursor: '0',
    scanned: 0,
    hidden: pages.reduce((sum, { hidden }) => sum + hidden, 0),
    serverTimeMs:
      pages[0]?.serverTimeMs ??
      unknown('the server time is not available, because no key was read'),
    records: pages.flatMap(({ records }) => records),
  };
}

const headBytes = 16;

/** Unpacks the strings of a page. See scripts/read.ts for the format. */
function unpackStrings(heads: Buffer, bodies: Buffer, serverTimeMs: Known<number>): RedisRecord[] {
  // ASCII needs no UTF-8 decoding.
  const ascii = isAscii(bodies);
  const slice = (from: number, to: number): Text =>
    ascii
      ? stringToText(bodies.toString('latin1', from, to))
      : bytesToText(bodies.subarray(from, to));
  const records: RedisRecord[] = [];
  let at = 0;
  for (let head = 0; head + headBytes <= heads.length; head += headBytes) {
    const readOnServer = at + heads.readUInt32BE(head);
    const end = readOnServer + heads.readUInt32BE(head + 12);
    const pttl = heads.readDoubleBE(head + 4);
    records.push(
      stringRecord(slice(at, readOnServer), pttl, slice(readOnServer, end), serverTimeMs),
    );
    at = end;
  }
  if (at !== bodies.length) throw badReply('a page script');
  return records;
}

/** A PTTL of -2 means that the key has since been removed. */
function stringRecord(
  key: Text,
  pttl: number,
  value: Text,
  serverTimeMs: Known<number>,
): RedisRecord {
  const [system, type, siblings] = ['redis', 'string', noSiblings] as const;
  if (pttl === -2) return toRecord(key, 'none', pttl, 0, serverTimeMs);
  const ttlMs = pttl < 0 ? undefined : pttl;
  return { system, key, type, ttlMs, siblings, serverTimeMs, value };
}

/** Parses a TYPE reply. Unrecognized types, such as those of modules, are `other`. */
export function typeNamed(name: string): RedisType {
  return types.find((type) => type === name) ?? 'other';
}

/** Parses TIME's {seconds, microseconds}. Any other reply gives unknown. */
export function parseTime(reply: unknown): Known<number> {
  if (reply instanceof Error && isRejection(reply)) return whyUnanswered(reply, 'TIME');
  if (!Array.isArray(reply)) return unknown('TIME could not be read', 'grant +time');
  return known(Math.floor(epochMs(reply)));
}

const noSiblings: ReadonlyMap<Text, RedisSibling> = new Map();

/**
 * Builds a record without siblings. `content` has the format of scripts/read.ts. PTTL -1 means no
 * TTL, and -2 no key. Avoids object spreads where possible, because a listing can build a million
 * records.
 */
export function toRecord(
  key: Text,
  found: RedisType,
  pttl: number,
  content: unknown,
  serverTimeMs: Known<number>,
): RedisRecord {
  const type = pttl === -2 ? 'none' : found;
  const ttlMs = pttl < 0 ? undefined : pttl;
  const siblings = noSiblings;
  if (typeof content === 'number' || type === 'none') {
    const bare: RedisRecord = { system: 'redis', key, type, ttlMs, siblings, serverTimeMs };
    return typeof content === 'number' && content > 0 && type !== 'none'
      ? { ...bare, tooBig: content }
      : bare;
  }
  if (type === 'string') return stringRecord(key, pttl, asText(content, 'GETRANGE'), serverTimeMs);
  const list = asArray(content, type);
  if (type === 'hash') {
    return { system: 'redis', key, type, ttlMs, siblings, serverTimeMs, ...hashContent(list) };
  }
  const [total, ...rest] = list;
  const memberCount = asNumber(total, type);
  const members = type === 'zset' ? scored(rest) : plainMembers(rest);
  // Sort sets, so that repeated reads give the same result.
  if (type === 'set') members.sort((a, b) => (a.member < b.member ? -1 : 1));
  return { system: 'redis', key, type, ttlMs, siblings, serverTimeMs, memberCount, members };
}

function hashContent(list: readonly unknown[]): Pick<RedisSibling, 'fields' | 'tooBig'> {
  const [count] = list;
  return typeof count === 'number'
    ? { fields: parseFields(list.slice(1)), tooBig: count }
    : { fields: parseFields(list) };
}

function parseFields(flat: readonly unknown[]): ReadonlyMap<Text, Text> {
  const fields = new Map<Text, Text>();
  for (let at = 0; at + 1 < flat.length; at += 2) {
    fields.set(asText(flat[at], 'HGETALL'), asText(flat[at + 1], 'HGETALL'));
  }
  if (flat.length % 2 === 1) throw badReply('HGETALL');
  return fields;
}

function plainMembers(members: readonly unknown[]): { member: Text }[] {
  return members.map((member) => ({ member: asText(member, 'members') }));
}

function scored(flat: readonly unknown[]): { member: Text; score: number }[] {
  const list = [];
  for (let at = 0; at + 1 < flat.length; at += 2) {
    list.push({ member: asText(flat[at], 'ZRANGE'), score: asNumber(flat[at + 1], 'ZRANGE') });
  }
  return list;
}
