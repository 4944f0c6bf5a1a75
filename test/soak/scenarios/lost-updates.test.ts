/**
 * With a 2 s lease and a pause of over 5 s, an unfenced lock loses an update with every seed. A
 * fenced lock never does.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { fencepost } from '../../helpers/fencepost.ts';

const seeds = 20;
let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-updates-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

const run = z.object({
  cells: z.array(
    z.object({
      seed: z.string(),
      problems: z.array(z.string()),
      main: z.object({
        faults: z.array(
          z.object({ fault: z.string(), beganAtMs: z.number(), endedAtMs: z.number().optional() }),
        ),
        invariants: z.array(z.object({ invariant: z.string(), verdict: z.string() })),
      }),
    }),
  ),
});

/** Returns the `last-update-kept` verdict for each seed. */
async function verdictsOf(name: string, seed: number): Promise<ReadonlyMap<string, string>> {
  const file = fileURLToPath(new URL(`../../../scenarios/${name}.yaml`, import.meta.url));
  const args = ['--lab', '--repeat', String(seeds), '--vary-seed', '--seed', `${name}-${seed}`];
  const ran = await fencepost(
    ['run', file, ...args, '-o', 'json', '--out', join(folder, `${name}-${seed}`)],
    { XDG_STATE_HOME: join(folder, 'state') },
  );
  const { cells } = run.parse(JSON.parse(ran.stdout));
  expect(cells.flatMap(({ problems }) => problems)).toEqual([]);
  for (const { main } of cells) {
    const pause = main.faults.find(({ fault }) => fault === 'pause');
    expect((pause?.endedAtMs ?? 0) - (pause?.beganAtMs ?? 0)).toBeGreaterThan(5000);
  }
  return new Map(
    cells.map(({ seed: own, main }) => [
      own,
      main.invariants.find(({ invariant }) => invariant === 'last-update-kept')?.verdict ?? '',
    ]),
  );
}

test.each([
  ['lost-update', 'violated'],
  ['lost-update-refused', 'held'],
])(`%s: the last update is %s with each of ${seeds} seeds`, async (name, verdict) => {
  const found = await verdictsOf(name, 1);
  expect(found.size).toBe(seeds);
  expect([...found].filter(([, one]) => one !== verdict)).toEqual([]);
});
