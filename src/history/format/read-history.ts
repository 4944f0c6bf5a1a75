/** Reads a history of events from a file or stdin. */
import { createReadStream } from 'node:fs';
import { addAbortSignal } from 'node:stream';
import { HistoryParser, type ParsedHistory } from './parse-history.ts';
import { Interrupted, systemReason, UsageError } from '../../domain/errors.ts';

/**
 * Reads piece by piece: a history of a million operations is longer than a string may be.
 * @param file `-` is stdin @param name of the file in messages
 * @throws {UsageError} `unreadable-history` @throws {InputFileError} a malformed history
 * @throws {Interrupted} the signal came before the end
 */
export async function readHistory(
  file: string,
  name: string,
  signal: AbortSignal,
): Promise<ParsedHistory> {
  const parser = new HistoryParser(name);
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
    yield* stream;
  } catch (error) {
    if (signal.aborted) throw new Interrupted({ definite: true, cause: error });
    throw new UsageError(`cannot read the history "${name}": ${systemReason(error)}`, {
      code: 'unreadable-history',
      hint: 'give the path of a history.jsonl, or - for stdin',
      cause: error,
      definite: true,
    });
  }
}
