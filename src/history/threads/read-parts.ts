/** Reads one large history with several threads, each a part of its lines. */
import { open, type FileHandle } from 'node:fs/promises';
import type { HistoryParser, ParsedHistory } from '../format/parse-history.ts';
import { joinParts } from '../model/table-parts.ts';
import { InputFileError, systemCode } from '../../domain/errors.ts';
import type { HistoryHeader } from '../../domain/run/event.ts';
import type { Crew } from './crew.ts';
import { makeReadingMemory, type ReadingMemory } from './reading-memory.ts';

/** No header and no event is longer; where one is, the file is read as a whole. */
const longestLine = 2 ** 20;
const newline = 10;

/**
 * Reads the file in parts. Undefined: something in it is wrong or strange. Who reads it as a whole
 * learns what, with the line and column.
 */
export async function readInParts(file: string, crew: Crew): Promise<ParsedHistory | undefined> {
  const found = await findParts(file, crew.size).catch((error: unknown) => {
    if (systemCode(error, '') === '') throw error;
    return undefined;
  });
  if (found === undefined) return undefined;
  const { headerLine, starts } = found;
  const lengths = starts.slice(1).map((end, part) => end - (starts[part] ?? 0));
  const made = memoryFor(lengths);
  if (made === undefined) return undefined;
  const { memory, room, places } = made;
  const orders = places.map((place, part) => {
    const lines = { file, from: starts[part] ?? 0, to: starts[part + 1] ?? 0 };
    return { kind: 'read', ...lines, memory, room, part, place } as const;
  });
  const reading = crew.each(orders);
  // The schema takes as long to load as a part of the file to read.
  const [parts, { finishHistory, HistoryParser }] = await Promise.all([
    reading,
    import('../format/parse-history.ts'),
  ]);
  const header = headerIn(headerLine, new HistoryParser(file));
  const read = parts.flatMap((part) => part ?? []);
  const [first] = read;
  if (header === undefined || first === undefined || read.length < parts.length) return undefined;
  // With `seq` in some of the parts only, the history is wrong.
  if (read.some(({ numbered }) => numbered !== first.numbered)) return undefined;
  const table = joinParts(
    room,
    read.map(({ part }) => part),
  );
  return finishHistory({ header, table, numbered: first.numbered });
}

function memoryFor(lengths: readonly number[]): ReadingMemory | undefined {
  try {
    return makeReadingMemory(lengths);
  } catch (error) {
    // Who reads the history as a whole needs no more room than its events take.
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

interface Found {
  readonly headerLine: Buffer;
  /** Where each part begins, and where the last one ends. */
  readonly starts: readonly number[];
}

/** @throws {Error} the system's */
async function findParts(file: string, parts: number): Promise<Found | undefined> {
  const handle = await open(file, 'r');
  try {
    return await partsOf(handle, parts);
  } finally {
    await handle.close();
  }
}

async function partsOf(handle: FileHandle, parts: number): Promise<Found | undefined> {
  const { size } = await handle.stat();
  const begin = await readAt(handle, 0);
  const afterHeader = begin.indexOf(newline) + 1;
  if (afterHeader === 0) return undefined;
  const starts = [afterHeader];
  for (let part = 1; part < parts; part += 1) {
    const about = Math.floor((size / parts) * part);
    const lineEnd = (await readAt(handle, about)).indexOf(newline);
    if (lineEnd < 0 || about + lineEnd + 1 <= (starts.at(-1) ?? 0)) return undefined;
    starts.push(about + lineEnd + 1);
  }
  return { headerLine: begin.subarray(0, afterHeader), starts: [...starts, size] };
}

async function readAt(handle: FileHandle, position: number): Promise<Buffer> {
  const { buffer, bytesRead } = await handle.read(
    Buffer.alloc(longestLine),
    0,
    longestLine,
    position,
  );
  return buffer.subarray(0, bytesRead);
}

/** Undefined where the first line is no header, blank or wrong. */
function headerIn(line: Buffer, parser: HistoryParser): HistoryHeader | undefined {
  try {
    parser.add(line);
    return parser.endPart().header;
  } catch (error) {
    if (error instanceof InputFileError) return undefined;
    throw error;
  }
}
