/** Finds a server's transaction logs and snapshots. The name of each ends in a zxid. */
import { statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { FileCursor } from '../../../base/platform/files/file-cursor.ts';
import { filesIn } from '../../../locks/server-log/server-log.ts';

export interface ZxidFile {
  readonly path: string;
  /** The first transaction of a log, or the last one before a snapshot began. */
  readonly zxid: bigint;
}

export interface DataFiles {
  /** Oldest first. */
  readonly logs: readonly string[];
  readonly snapshots: readonly ZxidFile[];
}

export const logMagic = 'ZKLG';
/** The magic, the format's version and the ID of the database. */
export const fileHeaderBytes = 16;

export function findDataFiles(path: string): DataFiles | undefined {
  if (!statSync(path).isDirectory())
    return isLog(path) ? { logs: [path], snapshots: named('snapshot', dirname(path)) } : undefined;
  const folder = [path, join(path, 'version-2')].find((one) => named('log', one).length > 0);
  if (folder === undefined) return undefined;
  return {
    logs: named('log', folder).map((log) => log.path),
    snapshots: named('snapshot', folder),
  };
}

function isLog(path: string): boolean {
  const file = new FileCursor(path);
  try {
    return file.startsWith(logMagic);
  } finally {
    file.close();
  }
}

function named(kind: 'log' | 'snapshot', folder: string): readonly ZxidFile[] {
  return filesIn(folder)
    .flatMap((path) => {
      const [, hex] = new RegExp(`^${kind}\\.([0-9a-f]{1,16})$`).exec(basename(path)) ?? [];
      return hex === undefined ? [] : [{ path, zxid: BigInt(`0x${hex}`) }];
    })
    .sort((a, b) => (a.zxid < b.zxid ? -1 : 1));
}
