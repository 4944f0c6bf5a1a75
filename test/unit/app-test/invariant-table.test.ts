/** Under which fault the table of a report lists accepted damage. */
import { expect, test } from 'vitest';
import {
  migrateTestReport,
  type StoredTestReport,
} from '../../../src/chaos/store/migrate-test-report.ts';
import { countedTest, invariantResults } from '../../../src/chaos/result/invariant-results.ts';
import { partial } from '../../helpers/partial.ts';

const damage = { invariant: 'paid-once', kind: 'sql', tolerated: 'It has no fence.' };
const trial = (fault: string, more: object = {}) => ({
  ...{ id: fault, fault, outcome: 'passed', point: {}, violations: [], exercised: ['paid-once'] },
  evidence: [{ source: '', fact: '', holds: true }],
  ...more,
});
const damaged = (fault: string, actualFault?: string) =>
  trial(fault, { outcome: 'violated', violations: [damage], actualFault });

function table(...trials: readonly ReturnType<typeof trial>[]) {
  const report = partial<StoredTestReport>({
    ...{ name: 'job', outcome: 'passed', lock: { system: 'redis', names: [] }, trials },
    ...{ faults: [...new Set(trials.map(({ fault }) => fault))], invariants: ['paid-once'] },
    ...{ skippedFaults: [], points: [], planned: [], confirmations: [], problems: [] },
    findings: trials.flatMap(({ fault, violations }) =>
      violations.map(() => ({ ...damage, fault })),
    ),
  });
  return invariantResults([countedTest(migrateTestReport(report))]).map(
    ({ fault, result, count }) => `${fault} ${result} ${count}`,
  );
}

test('an overlap that became a pause counts as a pause', () => {
  expect(table(trial('overlap'), damaged('overlap', 'pause'), damaged('pause'))).toEqual([
    'overlap held 1',
    'pause accepted 0',
  ]);
  expect(table(damaged('overlap', 'pause'), damaged('pause'))[0]).toBe('overlap not-tested 0');
});

test('damage stays under its planned fault if no other row shows it', () => {
  expect(table(trial('overlap'), damaged('overlap', 'pause'))).toEqual(['overlap accepted 0']);
});

test('a slow holder that lost its lease stays a slow holder', () => {
  expect(table(damaged('slow-holder', 'pause'), damaged('pause'))[0]).toBe(
    'slow-holder accepted 0',
  );
});
