/**
 * Measures text in terminal cells, and fits it to a width. string-width is not used: version 4 counts
 * most combining marks as a cell, and version 7 is slow to load and cannot be required lazily on Node 20.
 */
import { stripVTControlCharacters } from 'node:util';

/** One cell a character: ASCII, Latin letters, and the dashes and dots that our own words use. */
const plain = /^[\x20-\x7e\u00a1-\u00ac\u00ae-\u02ff\u2010-\u2027\u2265]*$/;
const wide =
  /[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\u1100-\u115f\u3000-\u303f\u3130-\u33ff\uac00-\ud7a3\uff01-\uff60\uffe0-\uffe6]/u;
/** Drawn as one picture of two cells, however many code points it has. */
const picture = /[\p{Emoji_Presentation}\p{Regional_Indicator}]/u;
/** Marks drawn over the letter before, vowels of a Hangul syllable. */
const zero = /[\p{Mn}\p{Me}\p{Cf}\u1160-\u11ff]/u;
const half = /[\uff61-\uffdc]/u;
const rightToLeft =
  /[\p{Script=Hebrew}\p{Script=Arabic}\p{Script=Syriac}\p{Script=Thaana}\p{Script=Nko}]/u;
let segmenter: Intl.Segmenter | undefined;

/** Made at the first text that needs it: that alone takes some milliseconds. */
function graphemesOf(text: string): Intl.Segments {
  segmenter ??= new Intl.Segmenter('en', { granularity: 'grapheme' });
  return segmenter.segment(text);
}

/** Terminal cells of printable text. */
export function displayWidth(text: string): number {
  if (plain.test(text)) return text.length;
  let cells = 0;
  for (const { segment } of graphemesOf(text)) cells += cellsOf(segment);
  return cells;
}

function cellsOf(grapheme: string): number {
  if (picture.test(grapheme)) return 2;
  let cells = 0;
  for (const char of grapheme) cells += cellsOfChar(char);
  return cells;
}

function cellsOfChar(char: string): number {
  if (zero.test(char)) return 0;
  return wide.test(char) && !half.test(char) ? 2 : 1;
}

/**
 * What ends a run of right-to-left letters, or nothing. A terminal that reorders such runs would draw
 * the digits of the next column inside of it; the mark takes no cell.
 */
export function directionEnd(text: string): string {
  return !plain.test(text) && rightToLeft.test(text) ? '\u200e' : '';
}

/** Pads with spaces on the right; longer text is left as it is. */
export function padCells(text: string, cells: number): string {
  return text + ' '.repeat(Math.max(0, cells - displayWidth(text)));
}

/** Cuts text that is too long and ends it with `…`. */
export function fitCells(text: string, cells: number): string {
  if (displayWidth(text) <= cells) return text;
  let kept = '';
  let used = 1;
  for (const { segment } of graphemesOf(text)) {
    used += cellsOf(segment);
    if (used > cells) break;
    kept += segment;
  }
  return `${kept}…`;
}

/** Takes out the middle of text that is too long: names often differ at their ends only. */
export function fitMiddle(text: string, cells: number): string {
  if (displayWidth(text) <= cells) return text;
  const all = [...graphemesOf(text)].map(({ segment }) => segment);
  const head = taken(all, Math.ceil((cells - 1) / 2));
  const tail = taken([...all].reverse(), cells - 1 - displayWidth(head.join('')));
  return `${head.join('')}…${tail.reverse().join('')}`;
}

/** As many of the first graphemes as fit. */
function taken(parts: readonly string[], cells: number): string[] {
  const kept: string[] = [];
  let left = cells;
  for (const part of parts) {
    left -= cellsOf(part);
    if (left < 0) break;
    kept.push(part);
  }
  return kept;
}

/**
 * Breaks a line at spaces so that it fits a terminal; what follows its first row stands `indent` cells in.
 * A longer word has a row of its own, colours take no cell, and without `columns` nothing is broken.
 */
export function hang(line: string, indent: number, columns: number | undefined): readonly string[] {
  if (columns === undefined || paintedWidth(line) <= columns) return [line];
  // A column too narrow to read is no help.
  const start = ' '.repeat(columns - indent < minHanging ? Math.min(indent, 4) : indent);
  const rows: string[] = [];
  let row: string | undefined;
  for (const word of line.split(' ')) {
    const longer: string = row === undefined ? word : `${row} ${word}`;
    if (row === undefined || row.trim() === '' || paintedWidth(longer) <= columns) row = longer;
    else if (word !== '') {
      rows.push(row.trimEnd());
      row = start + word;
    }
  }
  return row === undefined ? rows : [...rows, row];
}

const minHanging = 24;

/** As `hang`, for facts side by side: a row ends between two of them where it can. */
export function hangFields(
  fields: readonly string[],
  indent: number,
  columns: number | undefined,
): readonly string[] {
  const rows: string[] = [];
  for (const field of fields) {
    const longer = [...rows.slice(-1), field].join('   ');
    if (rows.length === 0) rows.push(field);
    else if (columns === undefined || paintedWidth(longer) <= columns) rows.splice(-1, 1, longer);
    else rows.push(' '.repeat(indent) + field);
  }
  return rows.flatMap((row) => hang(row, indent, columns));
}

function paintedWidth(text: string): number {
  return displayWidth(stripVTControlCharacters(text));
}
