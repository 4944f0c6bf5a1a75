/**
 * Reserves ports for servers that do not listen yet. They are below the ephemeral range, from which
 * the system would give them to any other listener or client. A port stays reserved for the lifetime
 * of its owner, even while its server is down.
 */
import { rmSync, existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { TargetError } from '../../base/domain/errors.ts';
import { portsFolder } from './folders.ts';
import { isAlive } from '../../base/platform/files/file-lock.ts';
import { readIfPresent } from '../../base/platform/files/read-file.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';

const lowest = 12_000;
const highest = 32_000;
const attempts = 200;

/** The owner of the ports that this process needs only while it runs. */
export const thisProcess = `process ${process.pid}`;

/**
 * Reserves a port on 127.0.0.1, plus the ports at the offsets `alsoAt`.
 * @param owner the folder of a lab, or `thisProcess`
 * @returns the reserved ports, base port first
 */
export async function reservePorts(
  owner: string,
  alsoAt: readonly number[] = [],
): Promise<readonly [number, ...number[]]> {
  makeFolder(portsFolder(), 0o700);
  for (let attempt = 0; attempt < attempts; attempt += 1) {
    const port = randomInt(lowest, highest - Math.max(0, ...alsoAt));
    const others = alsoAt.map((offset) => port + offset);
    if (await reserveAll([port, ...others], owner)) return [port, ...others];
  }
  throw new TargetError(`no free port between ${lowest} and ${highest} on 127.0.0.1`, {
    code: 'no-free-port',
    hint: 'list the running labs: fencepost lab status',
    definite: true,
  });
}

/** Reserves all of the ports or none. */
async function reserveAll(ports: readonly number[], owner: string): Promise<boolean> {
  const claimed: number[] = [];
  for (const port of ports) {
    if (claim(port, owner)) claimed.push(port);
    if (claimed.at(-1) === port && (await isFree(port))) continue;
    releasePorts(claimed);
    return false;
  }
  return true;
}

/** Releases port reservations. Idempotent. */
export function releasePorts(ports: readonly number[]): void {
  for (const port of ports) rmSync(join(portsFolder(), String(port)), { force: true });
}

function claim(port: number, owner: string): boolean {
  const file = join(portsFolder(), String(port));
  try {
    writeFileSync(file, owner, { flag: 'wx', mode: 0o600 });
    return true;
  } catch {
    // Already reserved. If its owner is gone, free the port for a later attempt.
    // The file is empty while its owner is still writing it.
    const other = readIfPresent(file) ?? '';
    if (other !== '' && !ownerExists(other)) rmSync(file, { force: true });
    return false;
  }
}

function ownerExists(owner: string): boolean {
  const pid = /^process (\d+)$/.exec(owner)?.[1];
  return pid === undefined ? existsSync(owner) : isAlive(Number(pid));
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => {
      resolve(false);
    });
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => {
      server.close(() => {
        resolve(true);
      });
    });
  });
}
