/** Reads a history of events from a file or stdin. */
import { createReadStream } from 'node:fs';
import { addAbortSignal, pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { HistoryParser, type ParsedHistory } from './parse-history.ts';
import { Interrupted, systemCode, systemReason, UsageError } from '../../../base/domain/errors.ts';

/**
 * Reads in chunks, because a million operations exceed the maximum string length.
 * @param file `-` is stdin
 * @param name the name to use in messages
 * @param earlierEvents how many events of other files are in memory
 * @throws {UsageError} `unreadable-history`
 * @throws {InputFileError} the history is malformed
 * @throws {Interrupted} the signal was aborted
 */
export async function readHistory(
  file: string,
  name: string,
  signal: AbortSignal,
  earlierEvents = 0,
): Promise<ParsedHistory> {
  const parser = new HistoryParser(name, earlierEvents);
  for await (const bytes of readPieces(file, name, signal)) parser.add(bytes);
  return parser.finish();
}

async function* readPieces(
  file: string,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const source = file === '-' ? process.stdin : createReadStream(file, { highWaterMark: 2 ** 20 });
  const stream: AsyncIterable<Buffer> = addAbortSignal(signal, source);
  try {
    yield* decompressed(stream);
  } catch (error) {
    if (signal.aborted) throw new Interrupted({ definite: true, cause: error });
    if (systemCode(error, '').startsWith('Z_')) {
      throw new UsageError(`the gzip data in "${name}" is truncated or damaged`, {
        code: 'unreadable-history',
        hint: 'copy or compress the complete history again',
        cause: error,
      });
    }
    throw new UsageError(`cannot read the history "${name}": ${systemReason(error)}`, {
      code: 'unreadable-history',
      hint: 'give the path of a history.jsonl, or - for stdin',
      cause: error,
    });
  } finally {
    source.destroy();
  }
}

/** A control character, so no JSON text starts with it. */
const gzipFirstByte = 0x1f;

async function* decompressed(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const iterator = stream[Symbol.asyncIterator]();
  const first = await iterator.next();
  if (first.done === true) return;
  const head = first.value;
  async function* pieces(): AsyncGenerator<Buffer> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  // Iterating the last stream reports the errors of the whole pipeline.
  yield* head[0] === gzipFirstByte ? pipeline(pieces(), createGunzip(), () => undefined) : pieces();
}
