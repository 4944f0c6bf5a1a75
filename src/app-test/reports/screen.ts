/** Chooses the parts of a report that fit on one screen. */
import { amount } from '../../base/domain/amount.ts';
import { groupBy } from '../../base/domain/group-by.ts';

/** Lines that are shown together, or not at all. */
export interface ScreenPart<Block extends string> {
  /** The parts of a block have no empty line between them. */
  readonly block: Block;
  readonly lines: readonly string[];
  /** Set if it may be left out: the noun by which it is then counted. */
  readonly countsAs?: string | undefined;
}

/**
 * @param parts the most important first
 * @param fits whether the screen has room for these parts, and for the line about the others
 * @returns the indexes of the parts to show
 */
export function fittingParts(
  parts: readonly ScreenPart<string>[],
  fits: (shown: ReadonlySet<number>) => boolean,
): ReadonlySet<number> {
  const all = new Set(parts.keys());
  if (fits(all)) return all;
  const shown = new Set([...all].filter((at) => parts[at]?.countsAs === undefined));
  // Each block shows its first parts, so that a short one does not take the place of a more important one.
  const fullBlocks = new Set<string>();
  for (const [at, { block }] of parts.entries()) {
    if (shown.has(at) || fullBlocks.has(block)) continue;
    if (fits(new Set([...shown, at]))) shown.add(at);
    else fullBlocks.add(block);
  }
  return shown;
}

/** Such as `Not shown: 3 warnings, 1 gap. See --verbose.` */
export function omissionLines(omitted: readonly ScreenPart<string>[]): readonly string[] {
  const counts = [...groupBy(omitted, ({ countsAs }) => countsAs)].map(([noun, { length }]) =>
    amount(length, noun),
  );
  return counts.length === 0 ? [] : [`Not shown: ${counts.join(', ')}. See --verbose.`];
}
