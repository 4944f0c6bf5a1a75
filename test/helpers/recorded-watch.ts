/** Runs `watch --record` for one test, and reads its recording with `history`. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished } from 'vitest';
import { pythonClient } from '../contract/locks/real-clients/python.ts';
import { fencepost, startFencepost } from './fencepost.ts';
import { until } from './until.ts';

export type RecordedLine = Readonly<Record<string, unknown>>;

interface HistoryJson {
  readonly records: readonly {
    readonly owner: { readonly value?: string };
    readonly ended: { readonly how: string };
    readonly heldForMs: { readonly kind: string; readonly value?: number };
  }[];
  readonly recording: Readonly<Record<'gaps' | 'polled' | 'missed', readonly RecordedLine[]>>;
}

/** Resolves after the first listing. */
export async function recordedWatch(target: string, ...args: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-recorded-'));
  const file = join(folder, 'locks.jsonl');
  writeFileSync(file, '');
  const env = { XDG_STATE_HOME: folder };
  const { child, ended } = startFencepost(['watch', ...args, '--target', target, '--record', file]);
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await ended;
    rmSync(folder, { recursive: true });
  });
  const lines = (wanted: RecordedLine): readonly RecordedLine[] =>
    readFileSync(file, 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as RecordedLine)
      .filter((line) => Object.entries(wanted).every(([key, value]) => line[key] === value));
  const recorded = (wanted: RecordedLine, count = 1): Promise<RecordedLine> =>
    until(
      `${count} of ${JSON.stringify(wanted)} are recorded`,
      () => lines(wanted)[count - 1],
      50_000,
    );
  await recorded({ kind: 'tracking' });
  return {
    child,
    file,
    env,
    lines,
    recorded,
    stop() {
      child.kill();
      return ended;
    },
    async history(name: string, ...more: readonly string[]): Promise<HistoryJson> {
      const ran = await fencepost(
        ['history', name, '--recording', file, '-o', 'json', ...more],
        env,
      );
      expect(ran).toMatchObject({ code: 0 });
      return JSON.parse(ran.stdout) as HistoryJson;
    },
  };
}

/** Takes the lock again as soon as it is released. Returns the owner of each hold. */
export async function holdWithRedisPy(
  target: string,
  name: string,
  count: number,
  holdMs: number,
): Promise<readonly string[]> {
  const library = { module: 'redis', debian: 'python3-redis', pypi: 'redis' };
  const { file, args } = pythonClient(library, 'redis-py-holds.py', [
    target,
    name,
    String(count),
    String(holdMs),
  ]);
  const { stdout } = await promisify(execFile)(file, args);
  return stdout.trimEnd().split('\n');
}
