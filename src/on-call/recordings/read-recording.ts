/**
 * Reads a recording, starting with its oldest file. Damaged lines are counted and skipped, so that
 * one recorder's crash does not hide the others' data.
 */
import { open, type FileHandle } from 'node:fs/promises';
import { InputFileError, systemCode, systemReason, UsageError } from '../../base/domain/errors.ts';
import { readLines } from '../../base/platform/jsonl.ts';
import { parseJson } from '../../base/domain/json.ts';
import { excerptFile, olderFile } from './recording-file.ts';
import { recordingFormat, recordingVersion } from './recording-format.ts';
import {
  isLockLine,
  recordingLine,
  type RecordedLockLine,
  type RecordingLine,
} from './recording-schema.ts';
import { parseText, type Text } from '../../base/domain/text.ts';

/** A period whose lines the recorder could not write. It ends at `at`. */
interface DroppedPeriod {
  readonly at: string;
  readonly lostMs: number;
  readonly reason: string;
}

/** One recorder's lines, in write order. */
export interface RecorderLines {
  readonly header: Extract<RecordingLine, { readonly kind: 'recorder' }>;
  /** The lines for the requested locks. */
  readonly locks: readonly RecordedLockLine[];
  readonly gaps: readonly Extract<RecordingLine, { readonly kind: 'gap' }>[];
  readonly tracking: readonly Extract<RecordingLine, { readonly kind: 'tracking' }>[];
  readonly clusters: readonly Extract<RecordingLine, { readonly kind: 'cluster' }>[];
  readonly dropped: readonly DroppedPeriod[];
  /** The recorded period, in RFC 3339. Lines carried over from a rotated file are older. */
  readonly firstAt: string;
  readonly lastAt: string;
  readonly stopped: boolean;
}

export interface Recording {
  /** Sorted by start time. */
  readonly recorders: readonly RecorderLines[];
  /** Lines that could not be read. */
  readonly damaged: number;
  /** The last line is unterminated because its writer was killed. */
  readonly cutOff: boolean;
  /** Older files were dropped, except for the last holders of each lock. */
  readonly hasExcerpt?: boolean;
}

/**
 * Reads a recording, keeping the locks that `wanted` selects.
 * @param name the only lock to keep; the lines of others are not validated, which is much faster
 * @throws {UsageError} `unreadable-recording`, `not-a-recording`
 * @throws {InputFileError} `newer-recording`
 */
export async function readRecording(
  file: string,
  wanted: (line: RecordedLockLine) => boolean,
  name?: Text,
): Promise<Recording> {
  const reader = new RecordingReader(file, wanted, name);
  // Open the newer file first. After a concurrent rotation, it is read twice instead of missed.
  const newer = await openFile(file);
  const older = await openFile(olderFile(file));
  const excerpt = await openFile(excerptFile(file));
  try {
    if (newer === undefined && older === undefined)
      throw unreadable(file, 'no such file or folder', undefined);
    for (const handle of [excerpt, older, newer])
      if (handle !== undefined) await reader.read(handle);
  } catch (cause) {
    if (cause instanceof UsageError || cause instanceof InputFileError) throw cause;
    throw unreadable(file, systemReason(cause), cause);
  } finally {
    await excerpt?.close();
    await older?.close();
    await newer?.close();
  }
  return { ...reader.finish(), hasExcerpt: excerpt !== undefined };
}

/** A lock with ten thousand waiters produces a line of several megabytes. */
const maxLineMib = 16;
const made = 'create a recording with `fencepost watch --record FILE`';

/** A whole line about a lock, as a recorder writes it, with no escape in the name. */
const plainLockLine =
  /^\{"kind":"[a-z-]+","recorder":"([^"\\]+)","seq":(\d+),"target":"[^"]*","at":"([\dT:.-]{23}Z)","lock":"([^"\\]*)",.*\}$/;

interface OpenRecorder {
  header: RecorderLines['header'] | undefined;
  readonly lines: RecordingLine[];
  /** The epoch time of every line, by sequence number. */
  readonly seen: Map<number, number>;
}

class RecordingReader {
  readonly #file: string;
  readonly #wanted: (line: RecordedLockLine) => boolean;
  readonly #name: Text | undefined;
  readonly #recorders = new Map<string, OpenRecorder>();
  #damaged = 0;
  #cutOff = false;
  #number = 0;
  #known = false;

  constructor(file: string, wanted: (line: RecordedLockLine) => boolean, name: Text | undefined) {
    this.#file = file;
    this.#wanted = (line) => (name ?? line.lock) === line.lock && wanted(line);
    this.#name = name;
  }

