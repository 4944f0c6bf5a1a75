/** Lets one instance of a timer tick on, to see all its locks, when its work ends, and what never stops changing. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { lockChannel, type InstanceName } from '../../chaos/model/app-report.ts';
import { changedFields, type FieldChange } from '../engine/data-fields.ts';
import { readDataState, type DataState } from '../engine/data-state.ts';
import type { Executor } from '../engine/executor.ts';
import type { Instance } from '../instance/instance.ts';
import { expires, type InstanceGrant } from '../lock/grant.ts';
import { ignoreInconclusive } from '../../chaos/services/inconclusive.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { drainMs, idleMs, tickWatchMs } from '../testbed/timing.ts';
import { signaturesOf, type Exchange } from '../traffic/trace.ts';
import { watchSleep } from './first-tick.ts';
import { isChangedByWork, type DataReading } from './tick-counters.ts';
import { startWatched, warmUp, type WarmUp } from './warm-up.ts';

export type TimedChange = FieldChange & { readonly atMs: number };

export interface WorkEnd {
  /** When it last took a new lock, or changed data other than the counters. */
  readonly workedMs: number;
  /** The fields that went on changing after that. */
  readonly counters: readonly FieldChange[];
}

export interface LoneRun extends WorkEnd {
  readonly run: WarmUp;
  /** Without those that had to be sent again, because a script was not loaded yet. */
  readonly exchanges: readonly Exchange[];
  /** The grants of what `otherLockNames` names. */
  readonly otherGrants: readonly InstanceGrant[];
  readonly changes: readonly FieldChange[];
  /** The counters that the work changes in another way than an idle tick does. */
  readonly businessFields: readonly string[];
  /** Its work had ended well before the run did. */
  readonly hasSettled: boolean;
}

interface Watched extends WorkEnd, Pick<LoneRun, 'exchanges' | 'changes' | 'hasSettled'> {
  readonly readings: readonly DataReading[];
  /** Those of any record. */
  readonly grants: readonly InstanceGrant[];
}

const maxRequests = 5000;
/** Fewer changes of a field may be those of a few items of work. */
const minCounterChanges = 3;
/** The silence after the work, beyond the length of that work. A job that ran late then runs again. */
const settleMs = 1.5 * idleMs;

/** @param lockRows an SQL script that runs first @throws {Inconclusive} */
export async function runAlone(
  testbed: Testbed,
  name: InstanceName,
  lockRows?: string,
): Promise<LoneRun | undefined> {
  let watched: Watched | undefined;
  const watch = async (executor: Executor): Promise<Instance> => {
    executor.completion.watch.needsMoreRounds = () => true;
    if (lockRows !== undefined) await testbed.services.get(lockChannel)?.sql?.execute(lockRows);
    const initial = await readWork(executor);
    const instance = await startWatched(executor, name);
    watched = await watchChanges(executor, instance, initial);
    return instance;
  };
  const run = await warmUp(testbed, name, { label: 'ticks', watch, ofEveryJob: true });
  if (watched === undefined || run.noLock !== undefined) return undefined;
  const { grants, readings, ...seen } = watched;
  return {
    ...seen,
    run,
    otherGrants: grants.filter(({ record }) =>
      run.otherLockNames.includes(testbed.store.nameOf(record)),
    ),
    businessFields: seen.counters.flatMap((one) =>
      isChangedByWork(one, { ...seen, readings, grants: run.grants }) ? one.field : [],
    ),
  };
}

