import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { databaseLock } from '../../../src/app-test/record/trial.ts';
import { allSavedText, expectExit, fixture, trialBefore } from '../../helpers/app-harness.ts';

it('detects a B that waits for a row lock, and a held request that is never delivered', async () => {
  const report = await expectExit(
    0,
    fixture('ledger.yaml'),
    '--fault',
    'pause',
    '--max-pairs',
    '1',
  );
  expect(report.points.map(({ request }) => request.split(' ')[0])).toEqual([
    'BEGIN',
    'INSERT',
    'UPDATE',
    'COMMIT',
    'EVAL',
  ]);
  const commit = trialBefore(report, 'COMMIT');
  expect(report.trials.find(({ id }) => id === commit)).toMatchObject({
    outcome: 'passed',
    blocked: databaseLock,
  });
  expect(allSavedText(report.out)).not.toContain('private-parameter');

  const text = readFileSync(fixture('ledger.yaml'), 'utf8');
  const spec = parse(
    text
      .replace('ledger.js', `${JSON.stringify(fixture('ledger.js'))}, idle-timeout`)
      .replace('30000', '3000'),
  ) as object;
  const closed = await expectExit(3, spec, '--only', commit, '--natural-expiry');
  expect(closed.codes).toEqual(['not-delivered']);
  expect(closed.trials).toMatchObject([{ delivered: false }]);
});
