/** The keys that a test has created on the user's lock service, in a file from which another process can delete them. */
import { readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import type { Environment } from '../../base/domain/env.ts';
import { parseJson } from '../../base/domain/json.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';
import { readIfPresent } from '../../base/platform/files/read-file.ts';
import { stateFolder } from '../lab/folders.ts';
import type { KeyAccess } from '../protocol/key-access.ts';

const listShape = z.object({
  /** The URL without its password. */
  target: z.string(),
  /** The test has ended, and had no consent to delete them. */
  isLeft: z.boolean(),
  /** For each independent server, the keys with their digests. */
  servers: z.array(z.array(z.tuple([z.string(), z.string()]))),
});
export type KeyList = z.infer<typeof listShape>;

function folderOf(env: Environment): string {
  return join(stateFolder(env), 'test-keys');
}

export function keyListFile(env: Environment, runId: string): string {
  return join(folderOf(env), `${runId}.json`);
}

/** A name can hold a secret, so only the owner can read the file. An empty list has none. */
export function writeKeyList(file: string, list: KeyList): void {
  if (list.servers.every((keys) => keys.length === 0)) {
    removeKeyList(file);
    return;
  }
  makeFolder(dirname(file), 0o700);
  writeFileSync(`${file}.new`, JSON.stringify(list), { mode: 0o600 });
  renameSync(`${file}.new`, file);
}

function readKeyList(file: string): KeyList | undefined {
  return listShape.safeParse(parseJson(readIfPresent(file) ?? '')).data;
}

/** The lists of earlier tests that left their keys on this target. */
export function leftKeyLists(env: Environment, target: string): readonly string[] {
  const folder = folderOf(env);
  makeFolder(folder, 0o700);
  return readdirSync(folder)
    .map((name) => join(folder, name))
    .filter((file) => {
      const list = readKeyList(file);
      return list?.isLeft === true && list.target === target;
    });
}

/** Deletes the keys that have not changed since, and then the file. Idempotent. */
export async function deleteListedKeys(file: string, servers: readonly KeyAccess[]): Promise<void> {
  const listed = readKeyList(file)?.servers ?? [];
  for (const [index, access] of servers.entries()) {
    // A node can be deleted only after its children.
    const keys = (listed[index] ?? []).toSorted(([a], [b]) => b.length - a.length);
    for (const [key, digest] of keys) await access.replace(key, digest);
  }
  removeKeyList(file);
}

export function removeKeyList(file: string): void {
  if (readKeyList(file) !== undefined) rmSync(file, { force: true });
}
