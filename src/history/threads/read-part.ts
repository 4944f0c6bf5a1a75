/** Reads some of the lines of a file, in a thread of its own, piece by piece. */
import { closeSync, openSync, readSync } from 'node:fs';
import type { LineParser } from '../format/history-line.ts';
import { PartParser } from '../format/part-parser.ts';
import { partOf, tableIn } from '../model/table-parts.ts';
import { InputFileError, systemCode } from '../../domain/errors.ts';
import type { HistoryHeader } from '../../domain/run/event.ts';
import type { Answers, Lines, ReadOrder } from './orders.ts';
import { PlainLineReader } from './plain-line-reader.ts';
import { PlaceRoom } from './reading-memory.ts';

const pieceBytes = 2 ** 20;
/** Stands for the history's own, which somebody else reads: no event's row depends on it. */
const headerBefore: HistoryHeader = { schemaVersion: 1, kind: 'header', clock: '' };

export async function readPart(order: ReadOrder): Promise<Answers['read']> {
  const place = new PlaceRoom(order.memory, order.place);
  const table = tableIn(order.room, order.part, place);
  const plain = new PlainLineReader(order.memory, place, table);
  const parser = new PartParser(order.file, undefined, headerBefore, table, plain);
  try {
    if (!(await readLines(order, place, parser))) return undefined;
    const { numbered } = parser.endPart();
    const part = partOf(table);
    return part && { part, numbered };
  } catch (error) {
    // The system's own: the file has gone, or may not be read.
    if (error instanceof InputFileError || systemCode(error, '') !== '') return undefined;
    throw error;
  }
}

/** False: the file has become shorter. */
async function readLines(order: ReadOrder, place: PlaceRoom, parser: PartParser): Promise<boolean> {
  let at = order.from;
  for (const piece of piecesOf(order, place.bytes(pieceBytes))) {
    parser.add(piece);
    at += piece.length;
    if (parser.isWaiting) parser.readWaiting(await schema());
  }
  if (parser.isWithinLine) parser.readWaiting(await schema());
  return at === order.to;
}

/** Loaded only where a line needs it: that takes as long as a hundred thousand lines. */
async function schema(): Promise<LineParser> {
  return (await import('../format/parse-line.ts')).bySchema;
}

/** Each piece is overwritten by the next. They end early where the file has become shorter. */
function* piecesOf({ file, from, to }: Lines, room: Uint8Array): Generator<Buffer> {
  const piece = Buffer.from(room.buffer, room.byteOffset, room.length);
  const handle = openSync(file, 'r');
  try {
    for (let at = from; at < to;) {
      const count = readSync(handle, piece, 0, Math.min(pieceBytes, to - at), at);
      if (count === 0) return;
      yield piece.subarray(0, count);
      at += count;
    }
  } finally {
    closeSync(handle);
  }
}
