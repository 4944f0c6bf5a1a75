/**
 * Keeps the newly initialized data folder of a database server in the user's cache. Unpacking it takes
 * a fraction of the time of `initdb` or `mariadb-install-db`.
 */
import { createHash } from 'node:crypto';
import { renameSync, rmSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import type { Environment } from '../../base/domain/env.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';
import { packData, unpackData } from './data-archive.ts';
import { cacheFolder } from './folders.ts';
import type { ServerPlan } from './plan.ts';
import { handOverData } from './server-process.ts';

/**
 * Names the data that a script creates with a program. MariaDB stores the name of the machine in its accounts.
 * @param file the server's program, at the place where it is installed
 */
export function emptyDataKey(file: string, script: string): string {
  const { size, mtimeMs } = statSync(file);
  const facts = JSON.stringify([file, size, mtimeMs, script, hostname()]);
  return createHash('sha256').update(facts).digest('hex');
}

/** A lab does not depend on its cache. @returns false, with an empty data folder, if there is no intact copy */
export async function unpackEmptyData(plan: ServerPlan, env: Environment): Promise<boolean> {
  const archive = archiveOf(plan, env);
  if (archive === undefined) return false;
  try {
    await unpackData(archive, plan.dataDir);
    handOverData(plan);
    return true;
  } catch {
    rmSync(plan.dataDir, { recursive: true, force: true });
    makeFolder(plan.dataDir, 0o700);
    return false;
  }
}

/** The copy appears completely or not at all, because other labs may be starting. */
export async function keepEmptyData(plan: ServerPlan, env: Environment): Promise<void> {
  const archive = archiveOf(plan, env);
  if (archive === undefined) return;
  const draft = `${archive}.${process.pid}.${plan.port}`;
  try {
    makeFolder(dirname(archive), 0o700);
  } catch {
    return;
  }
  try {
    await packData(plan.dataDir, draft);
    renameSync(draft, archive);
  } catch {
    rmSync(draft, { force: true });
  }
}

function archiveOf({ initialization }: ServerPlan, env: Environment): string | undefined {
  const key = initialization?.cacheKey;
  return key && join(cacheFolder(env), 'empty-data', `${key}.tar`);
}
