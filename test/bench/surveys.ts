/** The surveys of public software. Each is a Vitest file in `surveys/`, which compares its results with the known ones. */
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { UsageError } from '../../src/base/domain/errors.ts';

export interface Survey {
  readonly name: string;
  /** One sentence for `--help`. */
  readonly about: string;
}

export const surveys: readonly Survey[] = [
  {
    name: 'applications',
    about: 'survey: whole public applications, and their races without fencepost',
  },
  { name: 'sql-reader', about: 'survey: the SQL readers on the statements of those applications' },
  { name: 'public-software', about: 'survey: public queues, schedulers and leaders' },
  { name: 'lock-libraries', about: 'survey: the comparison of lock libraries' },
  { name: 'mutants', about: 'survey: the mutants of lock libraries that `test` finds' },
];

interface SurveyOptions {
  /** A pattern for the titles of the cases. */
  readonly rows: string;
  readonly writesPage: boolean;
}

const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/vitest.config.ts'];

/**
 * @returns whether every selected case gave its known result
 * @throws {UsageError} if no case is selected
 */
export function runSurvey({ name }: Survey, { rows, writesPage }: SurveyOptions): boolean {
  const report = `build/surveys/${name}.json`;
  rmSync(report, { force: true });
  const selection = [
    '--project',
    'survey',
    `test/bench/surveys/${name}.survey.ts`,
    '-t',
    rows || '.',
  ];
  const reporters = ['--reporter=verbose', '--reporter=json', `--outputFile.json=${report}`];
  const { status } = spawnSync(process.execPath, [...vitest, ...selection, ...reporters], {
    stdio: 'inherit',
    env: { ...process.env, WRITE_PAGE: writesPage ? '1' : '' },
  });
  if (status !== 0) return false;
  // Vitest also succeeds if it skips every case.
  const { numPassedTests } = JSON.parse(readFileSync(report, 'utf8')) as { numPassedTests: number };
  if (numPassedTests > 0) return true;
  throw new UsageError(`no case of ${name} matches "${rows}"`, { code: 'unknown-benchmark' });
}
