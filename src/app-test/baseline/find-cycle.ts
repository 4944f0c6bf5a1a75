/** Finds out whether a service without a trigger works in ticks or tasks, and what belongs to neither. */
import type { InstanceName } from '../../domain/run/app-report.ts';
import { Inconclusive } from '../../services/inconclusive.ts';
import type { TaskCycle, TickCycle } from '../instance/cycle.ts';
import { profileOf } from '../instance/profile.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { namesOf, type Exchange } from '../traffic/trace.ts';
import { isDataWrite } from '../traffic/transactions.ts';
import { unitTraitsOf } from '../unit/kinds.ts';
import { ignoreMatcher } from '../verdict/tables.ts';
import { ownLockOf, studyTask } from './find-task.ts';
import { findTick } from './find-tick.ts';
import { withRounds } from './find-rounds.ts';
import { isLocked, warmUpWithinLease, type WarmUp } from './warm-up.ts';

type Found = Pick<WarmUp, 'instance' | 'grants' | 'startup'> & {
  readonly cycle: TickCycle | TaskCycle;
};

/** @returns the first run of an instance, with its cycle if it has one @throws {Inconclusive} */
export async function withCycle(testbed: Testbed, first: WarmUp): Promise<WarmUp> {
  const { file } = testbed;
  const { name } = first.instance;
  if (!unitTraitsOf(file).isUnprompted || first.profile.releases.length === 0) return first;
  if (first.takes.length === 0) return withTick(testbed, name, first, true);
  const task = ownLockOf(first);
  // With `takeover`, the user tests the queue's own recovery.
  if (task === undefined || file.app.takeover !== undefined || file.app.rounds > 1) return first;
  const found = await studyTask(testbed, name, task).catch((error: unknown) => {
    if (!(error instanceof Inconclusive) || testbed.signal.aborted) throw error;
  });
  if (found === undefined || found.grants.length === 0) return first;
  return { ...bounded(task.run, found), asTerm: first };
}

async function withTick(
  testbed: Testbed,
  name: InstanceName,
  first: WarmUp,
  mayRepeat: boolean,
): Promise<WarmUp> {
  const found = findTick(first);
  if (found === undefined) return first;
  if (found.isDoubtful && mayRepeat)
    return withTick(testbed, name, await warmUpWithinLease(testbed, name), false);
  const single = bounded(first, { ...first, ...found });
  return { ...(await withRounds(testbed, single, found.cycle, bounded)), asTerm: first };
}

/** The first run as a term, for a cycle that a later run has refuted. Its queue is still no data. */
export function withoutCycle(run: WarmUp): WarmUp {
  const { asTerm, profile } = run;
  return asTerm ? { ...asTerm, profile: { ...asTerm.profile, leftOut: profile.leftOut } } : run;
}

/** Describes the run again, without the requests that belong to no unit. */
function bounded(
  first: WarmUp,
  { cycle, instance, grants, startup }: Found,
  exchanges: readonly Exchange[] = instance.gate.trace.exchanges,
): WarmUp {
  const isWork = (one: Exchange): boolean =>
    !startup.includes(one) && (cycle.kind === 'tick' || cycle.work.has(one.signature));
  const work = exchanges.filter((one) => one.ordinal > 0 && isWork(one));
  const profile = profileOf(instance, grants, undefined, exchanges.filter(isWork));
  const queueKeys = cycle.kind === 'task' ? [...cycle.keys] : [];
  const writes = startup.filter((one) => isDataWrite(one) && one.request.setup !== true);
  const leftOut = unusedNames([...queueKeys, ...writes.flatMap(writtenNames)], queueKeys, work);
  const isLeftOut = (one: Exchange): boolean =>
    one.request.sql === undefined && writtenNames(one).every((name) => leftOut.includes(name));
  return {
    ...{ ...first, instance, grants, startup },
    section: work.filter((one) => isLocked(one, grants)),
    profile: {
      ...{ ...profile, cycle, leftOut },
      writesAtStartup: writes.length > 0,
      startupLeavesData: !writes.every(isLeftOut),
    },
  };
}

function writtenNames({ request }: Exchange): readonly string[] {
  return request.access?.writes.map(({ name }) => name) ?? [];
}

/** The names are used as globs, so each must match nothing that the work uses. */
function unusedNames(
  names: readonly string[],
  queueKeys: readonly string[],
  work: readonly Exchange[],
): readonly string[] {
  const used = work
    .flatMap(({ request }) => namesOf(request))
    .filter((name) => !queueKeys.includes(name));
  const isOpaque = work.some(({ request }) => request.sql && request.access?.opaque);
  return [...new Set(names)].filter((name) => {
    if (name.includes('\\') || (isOpaque && !queueKeys.includes(name))) return false;
    const matches = ignoreMatcher([name]);
    return !used.some((one) => matches('', one));
  });
}
