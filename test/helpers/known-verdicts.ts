/** The programs whose right verdicts are known, and the saved records of their trials. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import type { BaselineRecord } from '../../src/app-test/record/result.ts';
import type { TrialFacts } from '../../src/app-test/record/trial.ts';
import type { AppReport } from '../../src/chaos/model/app-report.ts';

const appFile = (path: string) =>
  fileURLToPath(new URL(`../programs/apps/${path}`, import.meta.url));
const fixture = (path: string) => fileURLToPath(new URL(`../fixtures/${path}`, import.meta.url));

export const knownVerdicts = ['verdicts', 'reports', 'timing'].flatMap((group) =>
  readFileSync(appFile(`${group}/expected.tsv`), 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => {
      const [folder = '', file = '', options, exit = '', invariant, cause, trial] = line
        .split('\t')
        .map((field) => (field === '-' ? undefined : field));
      const name = `${group}/${folder}/${file.replace('.yaml', '')}`;
      return {
        ...{ name, invariant, cause, trial, file: appFile(`${name}.yaml`) },
        options: options?.split(' ') ?? [],
        exitCodes: exit.split('|').map((code) => Number.parseInt(code, 10)),
        /** Why it is inconclusive, as in `3:no-takeover`. */
        problem: exit.split(':')[1],
      };
    }),
);

export interface SavedTest {
  faults: string[];
  trials: (TrialFacts & { id: string })[];
  /** By the path that a trial names. */
  baselines: Record<string, BaselineRecord>;
}

const savedPath = (name: string) => fixture(`trial-records/${name.replaceAll('/', '.')}.json.br`);

export function readRecords(runFolder: string): SavedTest {
  const read = (path: string): unknown => JSON.parse(readFileSync(join(runFolder, path), 'utf8'));
  const report = read('run.json') as AppReport;
  const trials = report.trials.map(({ record = '' }) => read(record) as SavedTest['trials'][0]);
  const baselines = trials.map(
    ({ baseline }) => [baseline, read(baseline) as BaselineRecord] as const,
  );
  return { faults: [...report.faults], trials, baselines: Object.fromEntries(baselines) };
}

/** Leaves out the verdicts, so that a test cannot take them from the file. */
export function saveRecords(name: string, { trials, ...test }: SavedTest) {
  const conclusions = ['outcome', 'violations'];
  const facts = trials.map((trial) =>
    Object.fromEntries(Object.entries(trial).filter(([key]) => !conclusions.includes(key))),
  );
  mkdirSync(dirname(savedPath(name)), { recursive: true });
  writeFileSync(savedPath(name), brotliCompressSync(JSON.stringify({ ...test, trials: facts })));
}

export const savedNames = () =>
  readdirSync(fixture('trial-records')).map((file) => file.replace('.json.br', ''));

export function savedRecords(name: string) {
  return JSON.parse(brotliDecompressSync(readFileSync(savedPath(name))).toString()) as SavedTest;
}
