/** Which trials a later run may take from an earlier one. */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { FinishedTrial } from '../../../src/app-test/strategies/strategy.ts';
import { SavedTrials, type TrialKey } from '../../../src/app-test/sweep/saved-trials.ts';
import { Secrets } from '../../../src/app-test/testbed/secrets.ts';
import type { Tolerance, TolerateEntry } from '../../../src/app-test/verdict/tolerance.ts';
import { readTrialLog, startTrialLog } from '../../../src/chaos/store/trial-log.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { point } from './fake-executor.ts';
import { partial } from '../../helpers/partial.ts';

const header = {
  runId: 'first',
  startedAt: '2026-12-10T12:00:00Z',
  settings: 'digest',
  source: { paths: [], files: {} },
};
const key: TrialKey = {
  plan: { fault: 'pause', point: point('UPDATE') },
  namedFaults: [],
  isConfirmation: false,
};

function savedRun(
  report: object = {},
  isSound = true,
  secrets = new Secrets(),
  tolerance?: Tolerance,
) {
  const runs = scratchFolder();
  const folder = join(runs, 'first');
  mkdirSync(folder);
  startTrialLog(folder, header);
  const usual = { outcome: 'passed', violations: [], record: 'a.json', instances: [] };
  const trial = { report: { ...key.plan, ...usual, ...report }, outcome: {}, tolerance };
  new SavedTrials(folder, []).add(key, partial<FinishedTrial>(trial), isSound, secrets);
  const nextRun = (...tolerate: TolerateEntry[]) =>
    new SavedTrials(
      join(runs, 'second'),
      [readTrialLog(folder, () => true) ?? []].flat(),
      tolerate,
    );
  return { nextRun, file: join(folder, 'finished-trials.jsonl') };
}

test('a saved trial names its run, and points to the files there', () => {
  expect(savedRun().nextRun().find(key)?.report).toMatchObject({
    savedBy: { runId: 'first', startedAt: header.startedAt },
    record: '../first/a.json',
  });
});

test.each<[string, object, boolean, boolean]>([
  ['a pass', {}, true, true],
  ['a pass with a doubtful baseline', {}, false, false],
  ['a timeout', { outcome: 'inconclusive', problem: { code: 'timeout' } }, true, false],
  ['a dropped trial', { dropped: true }, true, false],
  ['the only trial of a fault, which missed its point', { outcome: 'not-reached' }, true, false],
  ['a violation with a doubtful baseline', { outcome: 'violated', violations: [{}] }, false, true],
  [
    'a violation that did not repeat',
    { outcome: 'inconclusive', problem: { code: 'not-repeated' } },
    true,
    true,
  ],
])('decides whether a later run uses %s', (_name, report, isSound, isSaved) => {
  expect(savedRun(report, isSound).nextRun().has(key)).toBe(isSaved);
});

test.each<Partial<TrialKey>>([
  { isConfirmation: true },
  { namedFaults: ['pause'] },
  { operations: { A: 'pay', B: 'refund' } },
])('a saved trial does not count for %j', (change) => {
  const saved = savedRun().nextRun();
  expect(saved.has({ ...key, ...change })).toBe(false);
});

test('a line that was cut off or edited does not count', () => {
  const { nextRun, file } = savedRun({ outcome: 'violated', violations: [{}] });
  appendFileSync(file, '{"sha256":"3f');
  expect(nextRun().earlierCount).toBe(1);
  writeFileSync(file, readFileSync(file, 'utf8').replace('violated', 'passed'));
  expect(nextRun().earlierCount).toBe(0);
});

test('a secret in the name of a key is not saved', () => {
  const secrets = new Secrets();
  secrets.add('correcthorse');
  const { file } = savedRun({ note: 'GET session:correcthorse' }, true, secrets);
  expect(readFileSync(file, 'utf8')).toMatch(/GET session:(?!correcthorse)/);
});

test('a saved violation takes a new entry of tolerate, unless its trial was incomplete', () => {
  const entry = { invariant: ['sum', 'count'], fault: 'lost-lock', reason: 'rare' };
  const violated = { outcome: 'violated', violations: [{ invariant: 'sum' }] };
  const violationsUnder = (more: Partial<Tolerance>) =>
    savedRun(violated, true, undefined, { actual: 'pause', planned: 'pause', ...more })
      .nextRun(entry)
      .find(key)?.report.violations;
  const accepted = [{ invariant: 'sum', tolerated: 'rare', toleratedAs: 'sum+count/lost-lock' }];
  expect(violationsUnder({})).toEqual(accepted);
  expect(violationsUnder({ actual: 'lose-primary', planned: 'lose-primary' })).toEqual(accepted);
  expect(violationsUnder({ actual: 'lose-reply' })).toEqual(violated.violations);
  expect(violationsUnder({ failedToRenew: true })).toEqual(violated.violations);
  expect(violationsUnder({ problem: { code: 'timeout', message: '', hint: '' } })).toBeUndefined();
});
