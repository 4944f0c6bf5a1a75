/** Key ranges in etcd's notation. An `end` of one zero byte means unbounded. */
import { textToBytes, type Text } from '../../../base/domain/text.ts';

/** The range [from, end), or the single key `from` if `end` is undefined. */
export interface KeyRange {
  readonly from: Uint8Array;
  readonly end: Uint8Array | undefined;
}

/** etcd's notation for all keys. */
export const everyKey: KeyRange = { from: Uint8Array.of(0), end: Uint8Array.of(0) };

/** The exact key. */
export function keyRange(key: Text): KeyRange {
  return { from: textToBytes(key), end: undefined };
}

/** Every key that begins with `prefix`; the empty prefix is every key. */
export function prefixRange(prefix: Uint8Array): KeyRange {
  if (prefix.length === 0) return everyKey;
  const end = Uint8Array.from(prefix);
  for (let at = end.length - 1; at >= 0; at -= 1) {
    const byte = end[at] ?? 0;
    if (byte < 0xff) {
      end[at] = byte + 1;
      return { from: prefix, end: end.subarray(0, at + 1) };
    }
  }
  return { from: prefix, end: Uint8Array.of(0) };
}

/** Every key under `name/`, where the contenders of the lock `name` are. */
export function queueRange(name: Text): KeyRange {
  return prefixRange(textToBytes(`${name}/`));
}

/** The range as fields of an etcd request. */
export function rangeFields({ from, end }: KeyRange): { key: Buffer; range_end?: Buffer } {
  return { key: Buffer.from(from), ...(end === undefined ? {} : { range_end: Buffer.from(end) }) };
}

/** The first key after the range. Undefined if the range is unbounded. */
function endOf({ from, end }: KeyRange): Uint8Array | undefined {
  if (end === undefined) return Buffer.concat([from, Buffer.of(0)]);
  return end.length === 1 && end[0] === 0 ? undefined : end;
}

/** Whether every key of `wanted` lies in one of `ranges`, which may meet or overlap. */
export function covers(ranges: readonly KeyRange[], wanted: KeyRange): boolean {
  const goal = endOf(wanted);
  const sorted = [...ranges].sort((a, b) => Buffer.compare(a.from, b.from));
  let reached = wanted.from;
  for (const range of sorted) {
    if (Buffer.compare(range.from, reached) > 0) break;
    const end = endOf(range);
    if (end === undefined) return true;
    if (Buffer.compare(end, reached) > 0) reached = end;
  }
  return goal !== undefined && Buffer.compare(reached, goal) >= 0;
}

/** The parts of `wanted` that lie in `ranges`, in key order and without overlaps. */
export function within(ranges: readonly KeyRange[], wanted: KeyRange): readonly KeyRange[] {
  const parts: KeyRange[] = [];
  let reached = wanted.from;
  for (const range of [...ranges].sort((a, b) => Buffer.compare(a.from, b.from))) {
    const from = Buffer.compare(range.from, reached) > 0 ? range.from : reached;
    const ends = [endOf(range), endOf(wanted)].filter((one) => one !== undefined);
    const [end] = ends.sort((a, b) => Buffer.compare(a, b));
    if (end === undefined) return [...parts, { from, end: everyKey.end }];
    if (Buffer.compare(from, end) >= 0) continue;
    parts.push({ from, end: range.end === undefined ? undefined : end });
    reached = end;
  }
  return parts;
}
