/**
 * Appends whole lines to a shared recording, one writer at a time. At half the limit, the file is
 * rotated to FILE.1, replacing the previous FILE.1, whose last holders move to FILE.2.
 */
import { open, rename, rm, type FileHandle } from 'node:fs/promises';
import { systemCode } from '../../base/domain/errors.ts';
import { withFileLock } from '../../base/platform/files/file-lock.ts';
import { appendLines } from '../../base/platform/jsonl.ts';
import { recordingFormat } from './recording-format.ts';

/** The combined size limit of FILE and FILE.1, unless a single line exceeds it. */
export const defaultLimitBytes = 64 * 1024 * 1024;

/** The prefix of every recording file. */
export const firstChars = `{"kind":"recorder","format":"${recordingFormat}"`;

/** Returns the rotated file's path. */
export function olderFile(file: string): string {
  return `${file}.1`;
}

/** Returns the path of the last holders from the files that were dropped. */
export function excerptFile(file: string): string {
  return `${file}.2`;
}

/** Returns the paths that a rotation replaces. */
export function rotatedFiles(file: string): readonly string[] {
  return [olderFile(file), excerptFile(file)];
}

export class RecordingFile {
  readonly #file: string;
  readonly #halfBytes: number;
  /** The inode of the file last written to. */
  #inode: bigint | undefined;

  constructor(file: string, limitBytes: number) {
    this.#file = file;
    this.#halfBytes = Math.floor(limitBytes / 2);
  }

  /**
   * Appends `lines` and syncs them to disk. First terminates any line that a crash truncated.
   * @param top returns the header and carried-over lines, written once per file
   * @throws {Error} if the write failed or was partial; retrying is safe
   */
  async append(lines: string, top: () => string): Promise<void> {
    await withFileLock(`${this.#file}.lock`, async () => {
      const length = Buffer.byteLength(lines);
      let handle = await open(this.#file, 'a+', 0o600);
      try {
        const { size, mode } = await handle.stat();
        if (size > 0 && size + length > this.#halfBytes) {
          await handle.close();
          await this.#keepLastHolders(mode & 0o666);
          await rename(this.#file, olderFile(this.#file));
          handle = await open(this.#file, 'a+', 0o600);
          await handle.chmod(mode & 0o666);
        }
        await this.#write(handle, lines, top);
      } finally {
        await handle.close();
      }
    });
  }

  async #keepLastHolders(mode: number): Promise<void> {
    const { lastHolders } = await import('./last-holders.ts');
    const { default: writeFileAtomic } = await import('write-file-atomic');
    const file = excerptFile(this.#file);
    try {
      const text = await lastHolders([file, olderFile(this.#file)], this.#halfBytes / 4);
      await (text === '' ? rm(file, { force: true }) : writeFileAtomic(file, text, { mode }));
    } catch (error) {
      // The rotation frees space. The old excerpt would hide the holders that came after it.
      if (!['ENOSPC', 'EDQUOT'].includes(systemCode(error, ''))) throw error;
      await rm(file, { force: true });
    }
  }

  async #write(handle: FileHandle, lines: string, top: () => string): Promise<void> {
    const { ino, size } = await handle.stat({ bigint: true });
    const isOurs = ino === this.#inode && size > 0n;
    await appendLines(handle, isOurs ? lines : top() + lines);
    this.#inode = ino;
  }
}
