/** Remembers the digests of a large project, so that only its changed files are read again. */
import { readFileSync, type Stats } from 'node:fs';
import { dirname, join } from 'node:path';
import writeFileAtomic from 'write-file-atomic';
import { parseJson } from '../../base/domain/json.ts';
import { cacheFolder } from '../lab/folders.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';
import { fileDigest } from './file-digest.ts';
import { unlessUnusable } from './own-files.ts';
import { sha256 } from './run-seal.ts';

/** Increase it if the digest of a file changes. */
const formatVersion = 2;
/** Two writes that are closer than this can leave a file with the same times. */
const timeResolutionMs = 2000;
/** Less than this is read faster than the cache is written. */
const minSaved = { files: 500, bytes: 32 * 1024 ** 2 };

/** A cache that is lost or cannot be written costs only time. */
export class DigestCache {
  readonly #file: string;
  /** By the identity, size and times of a file. A program cannot set `ctime`. */
  readonly #saved: Readonly<Record<string, unknown>>;
  readonly #used = new Map<string, string>();
  readonly #read = { files: 0, bytes: 0 };

  constructor(root: string) {
    const name = `${sha256(`${formatVersion} ${root}`).slice(0, 16)}.json`;
    this.#file = join(cacheFolder(process.env), 'digests', name);
    this.#saved = {
      ...(unlessUnusable(() => parseJson(readFileSync(this.#file, 'utf8'))) as object),
    };
  }

  digestOf(file: string, stats: Stats): string | undefined {
    const { dev, ino, size, mtimeMs, ctimeMs } = stats;
    const key = `${dev} ${ino} ${size} ${mtimeMs} ${ctimeMs}`;
    const isSettled = Date.now() - ctimeMs > timeResolutionMs;
    const saved = this.#saved[key];
    const digest = typeof saved === 'string' ? saved : fileDigest(file, stats);
    if (digest === undefined || !isSettled) return digest;
    this.#used.set(key, digest);
    if (digest !== saved) {
      this.#read.files += 1;
      this.#read.bytes += size;
    }
    return digest;
  }

  save(): void {
    if (this.#read.files < minSaved.files && this.#read.bytes < minSaved.bytes) return;
    unlessUnusable(() => {
      makeFolder(dirname(this.#file));
      const text = JSON.stringify(Object.fromEntries(this.#used));
      writeFileAtomic.sync(this.#file, text, { fsync: false, mode: 0o600 });
    });
  }
}
