/**
 * ZooKeeper's sequence suffix is the parent's signed 32-bit counter, padded to ten characters.
 * After 2147483647 it becomes negative and counts back up to zero.
 */

const span = 2 ** 32;

/**
 * The regex source for `%010d`, whose width includes the sign. An 11-character number is never
 * zero-padded, so the hyphen in `n-0000000001` is not a sign.
 */
const paddedNumber = String.raw`\d{10}|-\d{9}|-[12]\d{9}`;
const wholly = new RegExp(`^(?:${paddedNumber})$`);

/** The regex source for a contender's suffix, captured as `sequence`. */
export const sequenceSuffix = `(?<sequence>${paddedNumber})$`;

/**
 * Parses a `%010d` suffix as unsigned, so that it keeps increasing after 2147483647. Returns
 * undefined if it is invalid.
 */
export function parseSequence(digits: string): number | undefined {
  if (!wholly.test(digits)) return undefined;
  const signed = Number(digits);
  if (signed > 2 ** 31 - 1 || signed < -(2 ** 31)) return undefined;
  return signed >>> 0;
}

/** The counter passed 2147483647: libraries that sort the suffix as text or signed now disagree. */
export function hasWrapped(sequence: number): boolean {
  return sequence > 2 ** 31 - 1;
}

/**
 * Returns a stably sorted copy in creation order. Items created after the counter wrapped around
 * come last.
 */
export function inSequenceOrder<T extends { readonly sequence: number }>(
  items: readonly T[],
): readonly T[] {
  let [min, max] = [Infinity, -Infinity];
  for (const { sequence } of items) {
    min = Math.min(min, sequence);
    max = Math.max(max, sequence);
  }
  const overEnd = max - min > span / 2;
  const rank = ({ sequence }: T): number =>
    overEnd && sequence < span / 2 ? sequence + span : sequence;
  return [...items].sort((a, b) => rank(a) - rank(b));
}
