/**
 * The script: the trials of a situation that are likeliest to show damage, and so run first. A stops before its
 * first write, its last write, each write that follows a read, and its release. B then runs to its end, or stops
 * before its own first write. A script that passes shows nothing about the other trials.
 */
import type { PausePoint, TrialSpec } from '../../chaos/model/app-report.ts';
import { replacesPrimary } from '../../chaos/fault-table/table.ts';
import { unawaitedLeaseMs } from '../testbed/timing.ts';
import { isReplicaWait } from './lose-primary.ts';
import type { FinishedTrial, ProgramFacts } from './strategy.ts';

/** @param plans the planned trials of one fault */
export function scriptedTrials(
  plans: readonly TrialSpec[],
  program: ProgramFacts,
): readonly TrialSpec[] {
  const stops = stopsOf(program);
  const commit = unconfirmableCommit(program, stops.at(-1));
  // One pause between the requests of a leader shows whether it notices the loss of its lock.
  const idle = plans.find(({ timing }) => timing === 'after');
  const scripted = plans.filter((plan) => {
    const { fault, point, timing, variant } = plan;
    if (timing !== undefined) return plan === idle;
    // Under a server fault, A's release also comes late in each trial that stops B.
    const isRelease = fault === 'pause' && point.lockEffect === 'release' && point.occurrence === 1;
    const isCommit = point === commit && !replacesPrimary(fault);
    return variant !== undefined || isRelease || isCommit || stops.includes(point);
  });
  return scripted.length > 0 ? scripted : plans.slice(0, 1);
}

/** Whether a follow-up stops B before its first write. If B finds the work done, it is stopped only to meet the release of A. */
export function isScriptedPair(
  { point, timing, pair }: TrialSpec,
  singles: readonly FinishedTrial[],
  program: ProgramFacts,
): boolean {
  const single = singles.find(
    ({ report }) => report.point.id === point.id && report.timing === timing,
  );
  const { pairs = [] } = single?.outcome ?? {};
  const first = workOf(pairs, program).find(({ dataUse }) => dataUse === 'write');
  return pair?.id === (first ?? (point.lockEffect === 'release' ? pairs[0] : undefined))?.id;
}

/** A loop counts once. */
function workOf(points: readonly PausePoint[], program: ProgramFacts): readonly PausePoint[] {
  return points.filter(
    (point) =>
      point.dataUse !== undefined &&
      point.occurrence === 1 &&
      point.lockEffect === undefined &&
      !isReplicaWait(point, program),
  );
}

/**
 * If the lease is too long to wait for, only a request that A has already sent convicts it. A could check its
 * deadline before the commit of its last write, so it also stops before that commit.
 */
function unconfirmableCommit(
  { points, profile: { leaseMs = Infinity } }: ProgramFacts,
  lastWrite: PausePoint | undefined,
): PausePoint | undefined {
  if (lastWrite === undefined || leaseMs < unawaitedLeaseMs) return undefined;
  return points
    .slice(points.indexOf(lastWrite))
    .findLast(({ writes, dataUse, begins }) => writes && dataUse === undefined && begins !== true);
}

function stopsOf(program: ProgramFacts): readonly PausePoint[] {
  const work = workOf(program.points, program);
  const writes = work.filter(({ dataUse }) => dataUse === 'write');
  return writes.filter(
    (write, at) =>
      at === 0 || at === writes.length - 1 || work[work.indexOf(write) - 1]?.dataUse === 'read',
  );
}
