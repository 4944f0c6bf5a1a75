/**
 * Reads a history, or some of its lines, into an event table. Does without the schema, which threads that
 * read ordinary events need not load: who calls it brings what reads the other lines.
 */
import { Buffer } from 'node:buffer';
import { TextDecoder } from 'node:util';
import { InputFileError } from '../../domain/errors.ts';
import type { HistoryHeader } from '../../domain/run/event.ts';
import { fields } from '../model/event-fields.ts';
import { EventTable } from '../model/event-table.ts';
import { failAt, type Line, type LineParser } from './history-line.ts';
import type { LineShapes } from './line-shapes.ts';
import { LineReader } from './read-lines.ts';

/** A history, or a part of one, in the order of the lines. */
export interface HistoryPart {
  readonly header: HistoryHeader;
  readonly table: EventTable;
  /** Its events have a `seq`; so have all, or none. */
  readonly numbered: boolean;
}

/** Reads many lines at once that look like others before, into the same table. */
export interface PlainReader {
  /** Returns where the first line begins that it leaves, `from` at the least. */
  readonly read: (shapes: LineShapes, bytes: Buffer, from: number, to: number) => number;
}

const newline = 10;
const longestLineMib = 16;

/** Parses a history piece by piece, so that its text is never in memory as a whole. */
export class PartParser {
  readonly #file: string;
  #lineParser: LineParser | undefined;
  readonly #table: EventTable;
  readonly #reader: LineReader;
  readonly #plain: PlainReader | undefined;
  #header: HistoryHeader | undefined;
  #lines = 0;
  /** Begin of a line whose end has not come yet. */
  #rest: Buffer[] = [];
  #restBytes = 0;
  #unnumbered: Line | undefined;
  #numbered = false;
  /** Lines for `readWaiting`, each with the row that was left for it. */
  #waiting: { readonly row: number; readonly line: Line }[] = [];

  /**
   * @param file its name for messages
   * @param lineParser reads what is no ordinary event; without one such lines wait for `readWaiting`
   * @param header that of the history, for a part of it that begins after the header
   * @param table where the events go
   * @param plain reads ahead, where it can
   */
  constructor(
    file: string,
    lineParser: LineParser | undefined,
    header?: HistoryHeader,
    table = new EventTable(),
    plain?: PlainReader,
  ) {
    this.#file = file;
    this.#lineParser = lineParser;
    this.#header = header;
    this.#table = table;
    this.#reader = new LineReader(table);
    this.#plain = plain;
  }

