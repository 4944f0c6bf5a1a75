/**
 * Lets the real scheduler choose the trials of `run core` for a job, and runs each of them in the model. That
 * takes milliseconds. It tests which orderings run, but neither how they are executed nor how they are judged.
 */
import { vi } from 'vitest';
import type { Baseline } from '../../../../src/app-test/baseline/baseline.ts';
import { pointsAfterTakeover } from '../../../../src/app-test/strategies/pairs.ts';
import { selectPoints } from '../../../../src/app-test/strategies/points.ts';
import { courseOf } from '../../../../src/app-test/strategies/real-pause.ts';
import type { TrialState } from '../../../../src/app-test/strategies/state.ts';
import type { FinishedTrial } from '../../../../src/app-test/strategies/strategy.ts';
import { ServerSets } from '../../../../src/app-test/sweep/server-sets.ts';
import { Scheduler, type SchedulerOptions } from '../../../../src/app-test/sweep/scheduler.ts';
import { TrialRunner, type SharedState } from '../../../../src/app-test/sweep/trial-runner.ts';
import type { KeptProcesses } from '../../../../src/app-test/reuse/kept-processes.ts';
import type { Testbed } from '../../../../src/app-test/testbed/testbed.ts';
import type { TrialReport, TrialSpec } from '../../../../src/chaos/model/app-report.ts';
import { trialId } from '../../../../src/chaos/model/trial-names.ts';
import { program } from '../../../unit/app-test/fake-executor.ts';
import { leaseMs } from './job.ts';
import type { SentRequest } from './model-instance.ts';
import { longPauseMs, situations, type Model, type Outcome, type Situation } from './model.ts';
import { recorded } from './replay-requests.ts';

/** @returns the outcomes of the trials that the scheduler ran in each situation */
export async function replayScheduler(model: Model): Promise<ReadonlyMap<string, Outcome[]>> {
  const baseline = baselineOf(model);
  const outcomes = new Map<string, Outcome[]>(situations.map((situation) => [situation, []]));
  const runner = vi.spyOn(TrialRunner.prototype, 'run').mockImplementation((plan) => {
    const outcome = runInModel(model, plan);
    outcomes.get(plan.fault)?.push(outcome);
    return Promise.resolve(finishedTrial(plan, outcome, baseline));
  });
  const testbed = { file: {}, signal: new AbortController().signal, onProgress: () => undefined };
  const options = { failFast: false, naturalExpiry: false, endsAtMs: Infinity };
  const waitsAside = { delay: false, pause: false };
  try {
    await new Scheduler(
      testbed as unknown as Testbed,
      baseline,
      options as SchedulerOptions & SharedState,
      { sets: new ServerSets({} as KeptProcesses), active: 1, waitsAside },
    ).run();
  } finally {
    runner.mockRestore();
  }
  return outcomes;
}

function baselineOf({ usualRequests }: Model): Baseline {
  const usual = recorded('A', usualRequests).flatMap(({ point }) => point ?? []);
  const { points, stable } = selectPoints([usual, usual]);
  const facts = program({ points, stable, profile: { leaseMs } });
  return { ...facts, faults: situations, namedFaults: ['pause'], work: [] } as unknown as Baseline;
}

function runInModel(model: Model, { fault, point, pair, variant }: TrialSpec): Outcome {
  const situation = fault as Situation;
  const pauseMs = variant === 'real-pause' ? longPauseMs : 0;
  const sentByA = positionOf(point.id, model.usualRequests);
  const single = model.run(situation, { sentByA, sentByB: Infinity, pauseMs });
  if (pair === undefined) return single;
  const sentByB = positionOf(pair.id, single.requests.B);
  return model.run(situation, { sentByA, sentByB, pauseMs });
}

function positionOf(id: string, sent: readonly SentRequest[]): number {
  const position = recorded('A', sent).findIndex(({ point }) => point?.id === id);
  if (position === -1) throw new Error(`the job does not send ${id}`);
  return position;
}

/** Every trial is reported as passed, so that none needs a confirmation. */
function finishedTrial(plan: TrialSpec, { requests }: Outcome, baseline: Baseline): FinishedTrial {
  const [A, B] = [recorded('A', requests.A), recorded('B', requests.B)];
  const state = { takeoverMs: -Infinity, B: { requests: B, finished: true } };
  const report = { ...plan, id: trialId(plan), outcome: 'passed', violations: [], tookMs: 0 };
  return {
    report: report as unknown as TrialReport,
    outcome: { outcome: 'passed', pairs: pointsAfterTakeover(state as TrialState, baseline) },
    course: courseOf([...A, ...B], baseline),
  };
}
