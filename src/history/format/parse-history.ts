/**
 * Reads a history from JSON Lines. Anything that is not a complete, well-formed history is an error
 * with its place: a history that was cut off must never pass for one that ended.
 */
import { Buffer } from 'node:buffer';
import type { HistoryHeader } from '../../domain/run/event.ts';
import { fields } from '../model/event-fields.ts';
import type { EventTable } from '../model/event-table.ts';
import { bySchema } from './parse-line.ts';
import { PartParser, type HistoryPart } from './part-parser.ts';
import { putInOrder } from '../model/row-order.ts';

export interface ParsedHistory {
  readonly header: HistoryHeader;
  /** In the order of `seq`. */
  readonly table: EventTable;
  /** What was filled in for a history of another program, for people. */
  readonly notes: readonly string[];
}

/** Puts what was read in order. */
export function finishHistory({ header, table, numbered }: HistoryPart): ParsedHistory {
  putInOrder(table);
  return { header, table, notes: numbered ? [] : [numberedNote(table)] };
}

/**
 * Parses a whole file.
 * @param file its name for messages
 * @throws {InputFileError} with file, line and column: `empty-history`, `history-cut-off`,
 *   `bad-history-line`, `unknown-field`, `unknown-kind`, `no-header`
 */
export function parseHistory(content: string, file: string): ParsedHistory {
  const parser = new HistoryParser(file);
  parser.add(Buffer.from(content));
  return parser.finish();
}

/** Parses a history piece by piece, every line of it. */
export class HistoryParser extends PartParser {
  /** As that of `PartParser`. */
  constructor(file: string, header?: HistoryHeader, table?: EventTable) {
    super(file, bySchema, header, table);
  }

  /** Ends the text. Call it once. @throws {InputFileError} as `parseHistory` */
  finish(): ParsedHistory {
    return finishHistory(this.endPart());
  }
}

function numberedNote(table: EventTable): string {
  const clocks = new Set<string>();
  for (let row = 0; row < table.length; row += 1) {
    clocks.add(table.text(fields.clock, row) ?? "the header's clock");
  }
  return `events carry no seq: numbered by their time on ${[...clocks].join(', ')}`;
}
