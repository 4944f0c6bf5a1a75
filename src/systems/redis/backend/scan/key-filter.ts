/**
 * Matches keys against several globs in one scan. SCAN takes a single MATCH, so it gets a glob that
 * covers them all, and the keys that it returns are then tested against each. Like Redis, this
 * module matches bytes: its strings have one character per byte.
 */
import type { Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';

export interface KeyFilter {
  readonly match: Buffer;
  /** One Lua pattern for each part between stars. The first part of a glob starts with `^`. */
  readonly luaParts: readonly Buffer[];
  accepts(key: Buffer): boolean;
}

/** The bytes that are allowed at each position of a part. */
type Part = (readonly number[])[];

const allBytes = Array.from({ length: 256 }, (_, byte) => byte);

export function keyFilter(patterns: readonly Text[]): KeyFilter {
  const globs = patterns.map((text) => textToBuffer(text).toString('latin1'));
  const parsed = globs.map(parseGlob);
  const expressions = parsed.map((parts) =>
    anchored(parts, regExpClass).map((source) => new RegExp(source, 'g')),
  );
  return {
    match: Buffer.from(coveringGlob(globs), 'latin1'),
    luaParts: parsed
      .flatMap((parts) => anchored(parts, luaClass))
      .map((source) => Buffer.from(source, 'latin1')),
    accepts: (key) => expressions.some((parts) => hasInOrder(key.toString('latin1'), parts)),
  };
}

/** Conventions put a prefix or a suffix around the user's pattern, which is the first glob. */
function coveringGlob(globs: readonly string[]): string {
  const heads = globs.map((glob) => glob.replace(/[[\\].*/s, ''));
  const [common = ''] = heads;
  return heads.every((head) => head.includes(common)) ? `*${common}*`.replace(/\*+/g, '*') : '*';
}

/** Follows Redis in accepting a class without its `]` and a trailing backslash. */
function parseGlob(glob: string): Part[] {
  const parts: Part[] = [[]];
  const tokens = /\[(\^?)((?:\\.|[^\]]-.|[^\]])*)\]?|\\?./gs;
  for (const [token, negated, members] of glob.matchAll(tokens)) {
    if (token === '*') parts.push([]);
    else if (members !== undefined) parts.at(-1)?.push(classBytes(members, negated === '^'));
    else parts.at(-1)?.push(token === '?' ? allBytes : [token.charCodeAt(token.length - 1)]);
  }
  return parts;
}

function classBytes(members: string, negated: boolean): number[] {
  const ranges = [...members.matchAll(/\\.|.-.|./gs)].map(([member]) => {
    const last = member.charCodeAt(member.length - 1);
    const first = member.length === 3 ? member.charCodeAt(0) : last;
    return { low: Math.min(first, last), high: Math.max(first, last) };
  });
  return allBytes.filter(
    (byte) => ranges.some(({ low, high }) => byte >= low && byte <= high) !== negated,
  );
}

function anchored(parts: readonly Part[], format: (bytes: readonly number[]) => string): string[] {
  return parts.flatMap((part, at) => {
    if (at > 0 && part.length === 0) return [];
    return `${at === 0 ? '^' : ''}${part.map(format).join('')}${at === parts.length - 1 ? '$' : ''}`;
  });
}

function regExpClass(bytes: readonly number[]): string {
  return `[${bytes.map((byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('')}]`;
}

function luaClass(bytes: readonly number[]): string {
  if (bytes.length === allBytes.length) return '.';
  if (bytes.length === 0) return '[^%z%Z]';
  const escaped = String.fromCharCode(...bytes)
    .replace(/[$%()*+.?[\]^-]/g, '%$&')
    .replace('\0', '%z');
  return bytes.length === 1 ? escaped : `[${escaped}]`;
}

/** The earliest match of each part is always the best, so nothing backtracks. */
function hasInOrder(key: string, parts: readonly RegExp[]): boolean {
  let at = 0;
  return parts.every((part) => {
    part.lastIndex = at;
    const found = part.test(key);
    at = part.lastIndex;
    return found;
  });
}
