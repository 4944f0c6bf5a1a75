/**
 * Keeps the names of the locks that the last test of a file found on temporary servers. The user's
 * servers are not searched, so only its name shows a key there that a script builds.
 */
import { writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { z } from 'zod';
import type { Environment } from '../../base/domain/env.ts';
import { isWholeName } from '../../base/domain/glob.ts';
import { parseJson } from '../../base/domain/json.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';
import { readIfPresent } from '../../base/platform/files/read-file.ts';
import { stateFolder } from '../../chaos/lab/folders.ts';
import { sha256 } from '../../chaos/store/run-seal.ts';

function fileFor(env: Environment, appFile: string): string {
  return join(stateFolder(env), 'lock-names', `${sha256(resolve(appFile)).slice(0, 16)}.json`);
}

export function rememberLockNames(
  env: Environment,
  appFile: string,
  names: readonly string[],
): void {
  if (names.length === 0) return;
  const file = fileFor(env, appFile);
  try {
    makeFolder(dirname(file), 0o700);
    writeFileSync(file, JSON.stringify(names.filter(isWholeName)), { mode: 0o600 });
  } catch {
    // A later test then asks for lock.name, if it needs one.
  }
}

export function rememberedLockNames(env: Environment, appFile: string): readonly string[] {
  const saved = parseJson(readIfPresent(fileFor(env, appFile)) ?? '');
  return z.array(z.string()).safeParse(saved).data ?? [];
}
