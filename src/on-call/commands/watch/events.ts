/** `watch --events`: follows the event lines that applications write. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { systemCode, systemReason, UsageError } from '../../../base/domain/errors.ts';
import { LineSplitter } from '../../../base/domain/line-splitter.ts';

const pollIntervalMs = 500;

/** Returns the lines that a chunk completes. Buffers an incomplete line or character. */
type LineDecoder = (chunk: Buffer | string) => Iterable<string>;

/** How much of a file has been read. */
interface Position {
  readonly inode: bigint | undefined;
  readonly offset: number;
  readonly decode: LineDecoder;
}

/**
 * Passes every existing and new line to `take`, until `signal` is aborted or stdin (`-`) ends. A
 * replaced or truncated file is reread from the start. The file must exist at first, but may be
 * missing later, as during log rotation.
 * @throws {UsageError} `unreadable-events`
 */
export async function followEvents(
  file: string,
  take: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  if (file === '-') {
    await takeAll(process.stdin, eventLines(), take, signal);
    return;
  }
  let position: Position | undefined;
  while (!signal.aborted) {
    try {
      position = await takeAppended(file, position ?? startOf(undefined), take, signal);
    } catch (cause) {
      if (cause instanceof UsageError) throw cause;
      if (position === undefined || systemCode(cause, '') !== 'ENOENT')
        throw unreadable(file, cause);
      // The next file may reuse the inode number.
      position = startOf(undefined);
    }
    await delay(pollIntervalMs, undefined, { signal, ref: false }).catch(() => undefined);
  }
}

function startOf(inode: bigint | undefined): Position {
  return { inode, offset: 0, decode: eventLines() };
}

async function takeAppended(
  file: string,
  before: Position,
  take: (line: string) => void,
  signal: AbortSignal,
): Promise<Position> {
  const stats = await stat(file, { bigint: true });
  const size = Number(stats.size);
  const from = stats.ino === before.inode && size >= before.offset ? before : startOf(stats.ino);
  if (size > from.offset) {
    const stream = createReadStream(file, { start: from.offset, end: size - 1 });
    await takeAll(stream, from.decode, take, signal);
  }
  return { ...from, offset: size };
}

async function takeAll(
  stream: AsyncIterable<Buffer | string>,
  decode: LineDecoder,
  take: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  for await (const chunk of stream) {
    if (signal.aborted) return;
    for (const line of decode(chunk)) take(line);
  }
}

function eventLines(): LineDecoder {
  const decoder = new TextDecoder();
  const splitter = new LineSplitter(
    undefined,
    (reason) =>
      new UsageError(`cannot read the events: ${reason}`, {
        code: 'unreadable-events',
        hint: 'write one JSON object per line; see `fencepost check --schema`',
      }),
  );
  return (chunk) =>
    splitter.push(typeof chunk === 'string' ? chunk : decoder.decode(chunk, { stream: true }));
}

function unreadable(file: string, cause: unknown): UsageError {
  return new UsageError(`cannot read the events "${file}": ${systemReason(cause)}`, {
    code: 'unreadable-events',
    hint: 'pass a file of application events to --events, or - for stdin',
    cause,
  });
}
