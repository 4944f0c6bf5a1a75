/**
 * The operator's release log: append-only JSON Lines with mode 0600. Each line contains the SHA-256
 * of the previous line. The chain detects accidents and edits, but not a deliberate rewrite by the
 * file's owner. Each line is fsynced before the next step.
 */
import { createHash } from 'node:crypto';
import { open, readFile, type FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import { z } from 'zod';
import { isSameCluster } from '../../locks/model/cluster-id.ts';
import { systemReason } from '../../base/domain/errors.ts';
import { appendLines, formatLine } from '../../base/platform/jsonl.ts';
import { parseJson } from '../../base/domain/json.ts';
import { withFileLock } from '../../base/platform/files/file-lock.ts';
import { tellCommand } from './tell-command.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';

const lineShape = z.looseObject({
  at: z.string(),
  kind: z.enum(['intent', 'outcome']),
  lock: z.string(),
  clusterId: z.string().optional(),
  outcome: z.string().optional(),
  /** For an outcome, the position of its intent. */
  intent: z.string().optional(),
  previous: z.string(),
});

export type AuditLine = z.output<typeof lineShape> & {
  /** The date and the line's number within that day, as `release` prints them. */
  readonly place: string;
};

export interface AuditChain {
  readonly lines: readonly AuditLine[];
  /** The number of the first line that breaks the hash chain, or undefined if it is intact. */
  readonly brokenAt: number | undefined;
  /** The number of lines, including unreadable ones. */
  readonly count: number;
  /** SHA-256 of the last line. Store it elsewhere to detect later truncation. */
  readonly lastDigest: string;
}

export interface AuditEntry {
  readonly kind: 'intent' | 'outcome';
  readonly lock: string;
  readonly clusterId: string | undefined;
  readonly outcome?: string;
  readonly [field: string]: unknown;
}

/** A line's position: `log 2026-12-02#3` is the third line of that day. */
export interface AuditPlace {
  readonly file: string;
  readonly day: string;
  readonly number: number;
}

/** `2026-12-02#3` */
export function placeWord({ day, number }: Pick<AuditPlace, 'day' | 'number'>): string {
  return `${day}#${number}`;
}

/** Outcomes after which the record is gone, or may be. */
const deleting: ReadonlySet<string> = new Set([
  'released',
  'taken-over-by',
  'came-back',
  'foreign-removed',
  'unknown',
]);

const leftBlocked = z.object({ verification: z.object({ stillBlocked: z.string() }) });

/** The copy command's timeout, which allows for a remote log server. */
const copyMs = 10_000;

/** The line was logged, but the copy command failed. */
export class CopyFailed extends Error {
  readonly place: AuditPlace;

  constructor(place: AuditPlace, failure: string) {
    super(`${placeWord(place)} was logged, but the --audit-copy command failed: ${failure}`);
    this.place = place;
  }
}

interface AuditCopy {
  readonly command: string;
  /** The filter of the screen. */
  readonly redact?: ((line: string) => string) | undefined;
}

export class AuditLog {
  readonly #file: string;
  readonly #copyTo: AuditCopy | undefined;
  readonly #lines: readonly AuditLine[];
  /** Saves a bulk release from reading the whole file again for each line. */
  #tail: (Tail & { readonly version: string }) | undefined;
  /** Why nothing can be appended, or undefined. */
  readonly problem: string | undefined;
  /** The number of the first line that breaks the hash chain, or undefined if it is intact. */
  readonly brokenAt: number | undefined;

  private constructor(
    file: string,
    text: string,
    problem: string | undefined,
    copyTo: AuditCopy | undefined,
  ) {
    this.#file = file;
    this.#copyTo = copyTo;
    this.problem = problem;
    const { lines, brokenAt } = readChain(text);
    this.#lines = lines;
    this.brokenAt = brokenAt;
  }

  /**
   * Reads the log and checks that it is writable. Sets `problem` instead of throwing. New lines are
   * also sent to the command `copyTo`, if given.
   */
  static async open(file: string, copyTo?: AuditCopy): Promise<AuditLog> {
    try {
      makeFolder(dirname(file), 0o700);
      const handle = await open(file, 'a+', 0o600);
      const isFile = (await handle.stat().finally(() => handle.close())).isFile();
      // Reading a device may never finish.
      if (!isFile) return new AuditLog(file, '', `${file} is not a regular file`, copyTo);
      return new AuditLog(file, await readFile(file, 'utf8'), undefined, copyTo);
    } catch (error) {
      return new AuditLog(file, '', `${file}: ${systemReason(error)}`, copyTo);
    }
  }

  /** Milliseconds since this lock was last released from here, by this machine's wall clock. */
  lastReleaseAgoMs(lock: string, clusterId: string | undefined): number | undefined {
    const last = this.#lines.findLast(
      (line) =>
        line.kind === 'outcome' &&
        line.lock === lock &&
        isSameCluster(line.clusterId, clusterId) &&
        (deleting.has(line.outcome ?? '') || line.outcome === 'restored'),
    );
    // A release that was undone, or passed the lock to a dead holder, can be followed by another.
    return last === undefined || last.outcome === 'restored' || leftBlocked.safeParse(last).success
      ? undefined
      : Math.max(0, Date.now() - Date.parse(last.at));
  }

  /** The lines that the log had when it was opened. */
  get lines(): readonly AuditLine[] {
    return this.#lines;
  }

  /** Counts releases of any lock on this server in the last `ms` milliseconds, by the local wall clock. */
  releasesWithin(ms: number, clusterId: string | undefined): number {
    const since = Date.now() - ms;
    const outcomes = this.#lines.filter(
      (line) =>
        line.kind === 'outcome' &&
        isSameCluster(line.clusterId, clusterId) &&
        deleting.has(line.outcome ?? '') &&
        Date.parse(line.at) >= since,
    );
    // The verification of a bulk release can add a second outcome.
    return new Set(outcomes.map(({ intent, place }) => intent ?? place)).size;
  }

  /**
   * Appends one line and waits until it is synced and copied. Concurrent writers are serialized.
   * @throws {CopyFailed} if the line was written but not copied
   * @throws {Error} if it cannot be written
   */
  async append(entry: AuditEntry): Promise<AuditPlace> {
    const { line, ...place } = await this.#write(entry);
    if (this.#copyTo === undefined) return place;
    const { command, redact = String } = this.#copyTo;
    // Ignore Ctrl-C, because the outcome must still be reported.
    const failure = await tellCommand(command, redact(line), copyMs, new AbortController().signal);
    if (failure === undefined) return place;
    throw new CopyFailed(place, failure);
  }

  #write(entry: AuditEntry): Promise<AuditPlace & { readonly line: string }> {
    return withFileLock(`${this.#file}.lock`, async () => {
      const handle = await open(this.#file, 'a+', 0o600);
      try {
        // A manually created file may have broader permissions.
        await handle.chmod(0o600);
        return await this.#appendTo(handle, entry);
      } finally {
        await handle.close();
      }
    });
  }

  async #appendTo(
    handle: FileHandle,
    entry: AuditEntry,
  ): Promise<AuditPlace & { readonly line: string }> {
    const at = new Date().toISOString();
    const day = at.slice(0, 10);
    const tail =
      this.#tail?.version === (await versionOf(handle, day))
        ? this.#tail
        : tailOf(await readFile(this.#file, 'utf8'), day);
    const line = formatLine({ at, schemaVersion: 1, ...entry, previous: digest(tail.line) });
    await appendLines(handle, line);
    const written = { number: tail.number + 1, line: line.trimEnd() };
    this.#tail = { ...written, version: await versionOf(handle, day) };
    return { file: this.#file, day, ...written };
  }
}

/** The last line of a log, and the number of lines written today. */
interface Tail {
  readonly line: string;
  readonly number: number;
}

function tailOf(text: string, day: string): Tail {
  const number = text.split('\n').filter((line) => line.startsWith(`{"at":"${day}`)).length;
  return { line: lastLine(text), number };
}

/** Changes when the file is modified or replaced, and at midnight UTC. */
async function versionOf(handle: FileHandle, day: string): Promise<string> {
  const { ino, size, mtimeMs } = await handle.stat();
  return [ino, size, mtimeMs, day].join(' ');
}

/** Parses a log. Invalid lines are skipped and reported as a broken chain. */
export function readChain(text: string): AuditChain {
  const lines: AuditLine[] = [];
  const perDay = new Map<string, number>();
  let brokenAt: number | undefined;
  let lastDigest = digest('');
  const rows = text.split('\n').filter((row) => row !== '');
  rows.forEach((row, index) => {
    const day = /^\{"at":"(\d{4}-\d\d-\d\d)/.exec(row)?.[1] ?? '?';
    const number = (perDay.get(day) ?? 0) + 1;
    perDay.set(day, number);
    const parsed = lineShape.safeParse(parseJson(row)).data;
    if (parsed?.previous !== lastDigest) brokenAt ??= index + 1;
    if (parsed !== undefined) lines.push({ ...parsed, place: placeWord({ day, number }) });
    lastDigest = digest(row);
  });
  return { lines: migrated(lines), brokenAt, count: rows.length, lastDigest };
}

/** In older logs, an outcome names only its lock. It belongs to the last open intent of that lock. */
function migrated(lines: readonly AuditLine[]): readonly AuditLine[] {
  const open: AuditLine[] = [];
  return lines.map((line) => {
    if (line.kind === 'intent') {
      open.push(line);
      return line;
    }
    const at = open.findLastIndex(({ place, lock }) =>
      line.intent === undefined ? lock === line.lock : place === line.intent,
    );
    const [begun] = at < 0 ? [] : open.splice(at, 1);
    return { ...line, intent: line.intent ?? begun?.place };
  });
}

function lastLine(text: string): string {
  return text.split('\n').findLast((row) => row !== '') ?? '';
}

function digest(line: string): string {
  return createHash('sha256').update(line).digest('hex');
}
