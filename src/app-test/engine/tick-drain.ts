/** Lets a timer finish its work before a run is judged: it ticks on until a whole round changes nothing. */
import { amount, listOf } from '../../base/domain/amount.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Instance } from '../instance/instance.ts';
import { lateTimerMs, lockPollMs, maxOutwaitedLeaseMs } from '../testbed/timing.ts';
import { ignoreMatcher } from '../verdict/tables.ts';
import { changedFields } from './data-fields.ts';
import type { DataState } from './data-state.ts';
import type { Completion } from './completion.ts';
import type { PollingRun } from './lease-end.ts';
import { incidentalNames, tickCyclesOf } from './incidental-writes.ts';

/** What the drain needs of an executor. */
interface Run extends PollingRun {
  readonly instances: readonly Instance[];
  readonly completion: Completion;
  readData(isRequired: boolean): Promise<DataState | undefined>;
  until(condition: () => boolean): Promise<boolean>;
  timeoutOf(instance: Instance): Inconclusive;
}

/** In addition to twice the rounds that a lone instance needs. */
const spareRounds = 5;

/** The data at the end of the last drain of a run. */
const drained = new WeakMap<Run, DataState | undefined>();

/** Whether the service is a timer whose further ticks can be waited for, and change nothing once its work is done. */
export function canTickOn({ completion }: Run): boolean {
  const cycles = tickCyclesOf(completion.watch.known.profile);
  return cycles.length > 0 && cycles.every(({ plan }) => plan?.periodMs !== undefined);
}

/** Runs at least one more round. @throws {Inconclusive} */
export function tickOn(executor: Run): Promise<void> {
  drained.delete(executor);
  return drainTicks(executor);
}

/** Only one instance ticks at a time, so no acquire is refused, and the drain has no race of its own. @throws {Inconclusive} */
export async function drainTicks(executor: Run): Promise<void> {
  if (!canTickOn(executor)) return;
  const { profile } = executor.completion.watch.known;
  const plans = tickCyclesOf(profile).map(({ plan }) => plan);
  const isIncidental = ignoreMatcher(incidentalNames(profile));
  const changesBetween = (before?: DataState, after?: DataState): readonly string[] =>
    changedFields(before, after).flatMap(({ field }) => (isIncidental('', field) ? [] : field));
  const maxRounds = 2 * Math.max(...plans.map((plan) => plan?.workRounds ?? 0)) + spareRounds;
  let data = await executor.readData(false);
  if (drained.has(executor) && changesBetween(drained.get(executor), data).length === 0) return;
  let changes: readonly string[] = [];
  let lastFailed: Instance | undefined;
  for (let round = 0; round < maxRounds; round += 1) {
    const instance = await nextToTick(executor, lastFailed);
    if (instance === undefined) return;
    const { exchanges } = instance.valve.trace;
    const [before, count] = [data, exchanges.length];
    const isComplete = await runRound(executor, instance);
    lastFailed = isComplete ? undefined : instance;
    data = await executor.readData(false);
    changes = changesBetween(before, data);
    if (!isComplete || changes.length > 0) continue;
    // The round has only shown that no work is left, so its requests are no points.
    for (const one of exchanges.slice(count))
      Object.assign(one, { ordinal: 0, occurrence: 0, isBackground: true });
    drained.set(executor, data);
    return;
  }
  throw notDrained(
    `after ${amount(maxRounds, 'further tick')}, ${changes.length > 0 ? `it still changed ${listOf(changes)}` : 'none had run all its jobs'}`,
  );
}

function notDrained(reason: string): Inconclusive {
  return new Inconclusive(
    'not-drained',
    `the service did not finish its work: ${reason}`,
    'The data is judged when a whole tick changes nothing. Check the output of the instances for work that fails or repeats in every tick.',
  );
}

/** @returns undefined if no instance runs, or if a lock that was left behind would refuse it for long @throws {Inconclusive} */
async function nextToTick(
  executor: Run,
  lastFailed: Instance | undefined,
): Promise<Instance | undefined> {
  const { tracker, instances } = executor;
  const isFree = async (): Promise<boolean> => {
    if (tracker.held.length > 0) await tracker.refresh();
    return tracker.held.length === 0;
  };
  const endsSoon = tracker.held.every(
    ({ leaseMs = Infinity }) => leaseMs <= maxOutwaitedLeaseMs.implied,
  );
  if (!(await executor.waitFor(isFree, endsSoon ? lateTimerMs : 0, lockPollMs))) return undefined;
  const candidates = (): readonly Instance[] => {
    const running = instances.filter(
      ({ program, valve, isStopping }) =>
        program.ended === undefined && !isStopping && !valve.isHolding && !valve.isSuspending,
    );
    return running.length > 1 ? running.filter((one) => one !== lastFailed) : running;
  };
  const waiting = (): Instance | undefined =>
    candidates().findLast(({ process }) => process.valves.hasWaitingRequests);
  if (await executor.waitFor(() => candidates().length === 0 || waiting() !== undefined))
    return waiting();
  throw notDrained('no instance began another tick');
}

/** @returns whether all its jobs have run @throws {Inconclusive} */
async function runRound(executor: Run, instance: Instance): Promise<boolean> {
  const { completion } = executor;
  const isComplete = completion.unit.repeat?.(instance);
  if (!(await executor.until(() => completion.isFinished(instance))))
    throw executor.timeoutOf(instance);
  return isComplete?.() === true;
}
