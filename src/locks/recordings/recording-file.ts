/**
 * Appends to a recording that other recorders append to as well: whole lines, one writer at a time.
 * At half the limit the file is rotated to FILE.1, replacing the previous FILE.1.
 */
import { open, rename, type FileHandle } from 'node:fs/promises';
import { withFileLock } from '../../platform/files/file-lock.ts';
import { appendLines } from '../../platform/jsonl.ts';
import { recordingFormat } from './recording-format.ts';

/** Both files together are never longer than this, unless one line alone is. */
export const defaultLimitBytes = 64 * 1024 * 1024;

/** Every file begins so, whoever wrote it. */
export const firstChars = `{"kind":"recorder","format":"${recordingFormat}"`;

/** The file of before, as `readRecording` expects it. */
export function olderFile(file: string): string {
  return `${file}.1`;
}

export class RecordingFile {
  readonly #file: string;
  readonly #halfBytes: number;
  /** Inode of the file that our last lines went to. */
  #inode: bigint | undefined;

  constructor(file: string, limitBytes: number) {
    this.#file = file;
    this.#halfBytes = Math.floor(limitBytes / 2);
  }

  /**
   * Appends `lines`, on the disk when it returns. A line that somebody's crash cut off is closed first.
   * @param top what shall stand in every file before our lines: a header and what is carried over
   * @throws {Error} nothing, or a part of it, is written; doing it again is safe
   */
  async append(lines: string, top: () => string): Promise<void> {
    await withFileLock(`${this.#file}.lock`, async () => {
      const length = Buffer.byteLength(lines);
      let handle = await open(this.#file, 'a+', 0o600);
      try {
        const { size } = await handle.stat();
        if (size > 0 && size + length > this.#halfBytes) {
          await handle.close();
          await rename(this.#file, olderFile(this.#file));
          handle = await open(this.#file, 'a+', 0o600);
        }
        await this.#write(handle, lines, top);
      } finally {
        await handle.close();
      }
    });
  }

  async #write(handle: FileHandle, lines: string, top: () => string): Promise<void> {
    const { ino, size } = await handle.stat({ bigint: true });
    const isOurs = ino === this.#inode && size > 0n;
    await appendLines(handle, isOurs ? lines : top() + lines);
    this.#inode = ino;
  }
}
