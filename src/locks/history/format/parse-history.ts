/**
 * Parses a history from JSON Lines. Incomplete or malformed input is an error with a position, so
 * that a truncated history is never mistaken for a complete one.
 */
import { Buffer } from 'node:buffer';
import { isDeepStrictEqual, TextDecoder } from 'node:util';
import { getHeapStatistics } from 'node:v8';
import { amount } from '../../../base/domain/amount.ts';
import { InputFileError } from '../../../base/domain/errors.ts';
import type { HistoryHeader } from '../../model/history-event.ts';
import type { TimedEvent } from '../model/timed-events.ts';
import type { RawEvent } from './history-schema.ts';
import { failAt, type HistoryLine } from './history-line.ts';
import { orderSharedLog, type OrderedEvents } from './shared-log.ts';
import { LineParser } from './parse-line.ts';
import { readPlainEvent } from './read-lines.ts';

export interface ParsedHistory extends OrderedEvents {
  readonly header: HistoryHeader;
  /** Describes the defaults applied to a history from another program. */
  readonly notes: readonly string[];
  /** The subset of `notes` about ignored or converted input. */
  readonly inputNotes?: readonly string[];
}

/**
 * Parses a whole file.
 * @param file its name for messages
 * @throws {InputFileError} with file, line and column: `empty-history`, `history-cut-off`,
 *   `bad-history-line`, `unknown-field`, `unknown-kind`, `no-header`, `history-too-long`
 */
export function parseHistory(content: string, file: string): ParsedHistory {
  const parser = new HistoryParser(file);
  parser.add(Buffer.from(content));
  return parser.finish();
}

const newline = 10;
const longestLineMib = 16;

/** One for each KiB of Node's heap, which leaves room for the index and for merging. */
export const maxEvents = Math.floor(getHeapStatistics().heap_size_limit / 1024);

/** Parses a history in chunks, so that the whole text is never in memory. */
export class HistoryParser {
  readonly #file: string;
  readonly #events: RawEvent[] = [];
  readonly #earlierEvents: number;
  readonly #parser = new LineParser();
  /** The positions that follow a repeated header. */
  readonly #partStarts = new Set<number>();
  #header: HistoryHeader | undefined;
  #lines = 0;
  /** The start of an incomplete line. */
  #rest: Buffer[] = [];
  #restBytes = 0;
  #unnumbered: HistoryLine | undefined;
  #numbered = false;

  /**
   * @param file the name to use in messages
   * @param earlierEvents how many events of other files are in memory
   */
  constructor(file: string, earlierEvents = 0) {
    this.#file = file;
    this.#earlierEvents = earlierEvents;
  }

  /**
   * Adds the next chunk, which may end within a line or a character.
   * @throws {InputFileError} see `parseHistory`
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
    while (from <= last) from = this.#line(piece, from);
    // Copy the bytes, because the caller may reuse its buffer.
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
      { code: 'bad-history-line', hint: 'use one JSON object per line; see --schema' },
    );
  }

  /** Ends the input and sorts the events. Call it once. @throws {InputFileError} */
  finish(): ParsedHistory {
    this.#parseOtherLine(Buffer.concat(this.#rest), true);
    if (this.#header === undefined) {
      this.#parser.rejectIgnored();
      throw new InputFileError(
        'the history is empty',
        { file: this.#file, line: 1, column: 1 },
        { code: 'empty-history', hint: 'a history must begin with a header line; see --schema' },
      );
    }
    if (this.#unnumbered !== undefined && this.#numbered) {
      const message = 'this event has no "seq" (sequence number), but other events do';
      failAt(this.#unnumbered, 'seq', 'bad-history-line', message, {
        hint: 'add seq to every event, or remove it from all',
      });
    }
    const inputNotes = this.#parser.finish(this.#events.length);
    const ordered = orderSharedLog(this.#events, this.#unnumbered === undefined, this.#partStarts);
    const notes =
      this.#unnumbered === undefined ? inputNotes : [...inputNotes, numberedNote(ordered.events)];
    return { header: this.#header, ...ordered, notes, inputNotes };
  }

  /** Parses the line at `from` and returns the start of the next one. */
  #line(bytes: Buffer, from: number): number {
    const end = bytes.indexOf(newline, from);
    const text = bytes.toString('utf8', from, end);
    const line = { text, file: this.#file, number: this.#lines + 1, unfinished: false };
    // Invalid UTF-8 decodes to the replacement character.
    const mayBePlain = this.#header !== undefined && !text.includes('\uFFFD');
    const event = mayBePlain ? readPlainEvent(line) : undefined;
    if (event === undefined) this.#parseOtherLine(bytes.subarray(from, end), false);
    else {
      this.#lines += 1;
      this.#addEvent(event, line);
    }
    return end + 1;
  }

  /** The slow path: headers, faults, notices, lines with a logger's fields, and invalid lines. */
  #parseOtherLine(bytes: Buffer, unfinished: boolean): void {
    this.#lines += 1;
    const line = { text: '', file: this.#file, number: this.#lines, unfinished };
    const text = decode(bytes, line).replace(/^\uFEFF|\r$/g, '');
    if (text.trim() === '') return;
    line.text = text;
    const parsed = this.#parser.parse(line, this.#header === undefined);
    if (parsed?.kind === 'header') this.#addHeader(parsed, line);
    else if (parsed !== undefined) this.#addEvent(parsed, line);
  }

  #addHeader(header: HistoryHeader, line: HistoryLine): void {
    if (this.#header === undefined) this.#header = header;
    else if (isDeepStrictEqual(header, this.#header)) this.#partStarts.add(this.#events.length);
    else {
      failAt(
        line,
        'kind',
        'unknown-kind',
        'the history has a second header line that differs from the first',
        {
          hint: 'split the file at this line and pass both files; add --merge if they belong to one run',
        },
      );
    }
  }

  #addEvent(event: RawEvent, line: HistoryLine): void {
    if (event.seq === undefined) this.#unnumbered ??= line;
    else this.#numbered = true;
    if (this.#earlierEvents + this.#events.push(event) <= maxEvents) return;
    const message = `there are more than ${amount(maxEvents, 'event')}, the limit for this size of Node's heap`;
    failAt(line, 'seq', 'history-too-long', message, {
      hint: 'split the history by lock, or allow 1 GiB for each million events, as in NODE_OPTIONS=--max-old-space-size=8192',
    });
  }
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function decode(bytes: Buffer, line: HistoryLine): string {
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

function numberedNote(events: readonly TimedEvent[]): string {
  const clocks = new Set(events.map(({ clock }) => clock ?? "the header's clock"));
  return `the events have no "seq" field, so they were ordered by their time on ${[...clocks].join(', ')}`;
}
