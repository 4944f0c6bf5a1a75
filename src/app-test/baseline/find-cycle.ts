/** Finds out whether a service without a trigger works in ticks or tasks, and what belongs to neither. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import type { TickCycle } from '../instance/cycle.ts';
import { profileOf } from '../instance/profile.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { lateTimerMs } from '../testbed/timing.ts';
import { isDataWrite, namesWrittenBy, namesOf, type Exchange } from '../traffic/trace.ts';
import { isTransactionControl } from '../traffic/transactions.ts';
import { unitTraitsOf } from '../unit/kinds.ts';
import { ignoreMatcher } from '../verdict/tables.ts';
import { declaredTask, findTask } from './find-task.ts';
import { findTick } from './find-tick.ts';
import { inRounds, withRounds } from './find-rounds.ts';
import { runAlone, type LoneRun } from './lone-run.ts';
import { isLocked, warmUpWithinLease, type WarmUp } from './warm-up.ts';

type Found = Pick<WarmUp, 'instance' | 'grants' | 'startup'> & {
  readonly cycle: TickCycle;
};

/**
 * The first run of an instance, with its cycle if it has one.
 * @param earlier a run that has taken place: with a task from `app.enqueue`, or else a plain one
 * @throws {Inconclusive}
 */
export async function firstRunOf(
  testbed: Testbed,
  name: InstanceName,
  earlier?: WarmUp,
): Promise<WarmUp> {
  const { unit, period, rounds } = testbed.file.app;
  const [task, plain] = earlier?.profile.cycle ? [earlier, undefined] : [undefined, earlier];
  if (unit !== 'tick') return findUnit(testbed, name, { task, plain });
  // A client may create the row of its lock only once, which must be known before the lone run.
  const isLoneFirst = period !== undefined && rounds === 1 && testbed.store.tables === undefined;
  const lone = isLoneFirst ? await runAlone(testbed, name) : undefined;
  const whole = lone && inRounds(lone, bounded);
  return whole ?? withTick(testbed, await warmUpWithinLease(testbed, name, plain), true, lone);
}

async function findUnit(
  testbed: Testbed,
  name: InstanceName,
  { task, plain }: Readonly<Record<'task' | 'plain', WarmUp | undefined>>,
): Promise<WarmUp> {
  const { file } = testbed;
  const { enqueue, takeover, rounds } = file.app;
  // With `takeover`, the user tests the queue's own recovery.
  const hasOneTask = ({ profile }: WarmUp): boolean =>
    (takeover !== undefined && profile.takesLock) || rounds > 1;
  const declared = task ?? (await declaredTask(testbed, name));
  if (declared !== undefined && !hasOneTask(declared) && !leadsWhileIdle(testbed, declared))
    return declared;
  const first = await warmUpWithinLease(testbed, name, plain);
  if (!unitTraitsOf(file).isUnprompted) return first;
  const mayHaveTask = enqueue === undefined && mayBeWorker(first);
  const worker = mayHaveTask ? await findTask(testbed, name, first) : declared;
  if (worker === undefined) return withTick(testbed, first, true);
  return hasOneTask(worker) || leadsWhileIdle(testbed, worker) || locksQueue(testbed, first, worker)
    ? asTermOf(first, worker)
    : { ...worker, asTerm: first };
}

/** The lock that the file names belongs to no task, as that of a scheduler in the worker. */
function leadsWhileIdle({ file }: Testbed, { profile, lockAmong }: WarmUp): boolean {
  const isTaken = lockAmong(() => true).grants.length > 0;
  return file.lock.name !== undefined && isTaken && !profile.takesLock;
}

/** A file without `app.enqueue` may declare a lock for the queue's own requests, which are part of no task. */
function locksQueue({ file, lock }: Testbed, term: WarmUp, task: WarmUp): boolean {
  const isDeclared = file.app.enqueue === undefined && lock !== undefined;
  return isDeclared && term.profile.takesLock && !task.profile.takesLock;
}

