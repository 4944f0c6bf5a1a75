/**
 * What a Redis server of the lab had on its disk at some moment: kept as a copy beside its data, which
 * goes with the lab. `keep-data` makes it, `restart-older` brings the server back to it.
 */
import { cpSync, existsSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { items } from '../client/replies.ts';
import type { ServerConnection } from '../client/outcomes.ts';

/** Where the server has its data; undefined: it does not say. */
export async function dataFolder(connection: ServerConnection): Promise<string | undefined> {
  const reply = await connection.send('CONFIG', 'GET', 'dir');
  const [, dir] = reply.outcome === 'ok' ? items(reply.value) : [];
  return typeof dir === 'string' ? dir : undefined;
}

function keptFolder(data: string): string {
  return join(dirname(data), 'kept-data');
}

export function isKept(data: string): boolean {
  return existsSync(keptFolder(data));
}

/** Copies the data of a running server, whose appends are whole commands. @returns bytes kept */
export function keepData(data: string): number {
  rmSync(keptFolder(data), { recursive: true, force: true });
  cpSync(data, keptFolder(data), { recursive: true });
  return sizeBytes(keptFolder(data));
}

/** The copy instead of the data of a server that is down, as from a snapshot. @returns bytes lost */
export function putBack(data: string): number {
  const lost = sizeBytes(data) - sizeBytes(keptFolder(data));
  rmSync(data, { recursive: true });
  cpSync(keptFolder(data), data, { recursive: true });
  return lost;
}

/** Cuts off what was appended since, as when the power failed before it was on disk. @returns bytes lost */
export function cutTail(data: string): number {
  let lost = 0;
  for (const name of filesIn(keptFolder(data))) {
    const file = join(data, name);
    const bytes = statSync(join(keptFolder(data), name)).size;
    if (!name.endsWith('.aof') || !existsSync(file)) continue;
    lost += statSync(file).size - bytes;
    truncateSync(file, bytes);
  }
  return lost;
}

function filesIn(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name).slice(folder.length + 1));
}

function sizeBytes(folder: string): number {
  return filesIn(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0);
}
