/** The end of a report whose beginning has scrolled off the screen. */
import { stripVTControlCharacters } from 'node:util';
import type { InvariantResult } from '../result/invariant-results.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import { displayWidth, hang } from '../../base/platform/terminal/width.ts';
import { invariantSentences } from './invariant-table.ts';
import { oneLine } from '../../base/reports/writers/terminal.ts';

/** Reports are laid out for a terminal of at least this size. */
export const screen = { rows: 24, columns: 80 } as const;

/** A terminal breaks a word that is wider than its screen. Colors take no room. */
export function rowsOf(lines: readonly string[], columns: number = screen.columns): number {
  return lines
    .flatMap((line) => stripVTControlCharacters(line).split('\n'))
    .reduce((sum, line) => sum + Math.max(1, Math.ceil(displayWidth(line) / columns)), 0);
}

/** @param columns undefined if the output is not a terminal */
export function scrolls(lines: readonly string[], columns: number | undefined): boolean {
  return columns !== undefined && rowsOf(lines, columns) > screen.rows;
}

/** Repeats the results of the team's own invariants, in one sentence each. */
export function invariantRecap(
  title: string,
  results: readonly InvariantResult[],
  paint: Paint,
  columns: number,
): readonly string[] {
  const lines = invariantSentences(results.filter(({ isDeclared }) => isDeclared)).flatMap(
    ({ text, tone }) => hang(oneLine(`  ${text}`), 4, columns).map((line) => paint[tone](line)),
  );
  return lines.length === 0 ? [] : [paint.heading(oneLine(title)), ...lines];
}
