/**
 * Writes a capture atomically: a draft in the same directory is synced and then moved into place.
 */
import { link, open, rename, rm, stat, type FileHandle } from 'node:fs/promises';
import type { CaptureFacts, CaptureEnd } from '../../locks/model/capture.ts';
import { systemCode, systemReason, UsageError } from '../../base/domain/errors.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { formatLine } from '../../base/platform/jsonl.ts';
import { captureFormat, captureVersion } from './capture-format.ts';
import { lockJson } from './lock-shape.ts';

const batchChars = 65_536;

/** Call `lock` for each lock, then `finish`. Always call `abandon` afterward. */
export class CaptureWriter {
  readonly #file: string;
  readonly #draft: string;
  readonly #replace: boolean;
  readonly #handle: FileHandle;
  #batch = '';
  #locks = 0;

  private constructor(file: string, draft: string, replace: boolean, handle: FileHandle) {
    this.#file = file;
    this.#draft = draft;
    this.#replace = replace;
    this.#handle = handle;
  }

  /**
   * Opens a draft next to `file`. Only its owner can read it, because it contains owner tokens.
   * @param replace whether to overwrite an existing file
   * @throws {UsageError} `capture-exists`, `unwritable-capture`
   */
  static async create(file: string, replace: boolean): Promise<CaptureWriter> {
    await checkPlace(file, replace);
    const draft = `${file}.${process.pid}.draft`;
    const handle = await writing(file, () => open(draft, 'wx', 0o600));
    return new CaptureWriter(file, draft, replace, handle);
  }

  /** Writes the header. Must be called first. */
  begin(facts: CaptureFacts): void {
    const format = { format: captureFormat, schemaVersion: captureVersion };
    this.#batch += formatLine({ kind: 'header', ...format, ...facts });
  }

  /** @param target an index into the header's targets */
  async lock(lock: LockSnapshot, target: number): Promise<void> {
    this.#locks += 1;
    this.#batch += formatLine({ kind: 'lock', target, lock: lockJson(lock) });
    if (this.#batch.length >= batchChars) await this.#flush();
  }

  /**
   * Moves the draft into place.
   * @throws {UsageError} `capture-exists`, `unwritable-capture`
   */
  async finish(end: Omit<CaptureEnd, 'locks'>): Promise<void> {
    this.#batch += formatLine({ kind: 'end', locks: this.#locks, ...end });
    await this.#flush();
    await writing(this.#file, () => this.#handle.sync());
    await nameDraft(this.#draft, this.#file, this.#replace);
  }

  /** Closes and removes the draft, but not a finished capture. Idempotent. */
  async abandon(): Promise<void> {
    await this.#handle.close();
    await rm(this.#draft, { force: true });
  }

  async #flush(): Promise<void> {
    const lines = this.#batch;
    this.#batch = '';
    await writing(this.#file, () => this.#handle.appendFile(lines));
  }
}

/** Fails early, before the target is read. */
async function checkPlace(file: string, replace: boolean): Promise<void> {
  const found = await stat(file).catch(() => undefined);
  if (found === undefined) return;
  if (!replace) throw exists(file);
  if (!found.isFile()) throw unwritable(file, 'not a regular file', undefined);
}

/** Unlike a rename, a hard link never overwrites a file created in the meantime. */
async function nameDraft(draft: string, file: string, replace: boolean): Promise<void> {
  try {
    await link(draft, file);
  } catch (error) {
    const code = systemCode(error, 'failed');
    if (code === 'EEXIST' && !replace) throw exists(file);
    // Also for file systems without hard links.
    await writing(file, () => rename(draft, file));
  }
}

async function writing<T>(file: string, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (cause) {
    throw unwritable(file, systemReason(cause), cause);
  }
}

function unwritable(file: string, reason: string, cause: unknown): UsageError {
  return new UsageError(`cannot write the capture "${file}": ${reason}`, {
    code: 'unwritable-capture',
    hint: 'nothing was saved; specify a file in a writable directory',
    cause,
  });
}

function exists(file: string): UsageError {
  return new UsageError(`cannot save the capture: "${file}" already exists`, {
    code: 'capture-exists',
    hint: 'choose another file name, or add --force to overwrite the file',
  });
}
