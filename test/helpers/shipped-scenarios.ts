/** Shipped scenarios by the built program, once each: each must pass, its faults proven and its control red. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { fencepost } from './fencepost.ts';

/** Registers hooks that make and remove the folder of a file's runs. @returns it, inside tests */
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

/** Registers one test a column, in which its scenarios run a few at a time. */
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

/** The scenario of one fault, a column on which it runs, and what the run says of the fault. */
export type FaultRow = readonly [scenario: string, column: string, evidence: RegExp];

/** Registers one test a row. */
export function describeFaultScenarios(rows: readonly FaultRow[]): void {
  const folder = useFolder();
  test.each(rows)(
    '%s passes on %s, its fault proven and its control red',
    async (name, column, evidence) => {
      const env = { XDG_STATE_HOME: join(folder(), 'state') };
      const args = ['run', scenarioFile(name), '--lab', '--matrix', column, '--out', folder()];
      const ran = await fencepost(args, env);
      expect(ran.code, ran.stdout + ran.stderr).toBe(0);
      expect(ran.stdout).toMatch(evidence);
      expect(ran.stdout).toContain('every fault proven');
    },
  );
}
