/** The writes that "Not covered" lists. */
import { expect, it } from 'vitest';
import type { Baseline } from '../../../src/app-test/baseline/baseline.ts';
import { planTrials } from '../../../src/app-test/strategies/registry.ts';
import { coverageGaps } from '../../../src/app-test/sweep/coverage.ts';
import type { SchedulerOptions } from '../../../src/app-test/sweep/scheduler.ts';
import { pointOf, Trace } from '../../../src/app-test/traffic/trace.ts';
import type { TrialReport } from '../../../src/chaos/model/app-report.ts';
import { trialId } from '../../../src/chaos/model/trial-names.ts';
import { parseStatements } from '../../../src/systems/sql/postgres/app/parse.ts';
import { describeStatements } from '../../../src/systems/sql/statements/request.ts';

const deletes = (...tables: readonly string[]) => tables.map((table) => `DELETE FROM ${table}`);

/** Two writes under the lock are the points of `crash`. */
function gapsOf(unlocked: readonly string[], maxTrials = Infinity) {
  const trace = new Trace();
  const send = (sql: string, holdsLock: boolean) =>
    trace.add(
      'A',
      'db',
      describeStatements(
        [sql],
        parseStatements(sql, () => false),
      ),
      holdsLock,
    );
  const points = deletes('x', 'y').map((sql) => pointOf(send(sql, true)));
  for (const sql of unlocked) send(sql, false);
  const facts = {
    faults: ['crash'],
    points,
    acquirePoints: [],
    work: trace.exchanges,
    background: new Set(),
    notCovered: [],
  };
  const baseline = facts as unknown as Baseline;
  const trials = planTrials(['crash'], baseline)
    .slice(0, maxTrials)
    .map((spec) => ({ ...spec, id: trialId(spec) }) as TrialReport);
  return coverageGaps(baseline, trials, {} as unknown as SchedulerOptions, []).map(
    ({ text }) => text,
  );
}

it('lists a write without a trial, but no statement that controls a transaction', () => {
  expect(gapsOf(['BEGIN', 'SAVEPOINT a', ...deletes('a'), 'COMMIT', 'BEGIN', 'ROLLBACK'])).toEqual([
    'No trial delayed or interrupted this write: db DELETE FROM a.',
  ]);
});

it('counts more than three in one line', () => {
  expect(gapsOf(deletes('a', 'b', 'c', 'd'))).toEqual([
    'No trial delayed or interrupted 4 writes, such as db DELETE FROM a and db DELETE FROM b.',
  ]);
});

it('lists none if planned trials did not run', () => {
  expect(gapsOf(deletes('a'), 1)).toEqual([]);
});
