/** Lets one instance of a timer tick on, to see all its locks, when its work ends, and what never stops changing. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { lockChannel, type InstanceName } from '../../chaos/model/app-report.ts';
import { changedFields, type FieldChange } from '../engine/data-fields.ts';
import { readDataState, type DataState } from '../engine/data-state.ts';
import type { Executor } from '../engine/executor.ts';
import type { Instance } from '../instance/instance.ts';
import { LockDiscovery, type IdentifiedLock } from '../lock/discovery.ts';
import { expires, type InstanceGrant } from '../lock/grant.ts';
import { ignoreInconclusive } from '../../chaos/services/inconclusive.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { drainMs, idleMs, tickWatchMs } from '../testbed/timing.ts';
import { baselineRun } from './serial-sequences.ts';

export type TimedChange = FieldChange & { readonly atMs: number };

export interface WorkEnd {
  /** When it last took a new lock, or changed data other than the counters. */
  readonly workedMs: number;
  /** The fields that went on changing after that. */
  readonly counters: readonly FieldChange[];
}

export interface LoneRun extends IdentifiedLock, WorkEnd {
  readonly instance: Instance;
  readonly lockNames: readonly string[];
  /** The grants of what `otherNames` names. */
  readonly otherGrants: readonly InstanceGrant[];
  readonly changes: readonly FieldChange[];
  /** Its work had ended well before the run did. */
  readonly hasSettled: boolean;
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
  lockRows: string | undefined,
): Promise<LoneRun> {
  const { store, file, services } = testbed;
  const discovery = new LockDiscovery(store, file.lock.name);
  const scope = await discovery.initialScope(testbed.live);
  const executor = baselineRun(
    testbed,
    { scope, profile: undefined },
    name === 'A' ? 'ticks' : 'ticks-b',
  );
  const identify = (): IdentifiedLock => discovery.identify(executor.tracker.grants, true);
  executor.completion.watch.needsMoreRounds = () => true;
  try {
    await executor.setUp([name]);
    if (lockRows !== undefined) await services.get(lockChannel)?.sql?.execute(lockRows);
    const initial = await readWork(executor);
    const instance = await executor.start(name);
    const changes = await watchChanges(executor, instance, initial, () => identify().grants);
    const lock = identify();
    const end = workEndOf(lock.grants, changes, performance.now());
    return {
      ...lock,
      ...end,
      instance,
      changes,
      lockNames: discovery.namesOf(lock.grants),
      otherGrants: executor.tracker.grants.filter(({ record }) =>
        lock.otherNames.includes(store.nameOf(record)),
      ),
      hasSettled: performance.now() - end.workedMs > settleMs && !instance.program.closed,
    };
  } finally {
    await executor.close(identify().scope);
  }
}

/** Reads the data whenever the instance has written and is between two critical sections. */
async function watchChanges(
  executor: Executor,
  { valve: { trace }, program }: Instance,
  initial: DataState | undefined,
  grantsSoFar: () => readonly InstanceGrant[],
): Promise<readonly TimedChange[]> {
  const changes: TimedChange[] = [];
  let [data, readMs] = [initial, 0];
  const hasSeenAll = async (): Promise<boolean> => {
    const [grants, count, atMs] = [grantsSoFar(), trace.exchanges.length, performance.now()];
    if (program.closed || count > maxRequests) return true;
    if (grants[0] === undefined || grants.some(({ toMs }) => toMs === undefined)) return false;
    if (trace.writeMs > readMs) {
      const next = await readWork(executor);
      if (trace.exchanges.length > count || trace.writeMs > atMs) return false;
      changes.push(...changedFields(data, next).map((change) => ({ ...change, atMs })));
      [data, readMs] = [next, atMs];
    }
    const { fromMs } = grants[0];
    const workMs = workEndOf(grants, changes, atMs).workedMs - fromMs;
    return atMs - fromMs > Math.max(tickWatchMs, 2 * workMs + settleMs);
  };
  await executor.waitFor(() => grantsSoFar().length > 0 || program.closed, undefined, drainMs);
  await executor.waitFor(hasSeenAll, tickWatchMs + executor.testbed.file.app.timeout, drainMs);
  return changes;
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
