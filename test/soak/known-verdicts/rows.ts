/** Runs the programs whose right verdicts are known. WRITE_FIXTURES=1 saves the records of their trials. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { expectExit, startTest } from '../../helpers/app-harness.ts';
import { knownVerdicts, readRecords, saveRecords } from '../../helpers/known-verdicts.ts';
import { fewPairs, fewTrialsOf, isFullSoak } from '../size.ts';

const savesRecords = process.env.WRITE_FIXTURES === '1';

/** These rows use syntax that MySQL lacks, such as `WITH SYSTEM VERSIONING`. */
const lacksServer = (name: string) =>
  name.includes('/mariadb-') && (process.env.SOAK_SERVERS ?? '').includes('mysql-server');

/** Registers a test for each row of one fixture folder, so that the folders can run side by side. */
export function testRows(folder: 'verdicts' | 'reports' | 'timing'): void {
  for (const row of knownVerdicts)
    if (row.name.startsWith(`${folder}/`))
      it.skipIf(lacksServer(row.name))(row.name, () => expectVerdict(row));
}

type Row = (typeof knownVerdicts)[number];

/** `npm test` judges the saved records of all the trials of a program, so a few are enough here. */
function selectionOf({ name, options, exitCodes, cause, trial }: Row): readonly string[] {
  const whole = [...options, ...(cause ? [] : ['--fail-fast'])];
  if (isFullSoak || savesRecords) return whole;
  if (trial !== undefined) return ['--only', trial];
  if (!exitCodes.includes(0)) return whole;
  const hasDefaultFaults = name.startsWith('reports/') && options.length === 0;
  return [...whole, ...(hasDefaultFaults ? fewTrialsOf('overlap,pause') : fewPairs)];
}

async function expectVerdict(row: Row): Promise<void> {
  const { name, file, exitCodes, invariant, cause, problem } = row;
  const selection = selectionOf(row);
  const { out, ended } = startTest(file, ...selection);
  const { code, stdout, stderr } = await ended;
  const folder = join(out, 'latest');
  expect(exitCodes, stdout + stderr).toContain(code);
  const { findings, problems } = JSON.parse(
    readFileSync(join(folder, 'run.json'), 'utf8'),
  ) as AppReport;
  if (problem && code === 3)
    expect(
      problems.map((one) => one.code),
      stdout,
    ).toContain(problem);
  if (invariant && code !== 3)
    expect(
      findings.map((one) => one.invariant),
      stdout,
    ).toContain(invariant);
  if (cause) {
    const { trial = '' } = findings.find((one) => one.cause?.code === cause) ?? {};
    expect(trial, stdout).not.toBe('');
    if (!selection.includes('--only')) {
      const replay = await expectExit(1, file, '--only', trial);
      expect(replay.findings.map((one) => one.cause?.code)).toContain(cause);
    }
  }
  if (savesRecords) saveRecords(name, readRecords(folder));
}
