/** Validates and decodes Redis replies. */
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';
import { badReply } from './errors.ts';

/** @throws {TargetError} `bad-reply` */
export function asBuffer(reply: unknown, what: string): Buffer {
  if (Buffer.isBuffer(reply)) return reply;
  if (typeof reply === 'number') return Buffer.from(String(reply));
  throw badReply(what);
}

/**
 * Parses an integer reply or a numeric string.
 * @throws {TargetError} `bad-reply`
 */
export function asNumber(reply: unknown, what: string): number {
  const number = typeof reply === 'number' ? reply : Number(asBuffer(reply, what).toString());
  if (Number.isNaN(number)) throw badReply(what);
  return number;
}

/** @throws {TargetError} `bad-reply` */
export function asArray(reply: unknown, what: string): readonly unknown[] {
  if (Array.isArray(reply)) return reply;
  throw badReply(what);
}

/** @throws {TargetError} `bad-reply` */
export function asText(reply: unknown, what: string): Text {
  return bytesToText(asBuffer(reply, what));
}

/** Lines `name:value` of INFO, or `name=value` pairs of CLIENT LIST. */
export function parsePairs(text: string, between: RegExp, sign: ':' | '='): Map<string, string> {
  const pairs = new Map<string, string>();
  for (const line of text.split(between)) {
    const at = line.indexOf(sign);
    if (at > 0) pairs.set(line.slice(0, at), line.slice(at + 1).trim());
  }
  return pairs;
}

/** A decoded reply: strings are `Text`, integers are bigint and nil is undefined. */
export type RedisValue = Text | bigint | undefined | readonly RedisValue[];

export function toValue(reply: unknown): RedisValue {
  if (reply === null || reply === undefined) return undefined;
  if (Buffer.isBuffer(reply)) return bytesToText(reply);
  if (typeof reply === 'number') return BigInt(reply);
  if (typeof reply === 'string') return stringToText(reply);
  if (Array.isArray(reply)) return reply.map(toValue);
  return stringToText(JSON.stringify(reply));
}

/** The elements of an array reply. Empty for any other reply. */
export function items(value: RedisValue): readonly RedisValue[] {
  return typeof value === 'object' ? value : [];
}

/** The string fields of a reply in which names and values alternate. */
export function fieldsOf(value: RedisValue): ReadonlyMap<string, Text> {
  const flat = items(value);
  const fields = new Map<string, Text>();
  for (let at = 0; at < flat.length; at += 2) {
    const field = flat[at + 1];
    if (typeof field === 'string') fields.set(String(flat[at]), field);
  }
  return fields;
}

/** A raw reply in which names and values alternate, with each value as a string. */
export function pairsOf(flat: readonly unknown[]): Map<string, string> {
  const pairs = new Map<string, string>();
  for (let at = 0; at + 1 < flat.length; at += 2) pairs.set(String(flat[at]), String(flat[at + 1]));
  return pairs;
}