/** Only an experiment decides. It is spared a leader, and a timer that writes nothing just before its lock. */
function mayBeWorker(first: WarmUp): boolean {
  const { instance, grants, profile, scope, lockNames } = first;
  if (profile.takesLock && scope.guessed !== true && profile.releases.length === 0) return false;
  const acquire = grants[0]?.acquiredBy;
  const mayTake = (one: Exchange): boolean =>
    one.arrivedMs < (acquire?.arrivedMs ?? 0) &&
    (one.repliedMs ?? 0) > (acquire?.arrivedMs ?? 0) - lateTimerMs &&
    one.request.setup !== true &&
    one.request.effect === 'write' &&
    !isTransactionControl(one);
  const mayBeJobRow =
    acquire?.tableUse !== undefined && lockNames.some((name) => maskName(name) !== name);
  return (
    findTick(first) === undefined || mayBeJobRow || instance.valve.trace.exchanges.some(mayTake)
  );
}

async function withTick(
  testbed: Testbed,
  first: WarmUp,
  mayRepeat: boolean,
  lone?: LoneRun,
): Promise<WarmUp> {
  const found = first.profile.releases.length === 0 ? undefined : findTick(first);
  if (found === undefined) return first;
  if (found.isDoubtful && mayRepeat)
    return withTick(testbed, await warmUpWithinLease(testbed, first.instance.name), false, lone);
  const single = bounded(first, { ...first, ...found });
  return { ...(await withRounds(testbed, single, found.cycle, bounded, lone)), asTerm: first };
}

/** The first run as a term, for a cycle that a later run has refuted. @throws {Inconclusive} */
export async function withoutCycle(testbed: Testbed, run: WarmUp): Promise<WarmUp> {
  if (run.profile.cycle === undefined) return run;
  return asTermOf(run.asTerm ?? (await warmUpWithinLease(testbed, run.instance.name)), run);
}

/** A term has the same queue and start-up. */
function asTermOf(term: WarmUp, { profile }: WarmUp): WarmUp {
  const { leftOut, queueColumns, enqueueing, backlog, startupData } = profile;
  const known = { leftOut, queueColumns, enqueueing, backlog, startupData };
  return { ...term, profile: { ...term.profile, ...known } };
}

/** Describes the run again, without the requests that belong to no unit. */
function bounded(
  first: WarmUp,
  { cycle, instance, grants, startup }: Found,
  exchanges: readonly Exchange[] = instance.valve.trace.exchanges,
): WarmUp {
  const isWork = (one: Exchange): boolean => !startup.includes(one);
  const work = exchanges.filter((one) => one.ordinal > 0 && isWork(one));
  const profile = profileOf(instance, grants, undefined, exchanges.filter(isWork));
  const writes = startup.filter((one) => isDataWrite(one) && one.request.setup !== true);
  const startupData = unusedNames(writes.flatMap(namesWrittenBy), work);
  const isUnused = (one: Exchange): boolean =>
    one.request.sql === undefined &&
    namesWrittenBy(one).every((name) => startupData.includes(name));
  return {
    ...first,
    instance,
    grants,
    startup,
    section: work.filter((one) => isLocked(one, grants)),
    profile: {
      ...profile,
      cycle,
      startupData,
      writesAtStartup: writes.length > 0,
      startupLeavesData: !writes.every(isUnused),
    },
  };
}

/** The names are used as globs, so each must match nothing that the work uses. */
function unusedNames(names: readonly string[], work: readonly Exchange[]): readonly string[] {
  const used = work.flatMap(({ request }) => namesOf(request));
  const isOpaque = work.some(({ request }) => request.sql && request.access?.opaque);
  return [...new Set(names)].filter((name) => {
    if (name.includes('\\') || isOpaque) return false;
    const matches = ignoreMatcher([name]);
    return !used.some((one) => matches('', one));
  });
}
