/**
 * Measures text in terminal cells, and fits it to a width. string-width takes 40 ms to load, and is
 * 80 times slower for a cell such as `–`. wrap-ansi has no hanging indent, and breaks commands.
 */
import { stripVTControlCharacters } from 'node:util';

/** One cell per character: ASCII, Latin letters, and the punctuation used in messages. */
const plain = /^[\x20-\x7e\u00a1-\u00ac\u00ae-\u02ff\u2010-\u2027\u2190-\u2193\u2264\u2265]*$/;
const wide =
  /[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\u1100-\u115f\u3000-\u303f\u3130-\u33ff\uac00-\ud7a3\uff01-\uff60\uffe0-\uffe6]/u;
/** An emoji takes two cells, regardless of its number of code points. */
const picture = /[\p{Emoji_Presentation}\p{Regional_Indicator}]/u;
/** Zero width: combining marks, format characters and Hangul vowels. */
const zero = /[\p{Mn}\p{Me}\p{Cf}\u1160-\u11ff]/u;
const half = /[\uff61-\uffdc]/u;
const rightToLeft =
  /[\p{Script=Hebrew}\p{Script=Arabic}\p{Script=Syriac}\p{Script=Thaana}\p{Script=Nko}]/u;
let segmenter: Intl.Segmenter | undefined;

/** Creates the segmenter lazily, because that takes several milliseconds. */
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
 * Returns a zero-width left-to-right mark if the text has right-to-left letters. Without it, a
 * terminal may reorder the next column's digits into this text.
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

/** Truncates the middle of long text, because names often differ only at their ends. */
export function fitMiddle(text: string, cells: number): string {
  if (displayWidth(text) <= cells) return text;
  const all = [...graphemesOf(text)].map(({ segment }) => segment);
  const head = taken(all, Math.ceil((cells - 1) / 2));
  const tail = taken([...all].reverse(), cells - 1 - displayWidth(head.join('')));
  return `${head.join('')}…${tail.reverse().join('')}`;
}

/** Returns the longest prefix that fits. */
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
 * Wraps a line at spaces, with a hanging indent of `indent` cells. An overlong word gets its own
 * row, and color codes have no width. Does not wrap if `columns` is undefined.
 */
export function hang(
  line: string,
  indent: number,
  columns: number | undefined,
  toWords: (line: string) => readonly string[] = (text) => text.split(' '),
): readonly string[] {
  if (columns === undefined || paintedWidth(line) <= columns) return [line];
  // Reduce the indent if it leaves too little room for the text.
  const start = ' '.repeat(columns - indent < minHanging ? Math.min(indent, 4) : indent);
  const rows: string[] = [];
  let row: string | undefined;
  for (const word of toWords(line)) {
    const longer: string = row === undefined ? word : `${row} ${word}`;
    if (row === undefined || row.trim() === '' || paintedWidth(longer) <= columns) row = longer;
    else if (word !== '') {
      rows.push(row.trimEnd());
      const pieces = piecesOf(word, columns).map((one) => indented(one, start, columns));
      row = pieces.pop();
      rows.push(...pieces);
    }
  }
  return row === undefined ? rows : [...rows, row];
}

const minHanging = 24;

/** A link to the manual that is wider than the screen is split before its anchor, so that its path stays whole. */
function piecesOf(word: string, columns: number): readonly string[] {
  return paintedWidth(word) > columns ? word.split(/(?<=\.md)(?=#)/) : [word];
}

/** A long word gives up its indent, because the terminal would otherwise break it. */
function indented(word: string, start: string, columns: number): string {
  const room = columns - paintedWidth(word);
  return (room < 0 ? start : start.slice(0, room)) + word;
}

/** Like `hang`, for a shell command: it breaks only between arguments, and continues with a backslash. */
export function hangCommand(line: string, indent: number, columns: number | undefined): string {
  const toWords = (text: string): readonly string[] =>
    text.match(/^ *\S+|(?:'[^']*'|\\.|[^ '])+/g) ?? [text];
  if (columns === undefined || paintedWidth(line) <= columns) return line;
  return hang(line, indent, columns - 2, toWords).join(' \\\n');
}

/** Like `hang`, but breaks between fields where possible. */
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
