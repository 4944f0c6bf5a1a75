import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { shrinkFailing, type Shrinking } from '../../../../src/scenario-run/engine/shrink-run.ts';
import type { RunReport } from '../../../../src/chaos/model/run-report.ts';

test('reports only the invariants that the reduced scenario violates', async () => {
  const invariants = ['first', 'second'].map((invariant) => ({ invariant, verdict: 'violated' }));
  const report = {
    cells: [{ scenario: 's', column: 'c', round: 1, main: { invariants } }],
  } as unknown as RunReport;
  const text = '{ name: s, steps: [a, b, c, d] }';
  const shrinking = {
    request: { columns: [{ name: 'c' }], seed: '1' },
    context: { folder: 'unused', signal: new AbortController().signal },
    sources: [{ text, scenario: parse(text) as unknown }],
    parse: (candidate: string): unknown => parse(candidate),
    onTry: () => undefined,
  } as unknown as Shrinking;
  const shrunk = await shrinkFailing(report, shrinking, (_, { steps }) =>
    Promise.resolve(steps.length >= 2 ? ['second'] : []),
  );
  expect(shrunk).toMatchObject({ steps: 2, violated: ['second'] });
});