/** Reads the data whenever the instance has written and is between two critical sections. */
async function watchChanges(
  executor: Executor,
  instance: Instance,
  initial: DataState | undefined,
): Promise<Watched> {
  const { name, valve, program } = instance;
  const { trace } = valve;
  const { timeout, period = 0 } = executor.testbed.file.app;
  const grantsSoFar = (): readonly InstanceGrant[] => executor.completion.watch.grantsOf(name);
  const changes: TimedChange[] = [];
  const readings: DataReading[] = [{ atMs: 0, state: initial }];
  const readChanges = async (atMs: number): Promise<boolean> => {
    const [last, count] = [readings.at(-1), trace.exchanges.length];
    if (trace.writeMs <= (last?.atMs ?? 0)) return true;
    const state = await readWork(executor);
    if (trace.exchanges.length > count || trace.writeMs > atMs) return false;
    changes.push(...changedFields(last?.state, state).map((change) => ({ ...change, atMs })));
    readings.push({ atMs, state });
    return true;
  };
  let minSilenceMs = settleMs;
  const hasSeenAll = async (): Promise<boolean> => {
    const [grants, atMs] = [grantsSoFar(), performance.now()];
    if (program.closed || trace.exchanges.length > maxRequests) return true;
    if (grants[0] === undefined || grants.some(({ toMs }) => toMs === undefined)) return false;
    if (!(await readChanges(atMs))) return false;
    const { fromMs } = grants[0];
    const { workedMs, counters } = workEndOf(grants, changes, atMs);
    // Only the full watch tells a counter from work that takes several ticks.
    const hasIdled = counters.length === 0 && isIdleFor(period, trace.exchanges, fromMs, workedMs);
    if (hasIdled) minSilenceMs = 0;
    const watchMs = Math.max(tickWatchMs, 2 * (workedMs - fromMs) + settleMs, 2 * period);
    return hasIdled || atMs - fromMs > watchMs;
  };
  const sleep = watchSleep(executor, instance);
  const hasBegun = (): boolean => {
    sleep.poll();
    return grantsSoFar().length > 0 || program.closed;
  };
  await executor.waitFor(hasBegun, undefined, drainMs);
  if (grantsSoFar().length > 0)
    await executor.waitFor(hasSeenAll, tickWatchMs + timeout + 2 * period, drainMs);
  const end = workEndOf(grantsSoFar(), changes, performance.now());
  const hasSettled = performance.now() - end.workedMs > minSilenceMs && !program.closed;
  const exchanges = trace.exchanges.filter(({ reply }) => reply?.status !== 'resend');
  return { ...end, exchanges, changes, readings, hasSettled, grants: executor.tracker.grants };
}

/**
 * Whether the period in the file has passed since the work, with a further tick in it.
 * @param periodMs 0 if the file has none @param lockedMs when the first tick took its lock
 */
function isIdleFor(
  periodMs: number,
  exchanges: readonly Exchange[],
  lockedMs: number,
  workedMs: number,
): boolean {
  if (periodMs === 0 || performance.now() - workedMs < 1.1 * periodMs + drainMs) return false;
  const openers = signaturesOf(exchanges, (one) => one.ordinal > 0 && one.arrivedMs <= lockedMs);
  const later = exchanges.filter(({ arrivedMs }) => arrivedMs > workedMs + periodMs / 2);
  const hasRested = performance.now() - (later.at(-1)?.arrivedMs ?? 0) > drainMs;
  return hasRested && later.some(({ signature }) => openers.includes(signature));
}

/** Until the lock is identified, every key that was written has a grant, and its write looks like an acquire. */
function readWork({ testbed, tracker, exchanges }: Executor): Promise<DataState | undefined> {
  const isLock = (record: string): boolean =>
    tracker.grants.some(
      (one) => one.record === record && one.releasedBy !== undefined && expires(one),
    );
  const others = exchanges.filter(({ request }) => request.records === undefined || request.sql);
  return readDataState({ testbed, exchanges: others, isLock }).catch(ignoreInconclusive);
}

export function workEndOf(
  grants: readonly Pick<InstanceGrant, 'record' | 'fromMs'>[],
  changes: readonly TimedChange[],
  nowMs: number,
): WorkEnd {
  const firstsMs = new Map<string, number>();
  for (const { record, fromMs } of grants) getOrInsert(firstsMs, record, () => fromMs);
  const progressMs = Math.max(
    ...firstsMs.values(),
    ...changes.flatMap(({ consumes, atMs }) => (consumes ? atMs : [])),
  );
  const goesOn = (series: readonly TimedChange[]): boolean => {
    const timesMs = series.map(({ atMs }) => atMs);
    const gapMs = Math.max(...timesMs.map((atMs, at) => atMs - (timesMs[at - 1] ?? atMs)));
    const lastMs = timesMs.at(-1) ?? 0;
    return (
      series.length >= minCounterChanges &&
      (timesMs.at(-2) ?? 0) > progressMs &&
      nowMs - lastMs < 1.25 * gapMs + idleMs / 2
    );
  };
  const all = [...groupBy(changes, ({ field }) => field).values()];
  return {
    workedMs: Math.max(
      progressMs,
      ...all.flatMap((series) => (goesOn(series) ? [] : series.map(({ atMs }) => atMs))),
    ),
    counters: all.filter(goesOn).flatMap((series) => series.slice(0, 1)),
  };
}
