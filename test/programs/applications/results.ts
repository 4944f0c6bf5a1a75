/** What the tests of the applications measured, saved in build/applications. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { operationName } from '../../../src/chaos/model/operation-pairs.ts';
import type { RaceCounts } from './plain-races.ts';

export function testResultOf(report: AppReport) {
  const { operations, outcome, scope, trials, tookMs, problems, gaps } = report;
  const pairs = operations?.map(({ A, B, outcome }) => ({
    name: [A, B].map(operationName).sort().join('/'),
    outcome,
  })) ?? [{ name: 'trigger', outcome }];
  const namesOf = (...outcomes: string[]) => [
    ...new Set(pairs.filter((pair) => outcomes.includes(pair.outcome)).map(({ name }) => name)),
  ];
  return {
    operations: operations === undefined ? 1 : (scope?.operations.length ?? 0),
    raced: namesOf('passed', 'violated'),
    violated: namesOf('violated'),
    undecided: namesOf('inconclusive', 'not-run', 'interrupted'),
    problems: problems.map(({ code, message }) => `${code}: ${message}`),
    limited: gaps.map(({ text }) => text).filter((gap) => gap.includes('Raise --max-')),
    trials: trials.length,
    tookMs,
  };
}

interface Results {
  readonly test: ReturnType<typeof testResultOf>;
  readonly races: Readonly<Record<string, RaceCounts>>;
}

const folder = 'build/applications';

export function saveResult<K extends keyof Results>(name: string, kind: K, result: Results[K]) {
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/${name}.${kind}.json`, `${JSON.stringify(result, undefined, 2)}\n`);
}

export function savedResult<K extends keyof Results>(name: string, kind: K) {
  return JSON.parse(readFileSync(`${folder}/${name}.${kind}.json`, 'utf8')) as Results[K];
}
