/**
 * Runs bundled scenarios through the built CLI. Each must pass with its faults proven and its
 * controls failing as expected.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { fencepost } from './fencepost.ts';

/** Registers hooks that create and remove a run folder. Call the result only inside tests. */
function useFolder(): () => string {
  let folder = '';
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'fencepost-scenarios-'));
  });
  afterAll(() => {
    rmSync(folder, { recursive: true });
  });
  return () => folder;
}

export const scenarioFile = (name: string): string =>
  fileURLToPath(new URL(`../../scenarios/${name}.yaml`, import.meta.url));

const report = z.object({
  cells: z.array(
    z.object({ scenario: z.string(), outcome: z.string(), problems: z.array(z.string()) }),
  ),
});

async function runOnce(
  names: readonly string[],
  column: string,
  folder: string,
): Promise<z.infer<typeof report>['cells']> {
  const args = ['--lab', '--matrix', column, '-o', 'json', '--out', folder];
  const ran = await fencepost(['run', ...names.map(scenarioFile), ...args], {
    XDG_STATE_HOME: join(folder, 'state'),
  });
  expect([0, 3], ran.stdout + ran.stderr).toContain(ran.code);
  return report.parse(JSON.parse(ran.stdout)).cells;
}

/** Registers one test per column, which runs its scenarios a few at a time. */
export function describeScenarios(columns: Readonly<Record<string, readonly string[]>>): void {
  const folder = useFolder();
  test.each(Object.entries(columns))(
    'the scenarios of %s pass, each with its faults proven and a violation seen',
    async (column, names) => {
      const cells = await runOnce(names, column, folder());
      expect(cells.filter(({ outcome }) => outcome !== 'passed')).toEqual([]);
      expect(cells).toHaveLength(names.length);
    },
  );
}

/** Replaces the list in the file that `run init` writes. */
export function withFaults(text: string, faults: string): string {
  return text.replace(/^faults: .*/m, `faults: [${faults}]`);
}
