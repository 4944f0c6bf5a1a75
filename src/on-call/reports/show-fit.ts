/** Shortens the blocks of `show` until they fit a screen. */
import { stripVTControlCharacters } from 'node:util';
import { displayWidth, fitCells, hang } from '../../base/platform/terminal/width.ts';

export type ShowSection = readonly [label: string, lines: readonly string[]];

/** The least useful first. A block that is not named here is never left out. */
const optional: readonly string[] = ['history', 'recording', 'fence', 'server', 'renewed'];
/** These have one fact on each line, which a cut would lose. */
const uncut: readonly string[] = ['links', 'sample', 'omitted', 'servers', 'expect'];

export interface Room {
  readonly lines: number;
  /** Of the text beside the labels. */
  readonly width: number;
}

/** @param omitted what has already been left out */
export function fitSections(
  all: readonly ShowSection[],
  omitted: readonly string[],
  room: Room,
): readonly ShowSection[] {
  let sections = all.filter(([, lines]) => lines.length > 0);
  const names = [...omitted];
  const shown = (): readonly ShowSection[] => [
    ...sections,
    ['omitted', names.length === 0 ? [] : [`${names.join(', ')}; use --verbose`]],
  ];
  const fits = (): boolean =>
    heightOf(
      shown().flatMap(([, lines]) => lines),
      room.width,
    ) <= room.lines;
  const shorten = (label: string, max: number): void => {
    const lines = sections.find(([one]) => one === label)?.[1] ?? [];
    const cutsQueue = label === 'waiters' && lines.length > 2 && heightOf(lines, room.width) > max;
    if (cutsQueue && !names.includes(label)) names.push(label);
    // The second line is the header of a table, which is useless without a row.
    const kept = firstRows(lines, cutsQueue && max === 2 ? 1 : max, room.width);
    sections = sections.map((one) => (one[0] === label ? [label, kept] : one));
  };
  for (const label of optional) {
    if (fits() || !sections.some(([one]) => one === label)) continue;
    sections = sections.filter(([one]) => one !== label);
    names.push(label);
  }
  // The last blocks are the least decisive.
  const labels = sections.map(([label]) => label).filter((label) => !uncut.includes(label));
  for (const max of [5, 4, 3, 2, 1]) {
    for (const label of labels.toReversed()) if (!fits()) shorten(label, max);
  }
  return shown();
}

/** The number of rows on a terminal, which breaks a word that is longer than a row. */
export function heightOf(lines: readonly string[], width: number): number {
  return rowsOf(lines, width).reduce(
    (sum, row) => sum + Math.max(1, Math.ceil(displayWidth(row) / width)),
    0,
  );
}

/** Without colors, which a cut would leave switched on. */
function rowsOf(lines: readonly string[], width: number): readonly string[] {
  return lines.flatMap((line) => hang(stripVTControlCharacters(line), 0, width));
}

/** Ends with `…` if something is cut. */
function firstRows(lines: readonly string[], max: number, width: number): readonly string[] {
  if (heightOf(lines, width) <= max) return lines;
  const rows = rowsOf(lines, width).slice(0, max);
  return rows.map((row, at) => fitCells(at === rows.length - 1 ? `${row} …` : row, width));
}
