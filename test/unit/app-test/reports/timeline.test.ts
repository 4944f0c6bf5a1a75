/** The picture of a trial shows the same steps as its table. */
import { expect, test } from 'vitest';
import { trialTimeline } from '../../../../src/app-test/explain/timeline.ts';
import { schedulePicture } from '../../../../src/app-test/reports/timeline.ts';
import type { TrialReport } from '../../../../src/chaos/model/app-report.ts';
import { savedRecords } from '../../../helpers/known-verdicts.ts';
import { judgeSaved } from '../judge-saved.ts';

function violatedTrials(name: string): readonly TrialReport[] {
  const saved = savedRecords(name);
  return judgeSaved(saved).flatMap((trial, at) => {
    const record = saved.trials[at];
    if (record === undefined || trial.violations.length === 0) return [];
    return { ...trial, ...trialTimeline({ ...record, violations: [] }, 0, trial.steps) };
  });
}

function captionsOf(trial: TrialReport): readonly string[] {
  const picture = schedulePicture(trial).draw();
  if (typeof picture === 'string') throw new Error(picture);
  return [...picture.marks, ...picture.bars, ...picture.bands].map(({ text }) => text);
}

test.each([
  'reports/release-before-commit/faulty',
  'reports/lock-order/faulty',
  'verdicts/cart-deadlock/faulty',
  'applications/oscar/last-item',
  'applications/wagtail/publish',
])('the picture of %s has the steps of the table, in its order and with its marks', (name) => {
  const trials = violatedTrials(name);
  expect(trials).not.toHaveLength(0);
  for (const trial of trials) {
    const steps = (trial.steps ?? []).filter(({ folded }) => folded === undefined);
    expect(trial.events.flatMap(({ id }) => id ?? [])).toEqual(steps.map(({ event }) => event));
    expect(captionsOf(trial).filter((text) => text.startsWith('! '))).toHaveLength(
      steps.filter(({ conflict }) => conflict).length,
    );
  }
});

test('a report without the IDs of events draws every request', () => {
  for (const trial of violatedTrials('reports/release-before-commit/faulty')) {
    const events = trial.events.map((event) => ({ ...event, id: undefined }));
    expect(captionsOf({ ...trial, events })).toHaveLength(events.length);
  }
});
