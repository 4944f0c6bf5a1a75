/** `watch --events`: follows the event lines that applications write. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { systemReason, UsageError } from '../../../domain/errors.ts';
import { LineSplitter } from '../../../domain/line-splitter.ts';

const pollIntervalMs = 500;

/**
 * Passes every existing and new line to `take`, until `signal` is aborted or stdin (`-`) ends. A
 * replaced or truncated file is reread from the start.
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
  let at = { ino: -1n, size: 0 };
  let splitter = eventLines();
  while (!signal.aborted) {
    const { ino, size } = await sizeOf(file);
    if (ino !== at.ino || size < at.size) [at, splitter] = [{ ino, size: 0 }, eventLines()];
    if (size > at.size) {
      // Read up to the current size. The splitter buffers an incomplete last line.
      const stream = createReadStream(file, { start: at.size, end: size - 1 });
      await takeAll(stream, splitter, take, signal);
      at = { ino, size };
    }
    await delay(pollIntervalMs, undefined, { signal, ref: false }).catch(() => undefined);
  }
}

async function takeAll(
  stream: AsyncIterable<Buffer | string>,
  splitter: LineSplitter,
  take: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const decoder = new TextDecoder();
  for await (const bytes of stream) {
    if (signal.aborted) return;
    const text = typeof bytes === 'string' ? bytes : decoder.decode(bytes, { stream: true });
    for (const line of splitter.push(text)) take(line);
  }
}

function eventLines(): LineSplitter {
  return new LineSplitter(
    undefined,
    (reason) =>
      new UsageError(`cannot read the events: ${reason}`, {
        code: 'unreadable-events',
        hint: 'write one JSON object per line; see `fencepost check --schema`',
        definite: true,
      }),
  );
}

async function sizeOf(file: string): Promise<{ readonly ino: bigint; readonly size: number }> {
  try {
    const { ino, size } = await stat(file, { bigint: true });
    return { ino, size: Number(size) };
  } catch (cause) {
    throw new UsageError(`cannot read the events "${file}": ${systemReason(cause)}`, {
      code: 'unreadable-events',
      hint: 'pass a file of application events to --events, or - for stdin',
      cause,
      definite: true,
    });
  }
}
