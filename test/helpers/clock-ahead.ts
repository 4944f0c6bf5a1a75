/** A redis-server whose wall clock is a minute ahead of the machine's. Needs a C compiler (`cc`). */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll } from 'vitest';
import { reservePorts } from '../../src/chaos/lab/ports.ts';
import { rawRedis } from '../contract/systems/redis/redis-seeder.ts';
import { until } from './until.ts';
import { findRedis } from '../../src/systems/redis/lab/program.ts';

const source = fileURLToPath(new URL('../fixtures/clock-ahead.c', import.meta.url));

/** Registers hooks that start and stop the server. The port is available only inside tests. */
export function useClockAhead(): { readonly port: number } {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-clock-'));
  let port = 0;
  let stop = (): Promise<unknown> => Promise.resolve();
  beforeAll(async () => {
    const shim = join(folder, 'clock-ahead.so');
    execFileSync('cc', ['-shared', '-fPIC', '-o', shim, source]);
    const program = findRedis(process.env);
    if (program === undefined) throw new Error('no redis-server: npm run servers');
    [port] = await reservePorts(folder);
    const server = spawn(program.file, ['--port', String(port), '--save', '', '--dir', folder], {
      env: { ...program.env, LD_PRELOAD: shim },
      stdio: 'ignore',
    });
    stop = async () => {
      const ended = once(server, 'exit');
      server.kill('SIGKILL');
      await ended;
    };
    await until('the server answers', async () => {
      const raw = rawRedis(`redis://127.0.0.1:${port}`);
      try {
        await raw.ping();
        return true;
      } catch {
        // The server is still starting.
        return false;
      } finally {
        raw.disconnect();
      }
    });
  });
  afterAll(async () => {
    await stop();
    rmSync(folder, { recursive: true, force: true });
  });
  return {
    get port() {
      return port;
    },
  };
}
