/** Copies of the data folders of labs, in the user's cache. An entry appears completely or not at all. */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import type { Environment } from '../../base/domain/env.ts';
import { systemCode, systemReason } from '../../base/domain/errors.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';
import { packData, unpackData } from './data-archive.ts';
import { cacheFolder } from './folders.ts';
import type { Lab } from './lab.ts';

/** Seed data often has times that are relative to its creation. */
const maxAgeMs = 24 * 3_600_000;
const manifestName = 'manifest.json';
const chunkBytes = 2 ** 20;
/** More than the length of any text that `inspect` looks for. */
const overlapBytes = 512;

const manifestShape = z.object({
  savedAtMs: z.number(),
  bytes: z.number(),
  /** By the name of each copied folder. */
  digests: z.record(z.string(), z.string()),
  /** The store does not interpret these: the stamps of the files that belong with the data. */
  writtenFiles: z.record(z.string(), z.string()),
});
export type DataEntry = z.infer<typeof manifestShape>;

/** The message completes the sentence "The data was not saved, because". */
export class NotSaved extends Error {}

export class DataStore {
  readonly #folder: string;
  readonly #maxBytes: number;

  constructor(env: Environment, maxBytes = 2 * 1024 ** 3) {
    this.#folder = join(cacheFolder(env), 'prepared');
    this.#maxBytes = maxBytes;
  }

  /** @returns undefined if the entry is missing, unreadable or too old */
  find(key: string): DataEntry | undefined {
    try {
      const text = fs.readFileSync(join(this.#folder, key, manifestName), 'utf8');
      const entry = manifestShape.parse(JSON.parse(text));
      return Math.abs(Date.now() - entry.savedAtMs) < maxAgeMs ? entry : undefined;
    } catch {
      return undefined;
    }
  }

  /**
   * Restarts the labs that have portable data.
   * @param inspect sees all the data, in overlapping parts, and may throw
   * @throws {NotSaved}
   */
  async save(
    key: string,
    labs: readonly Lab[],
    writtenFiles: DataEntry['writtenFiles'],
    inspect: (content: Buffer) => void,
  ): Promise<void> {
    const draft = `${key}.${process.pid}`;
    const entry: DataEntry = { writtenFiles, savedAtMs: Date.now(), bytes: 0, digests: {} };
    try {
      makeFolder(join(this.#folder, draft), 0o700);
      await eachDataFolder(labs, async (dataDir, name) => {
        entry.bytes += await sizeOf(dataDir);
        if (entry.bytes > this.#maxBytes) throw new NotSaved('it is too large');
        const archive = join(this.#folder, draft, `${name}.tar`);
        await packData(dataDir, archive);
        entry.digests[name] = await digestOf(archive, inspect);
      });
      const manifest = join(this.#folder, draft, manifestName);
      await writeFile(manifest, JSON.stringify(entry), { mode: 0o600 });
      this.rename(draft, key);
      this.#prune();
    } catch (error) {
      this.remove(draft);
      if (!isSystemError(error)) throw error;
      throw new NotSaved(`${this.#folder} cannot be written: ${systemReason(error)}`);
    }
  }

  /** Restarts the labs that have portable data. @returns false if a copy is damaged or missing */
  async load(key: string, { digests }: DataEntry, labs: readonly Lab[]): Promise<boolean> {
    let isIntact = true;
    await eachDataFolder(labs, async (dataDir, name) => {
      await rm(dataDir, { recursive: true });
      makeFolder(dataDir, 0o700);
      const archive = join(this.#folder, key, `${name}.tar`);
      // The digest is read last, because another test may replace the entry meanwhile.
      const digest = await unpackData(archive, dataDir)
        .then(() => digestOf(archive))
        .catch(() => undefined);
      if (digest !== undefined && digest === digests[name]) return;
      isIntact = false;
      await rm(dataDir, { recursive: true, force: true });
    });
    return isIntact;
  }

  /** Does nothing if another process has taken the entry, or has just saved one under the new key. */
  rename(key: string, newKey: string): void {
    this.remove(newKey);
    unlessSystemError(() => {
      fs.renameSync(join(this.#folder, key), join(this.#folder, newKey));
    });
    this.remove(key);
  }

  remove(key: string): void {
    unlessSystemError(() => {
      fs.rmSync(join(this.#folder, key), { recursive: true, force: true });
    });
  }

  /** Keeps the newest entries that fit. A recent folder without a manifest may be another test's draft. */
  #prune(): void {
    const entries = fs.readdirSync(this.#folder).map((key) => ({ key, ...this.find(key) }));
    let totalBytes = 0;
    for (const { key, bytes } of entries.sort((a, b) => (b.savedAtMs ?? 0) - (a.savedAtMs ?? 0))) {
      totalBytes += bytes ?? 0;
      const stats = fs.statSync(join(this.#folder, key), { throwIfNoEntry: false });
      const idleMs = Date.now() - (stats?.mtimeMs ?? 0);
      if (bytes === undefined ? idleMs > 3_600_000 : totalBytes > this.#maxBytes) this.remove(key);
    }
  }
}

/** The name of a copy depends on the system, and not on the role that the lab has in a test. */
async function eachDataFolder(
  labs: readonly Lab[],
  work: (dataDir: string, name: string) => Promise<void>,
): Promise<void> {
  const results = await Promise.allSettled(
    labs
      .filter((lab) => lab.hasPortableData)
      .map((lab) =>
        lab.whileStopped(async () => {
          const number = labs.filter(({ spec }) => spec.system === lab.spec.system).indexOf(lab);
          for (const { name, dataDir } of lab.servers)
            await work(dataDir, `${lab.spec.system}.${number}.${name}`);
        }),
      ),
  );
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}

/** @throws {NotSaved} if a copy of the folder would not have all its data */
async function sizeOf(dataDir: string): Promise<number> {
  const paths = await readdir(dataDir, { recursive: true });
  const entries = paths.map((path) => fs.lstatSync(join(dataDir, path)));
  if (!entries.every((one) => one.isFile() || one.isDirectory()))
    throw new NotSaved('a server keeps data outside its folder, as in a tablespace');
  return entries.reduce((sum, one) => sum + (one.isFile() ? one.size : 0), 0);
}

async function digestOf(archive: string, inspect?: (content: Buffer) => void): Promise<string> {
  const hash = createHash('sha256');
  const chunks: AsyncIterable<Buffer> = fs.createReadStream(archive, { highWaterMark: chunkBytes });
  let tail: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    hash.update(chunk);
    inspect?.(Buffer.concat([tail, chunk]));
    tail = chunk.subarray(-overlapBytes);
  }
  return hash.digest('hex');
}

/** An error of the file system or of `tar`, and not of a server. */
function isSystemError(error: unknown): boolean {
  return /^(?:E[A-Z_]+|bad-folder|program-failed)$/.test(systemCode(error, ''));
}

/** A test does not depend on its cache. */
function unlessSystemError(work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!isSystemError(error)) throw error;
  }
}