  /**
   * Takes the next bytes of the text; they may end within a line, or within a character.
   * @throws {InputFileError} as `parseHistory` of parse-history.ts
   */
  add(piece: Buffer): void {
    const last = piece.lastIndexOf(newline);
    let from = 0;
    if (last >= 0 && this.#rest.length > 0) {
      from = piece.indexOf(newline) + 1;
      const begun = Buffer.concat([...this.#rest, piece.subarray(0, from)]);
      this.#checkLength(begun.length - 1);
      this.#rest = [];
      this.#restBytes = 0;
      this.#line(begun, 0);
    }
    while (from <= last) {
      const next = this.#readAhead(piece, from, last + 1);
      from = next === from ? this.#line(piece, from) : next;
    }
    // A copy: the piece is its owner's again, who may fill it with the next.
    if (from < piece.length) this.#keep(Buffer.from(piece.subarray(from)));
  }

  #keep(begun: Buffer): void {
    this.#rest.push(begun);
    this.#restBytes += begun.length;
    this.#checkLength(this.#restBytes);
  }

  #checkLength(bytes: number): void {
    if (bytes <= longestLineMib * 2 ** 20) return;
    throw new InputFileError(
      `this line is longer than ${longestLineMib} MiB`,
      { file: this.#file, line: this.#lines + 1, column: 1 },
      { code: 'bad-history-line', hint: 'one JSON object a line; see --schema' },
    );
  }

  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** Whether the text so far ends within a line. */
  get isWithinLine(): boolean {
    return this.#restBytes > 0;
  }

  /** Reads the lines that wait, and from now on all others as they come. @throws {InputFileError} */
  readWaiting(lineParser: LineParser): void {
    this.#lineParser = lineParser;
    for (const { row, line } of this.#waiting) {
      this.#table.addAt(row, lineParser.event(line));
      this.#noteNumber(row);
    }
    this.#waiting = [];
  }

  /** Ends the text; the rows are not in order yet. Call it once. @throws {InputFileError} */
  endPart(): HistoryPart {
    this.#slowly(Buffer.concat(this.#rest), true);
    if (this.#header === undefined) {
      throw new InputFileError(
        'the history is empty',
        { file: this.#file, line: 1, column: 1 },
        { code: 'empty-history', hint: 'a history begins with a header line; see --schema' },
      );
    }
    if (this.#unnumbered !== undefined && this.#numbered) {
      const message = 'this event has no seq, but others have';
      failAt(this.#unnumbered, 'seq', 'bad-history-line', message, {
        hint: 'give every event a seq, or none',
      });
    }
    const numbered = this.#unnumbered === undefined;
    return { header: this.#header, table: this.#table, numbered };
  }

  #readAhead(piece: Buffer, from: number, to: number): number {
    if (this.#plain === undefined || this.#header === undefined) return from;
    const row = this.#table.length;
    const next = this.#plain.read(this.#reader.shapes, piece, from, to);
    // Whether they have a `seq` is known: so had the lines before that they look like.
    this.#lines += this.#table.length - row;
    return next;
  }

  /** Takes the line that begins there; returns where the next one does. */
  #line(bytes: Buffer, from: number): number {
    const row = this.#table.length;
    const next = this.#header === undefined ? -1 : this.#reader.read(bytes, from);
    if (next >= 0) {
      this.#lines += 1;
      this.#noteNumber(row);
      return next;
    }
    const end = bytes.indexOf(newline, from);
    this.#slowly(bytes.subarray(from, end), false);
    return end + 1;
  }

  /** What is not an ordinary event: the header, faults and notices, and everything that is wrong. */
  #slowly(bytes: Buffer, unfinished: boolean): void {
    this.#lines += 1;
    const line = { text: '', file: this.#file, number: this.#lines, unfinished };
    const text = decode(bytes, line).replace(/\r$/, '');
    if (text.trim() === '') return;
    if (this.#lineParser === undefined) {
      this.#waiting.push({ row: this.#table.leaveRow(), line: { ...line, text } });
      return;
    }
    if (this.#header === undefined) {
      this.#header = this.#lineParser.header({ ...line, text: text.replace(/^\uFEFF/, '') });
      return;
    }
    const row = this.#table.length;
    this.#table.add(this.#lineParser.event({ ...line, text }));
    this.#noteNumber(row);
  }

  /** Whether the row of the last line has a `seq`. */
  #noteNumber(row: number): void {
    if (this.#table.has(fields.seq, row)) this.#numbered = true;
    // The text is not looked at: what it lacks has no place in it.
    else
      this.#unnumbered ??= { text: '', file: this.#file, number: this.#lines, unfinished: false };
  }
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function decode(bytes: Buffer, line: Line): string {
  try {
    return utf8.decode(bytes);
  } catch (error) {
    const position = { file: line.file, line: line.number, column: 1 };
    const isUtf16 = line.number === 1 && [0xfe, 0xff].includes(bytes[0] ?? 0);
    throw new InputFileError(`this ${isUtf16 ? 'file' : 'line'} is not UTF-8`, position, {
      code: 'bad-history-line',
      hint: isUtf16
        ? 'it looks like UTF-16, which PowerShell writes with >: save it as UTF-8'
        : 'JSON Lines are UTF-8; escape other bytes before writing them into names',
      cause: error,
    });
  }
}