  async read(handle: FileHandle): Promise<void> {
    this.#cutOff = false;
    this.#number = 0;
    const lines = readLines(handle.createReadStream({ autoClose: false }), {
      maxLineMib,
      strictUtf8: false,
      invalidLine: (line, message) =>
        new InputFileError(
          message,
          { file: this.#file, line, column: 1 },
          { code: 'not-a-recording', hint: made },
        ),
      onTruncated: () => {
        this.#cutOff = true;
      },
    });
    for await (const { text } of lines) this.#line(text);
  }

  finish(): Recording {
    const recorders: RecorderLines[] = [];
    for (const { header, lines, seen } of this.#recorders.values()) {
      if (header === undefined) {
        // Every file repeats the header, so a missing one was removed manually.
        this.#damaged += lines.length;
        continue;
      }
      recorders.push(toRecorder(header, lines, seen));
    }
    recorders.sort((a, b) => (a.firstAt < b.firstAt ? -1 : a.firstAt > b.firstAt ? 1 : 0));
    return { recorders, damaged: this.#damaged, cutOff: this.#cutOff };
  }

  #line(text: string): void {
    if (text.trim() === '') return;
    this.#number += 1;
    const line = this.#ofOtherLock(text) ?? this.#parse(text);
    if (line === undefined) this.#damaged += 1;
    else this.#add(line);
  }

  #add(line: RecordingLine): void {
    const found = this.#recorders.get(line.recorder);
    const recorder = found ?? { header: undefined, lines: [], seen: new Map<number, number>() };
    if (found === undefined) this.#recorders.set(line.recorder, recorder);
    if (recorder.seen.has(line.seq)) return;
    recorder.seen.set(line.seq, Date.parse(line.at));
    if (line.kind === 'recorder') {
      const hasHeader = recorder.header !== undefined && recorder.header.excerpt !== true;
      if (!hasHeader) recorder.header = line;
    } else if (isLockLine(line) ? this.#wanted(line) : line.kind !== 'alive')
      recorder.lines.push(line);
    else if (recorder.lines.at(-1)?.kind !== 'alive') recorder.lines.push(aliveOf(line));
    else recorder.lines[recorder.lines.length - 1] = aliveOf(line);
  }

  #ofOtherLock(text: string): RecordingLine | undefined {
    if (this.#name === undefined || !this.#known) return undefined;
    const [, recorder = '', seq, at = '', lock = this.#name] = plainLockLine.exec(text) ?? [];
    if (lock === this.#name || Number.isNaN(Date.parse(at))) return undefined;
    return { kind: 'alive', recorder: parseText(recorder), seq: Number(seq), at };
  }

  #parse(text: string): RecordingLine | undefined {
    const value = parseJson(text);
    if (!this.#known) this.#checkKind(value);
    return recordingLine.safeParse(value).data;
  }

  /** The first parsable line determines the file type. */
  #checkKind(value: unknown): void {
    if (typeof value !== 'object' || value === null) {
      if (this.#number < 2) return;
      throw foreign(this.#file);
    }
    const { format, schemaVersion }: Readonly<Record<string, unknown>> = { ...value };
    if (format !== recordingFormat) throw foreign(this.#file);
    if (typeof schemaVersion === 'number' && schemaVersion > recordingVersion) {
      throw new InputFileError(
        `the recording has format version ${schemaVersion}, but this fencepost supports version ${recordingVersion}`,
        { file: this.#file, line: this.#number, column: 1 },
        { code: 'newer-recording', hint: 'upgrade fencepost to read this file' },
      );
    }
    this.#known = true;
  }
}

/** Reduces a line about an unselected lock to evidence that the recorder was running. */
function aliveOf({ recorder, seq, at }: RecordingLine): RecordingLine {
  return { kind: 'alive', recorder, seq, at };
}

function toRecorder(
  header: RecorderLines['header'],
  unsorted: readonly RecordingLine[],
  seen: OpenRecorder['seen'],
): RecorderLines {
  const lines = [...unsorted].sort((a, b) => a.seq - b.seq);
  const times = lines.map(({ at }) => at);
  return {
    header,
    locks: lines.filter(isLockLine),
    gaps: lines.filter((line) => line.kind === 'gap'),
    tracking: lines.filter((line) => line.kind === 'tracking'),
    clusters: lines.filter((line) => line.kind === 'cluster'),
    dropped: droppedPeriods(lines, seen),
    firstAt: header.at,
    lastAt: (header.excerpt ? undefined : times.at(-1)) ?? header.at,
    stopped: lines.at(-1)?.kind === 'stopped',
  };
}

/** A `dropped` line is written some time after the loss. Missing sequence numbers locate the loss. */
function droppedPeriods(
  lines: readonly RecordingLine[],
  seen: OpenRecorder['seen'],
): readonly DroppedPeriod[] {
  const reports = lines.filter((line) => line.kind === 'dropped');
  if (reports.length === 0) return [];
  const written = [...seen].sort(([a], [b]) => a - b);
  return written.flatMap(([seq, atMs], index) => {
    const [previousSeq, previousMs] = written[index - 1] ?? [seq - 1, atMs];
    const missing = seq - previousSeq - 1;
    const report = missing > 0 ? reports.find((one) => one.seq >= seq) : undefined;
    if (report === undefined) return [];
    const [at, lostMs] = [new Date(atMs).toISOString(), atMs - previousMs];
    return [{ at, lostMs, reason: `${missing} lines could not be written: ${report.reason}` }];
  });
}

async function openFile(file: string): Promise<FileHandle | undefined> {
  try {
    return await open(file, 'r');
  } catch (cause) {
    if (systemCode(cause, '') === 'ENOENT') return undefined;
    throw unreadable(file, systemReason(cause), cause);
  }
}

function unreadable(file: string, reason: string, cause: unknown): UsageError {
  return new UsageError(`cannot read the recording "${file}": ${reason}`, {
    code: 'unreadable-recording',
    hint: 'specify a file written by `fencepost watch --record FILE`',
    cause,
  });
}

function foreign(file: string): UsageError {
  return new UsageError(`"${file}" is not a fencepost recording`, {
    code: 'not-a-recording',
    hint: made,
  });
}
