/** The parts of `show` that print what a record holds. */
import { amount, countWord } from '../../base/domain/amount.ts';
import type { LockDetail, RecordContent } from '../../locks/model/lock.ts';

const maxEntries = 10;
const maxEntryChars = 200;

/** Replaces the lines after the first `max` with their number. */
export function firstLines(lines: readonly string[], max: number): readonly string[] {
  if (lines.length <= max + 1) return lines;
  return [...lines.slice(0, max), `${amount(lines.length - max, 'more line')} (--verbose)`];
}

/** Puts as many columns on a line as fit in `width`, and at least one. */
export function rowLines({ row = {} }: LockDetail, width: number): readonly string[] {
  const lines: string[] = [];
  for (const [name, value] of Object.entries(row)) {
    const pair = `${name} = ${value ?? 'NULL'}`;
    const joined = [...lines.slice(-1), pair].join('   ');
    if (joined.length <= width) lines.splice(-1, 1, joined);
    else lines.push(pair);
  }
  return lines;
}

export function contentLines(
  { entries, total }: RecordContent,
  verbose: boolean,
): readonly string[] {
  const cut = (entry: string): string =>
    entry.length > maxEntryChars ? `${entry.slice(0, maxEntryChars)}…` : entry;
  if (entries.length === 0) return ['not read, because of its size or type'];
  return [
    ...(verbose ? entries : firstLines(entries, maxEntries).map(cut)),
    ...(total > entries.length
      ? [`${countWord(entries.length)} of ${countWord(total)} were read`]
      : []),
  ];
}
