/** Reads and writes JSON Lines. Each file format adds its own schema and error messages. */
import type { FileHandle } from 'node:fs/promises';
import { TextDecoder } from 'node:util';
import { LineSplitter } from '../domain/line-splitter.ts';
import { toJsonLine } from './terminal/json.ts';

/** Serializes one record, including its line break. A bigint becomes a decimal string. */
export function formatLine(record: object): string {
  return `${toJsonLine(record)}\n`;
}

export interface Line {
  readonly text: string;
  /** 1-based. */
  readonly number: number;
}

interface ReadOptions {
  readonly maxLineMib: number;
  /** Reject invalid UTF-8 instead of decoding it to replacement characters. */
  readonly strictUtf8: boolean;
  /** Creates the error for a line that is too long or cannot be decoded. */
  readonly invalidLine: (number: number, message: string) => Error;
  /** Called if the last line has no line break. It may be incomplete, so it is not yielded. */
  readonly onTruncated?: () => void;
}

/** Yields the complete lines of a byte stream, using bounded memory. */
export async function* readLines(
  chunks: AsyncIterable<Uint8Array>,
  { maxLineMib, strictUtf8, invalidLine, onTruncated }: ReadOptions,
): AsyncGenerator<Line> {
  let number = 0;
  let truncated = false;
  const splitter = new LineSplitter(maxLineMib * 2 ** 20, () =>
    invalidLine(number + 1, `this line is longer than ${maxLineMib} MiB`),
  );
  const decoder = new TextDecoder('utf-8', { fatal: strictUtf8 });
  const decode = (chunk: Uint8Array): string => {
    try {
      return decoder.decode(chunk, { stream: true });
    } catch {
      throw invalidLine(number + 1, 'this file is not UTF-8 text');
    }
  };
  for await (const chunk of chunks) {
    for (const text of splitter.push(decode(chunk))) {
      number += 1;
      yield { text, number };
    }
    truncated = chunk.at(-1) !== newline;
  }
  if (truncated) onTruncated?.();
}

const newline = 10;

/**
 * Appends complete lines and flushes them to disk. A last line that a crash truncated is terminated
 * first, so that it cannot corrupt the new ones. The caller must exclude other writers.
 * @param handle opened with `a+`
 */
export async function appendLines(handle: FileHandle, lines: string): Promise<void> {
  const { size } = await handle.stat();
  const lastByte = Buffer.of(newline);
  if (size > 0) await handle.read(lastByte, 0, 1, size - 1);
  await handle.appendFile(lastByte[0] === newline ? lines : `\n${lines}`);
  await handle.sync();
}
