/**
 * Streams a capture in constant memory. The file is untrusted, and invalid input produces a
 * one-sentence error with its location.
 */
import { createReadStream } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import type { z } from 'zod';
import type { CapturedLock, CaptureEnd, CaptureFacts } from '../../locks/model/capture.ts';
import { InputFileError, systemReason, UsageError } from '../../base/domain/errors.ts';
import { readLines, type Line } from '../../base/platform/jsonl.ts';
import { parseJson } from '../../base/domain/json.ts';
import {
  captureFormat,
  captureVersion,
  endShape,
  headerShape,
  lockLineShape,
} from './capture-format.ts';

export interface Capture {
  readonly header: CaptureFacts;
  /**
   * The locks in listing order. Can be iterated once.
   * @throws {InputFileError} `bad-capture` at the first invalid line
   * @throws {UsageError} `capture-cut-off`
   */
  readonly locks: AsyncIterable<CapturedLock>;
  /** The listing's totals. Undefined until `locks` has ended. */
  end(): CaptureEnd | undefined;
}

/** A lock with ten thousand waiters produces a line of several megabytes. */
const maxLineMib = 64;
const recaptureHint = 'save a new capture with `fencepost ls --save FILE`';

/**
 * Opens a capture and reads its header. Rejects a truncated regular file immediately.
 * @throws {UsageError} `unreadable-capture`, `not-a-capture`, `capture-cut-off`
 * @throws {InputFileError} `bad-capture`
 */
export async function openCapture(file: string): Promise<Capture> {
  const lines = captureLines(file);
  const first = await lines.next();
  const header = parseHeader(first.done === true ? undefined : first.value, file);
  await checkEnd(file);
  let end: CaptureEnd | undefined;
  return {
    header,
    locks: readLocks(lines, header, file, (found) => {
      end = found;
    }),
    end: () => end,
  };
}

async function* readLocks(
  lines: AsyncGenerator<Line>,
  header: CaptureFacts,
  file: string,
  onEnd: (end: CaptureEnd) => void,
): AsyncGenerator<CapturedLock> {
  let locks = 0;
  let last = 1;
  let ended = false;
  for await (const { text, number } of lines) {
    if (ended) throw bad(file, number, 'the capture has data after its end line');
    last = number;
    const value = parseJson(text);
    if (value === undefined) throw bad(file, number, 'this line is not JSON');
    if (fieldsOf(value)['kind'] === 'end') {
      const end = parse(endShape, value, file, number);
      if (end.locks !== locks) {
        throw bad(
          file,
          number,
          `the end line of the capture reports ${end.locks} locks, but the file contains ${locks}`,
        );
      }
      ended = true;
      onEnd(end);
      continue;
    }
    const { target, lock } = parse(lockLineShape, value, file, number);
    const captured = header.targets[target];
    if (captured === undefined)
      throw bad(file, number, `target ${target} is not defined in the capture header`);
    locks += 1;
    yield { target: captured, lock };
  }
  if (!ended) throw cutOff(file, last);
}

/** @throws {UsageError} `unreadable-capture` */
async function* captureLines(file: string): AsyncGenerator<Line> {
  try {
    yield* readLines(createReadStream(file), {
      maxLineMib,
      strictUtf8: true,
      invalidLine: (number, message) => bad(file, number, message),
    });
  } catch (cause) {
    if (cause instanceof InputFileError) throw cause;
    throw unreadable(file, cause);
  }
}

function parseHeader(line: Line | undefined, file: string): CaptureFacts {
  if (line === undefined) throw notACapture(file);
  const value = parseJson(line.text);
  const { format, schemaVersion } = fieldsOf(value);
  if (format !== captureFormat) throw notACapture(file);
  if (typeof schemaVersion === 'number' && schemaVersion > captureVersion) {
    throw new InputFileError(
      `the capture has format version ${schemaVersion}, but this fencepost supports version ${captureVersion}`,
      { file, line: 1, column: 1 },
      { code: 'bad-capture', hint: 'upgrade fencepost to read this file' },
    );
  }
  return parse(headerShape, value, file, 1);
}

const tailBytes = 1024 * 1024;

/** Detects a truncated regular file before any output. A pipe can be checked only at its end. */
async function checkEnd(file: string): Promise<void> {
  const found = await stat(file);
  if (!found.isFile()) return;
  const handle = await open(file, 'r');
  try {
    const length = Math.min(found.size, tailBytes);
    const { buffer } = await handle.read(Buffer.alloc(length), 0, length, found.size - length);
    const tail = buffer.toString('utf8');
    const line = tail.trimEnd().split('\n').at(-1) ?? '';
    if (tail.endsWith('\n') && line.startsWith('{"kind":"end"')) return;
    throw cutOff(file, undefined);
  } finally {
    await handle.close();
  }
}

function parse<T>(shape: z.ZodType<T>, value: unknown, file: string, line: number): T {
  const parsed = shape.safeParse(value);
  if (parsed.success) return parsed.data;
  const issue = parsed.error.issues[0];
  const field = issue?.path.map(String).join('.') ?? '';
  throw bad(
    file,
    line,
    `${field === '' ? 'this line' : field}: ${issue?.message ?? 'invalid value'}`,
  );
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? { ...value } : {};
}

function bad(file: string, line: number, message: string): InputFileError {
  return new InputFileError(
    message,
    { file, line, column: 1 },
    {
      code: 'bad-capture',
      hint: `the file was edited or damaged; ${recaptureHint}`,
    },
  );
}

function cutOff(file: string, line: number | undefined): UsageError {
  const place = line === undefined ? '' : ` after line ${line}`;
  return new UsageError(`the capture "${file}" is truncated${place}: its end line is missing`, {
    code: 'capture-cut-off',
    hint: `copy the complete file again, or ${recaptureHint}`,
  });
}

function notACapture(file: string): UsageError {
  return new UsageError(`"${file}" is not a fencepost capture`, {
    code: 'not-a-capture',
    hint: 'create a capture with `fencepost ls --save FILE`',
  });
}

function unreadable(file: string, cause: unknown): UsageError {
  return new UsageError(`cannot read the capture "${file}": ${systemReason(cause)}`, {
    code: 'unreadable-capture',
    hint: 'specify a file written by `fencepost ls --save FILE`',
    cause,
  });
}
