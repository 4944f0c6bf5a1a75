/**
 * A request: the instance sends its trigger, and the service answers. The work may go on after the
 * answer, in a thread or a queue. The service then waits for the next trigger.
 */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { triggerOf } from '../file/actions.ts';
import { maskedAnswer } from '../instance/caller.ts';
import type { Instance } from '../instance/instance.ts';
import type { AnsweredWork } from '../testbed/known-ends.ts';
import { firstIdleMs, firstWorklessMs, idleMs } from '../testbed/timing.ts';
import { takesTask, type Trace } from '../traffic/trace.ts';
import { noTraits, type UnitKind } from './unit.ts';
import type { WorkWatch } from './work-watch.ts';

export const requestKind: UnitKind = {
  traits: (profile) => ({
    ...noTraits,
    kind: 'request',
    hasCaller: true,
    canStandBy: true,
    isBounded: profile?.triggerWaits === true,
    showsEnd: profile?.triggerWaits === true,
  }),
  open: (watch) => ({
    hasEnded: (instance) => hasEnded(watch, instance),
    idleMs: (instance) => idleMsOf(watch, instance),
  }),
};

function hasEnded(watch: WorkWatch, instance: Instance): boolean {
  if (instance.triggered === undefined) return false;
  if (watch.isInSection(instance.name)) {
    // A trigger that waits for the work has returned, so the lock was left behind.
    return watch.profileOf(instance.name)?.triggerWaits === true && watch.isQuiet(instance, idleMs);
  }
  const tailMs = watch.tailMs(instance);
  return hasEndedWork(watch, instance) || watch.foundNoWork(instance)
    ? watch.isQuiet(instance, tailMs)
    : hasFallenSilent(watch, instance, tailMs);
}

function hasEndedWork(watch: WorkWatch, instance: Instance): boolean {
  const { name, valve, triggered, triggers } = instance;
  const profile = watch.profileOf(name);
  if (profile === undefined) return watch.hasSentReleases(instance) || triggered?.ok === false;
  if (profile.triggerWaits) return false;
  return (
    watch.hasSentReleases(instance) ||
    (profile.blocksWhenIdle === true && awaitsNextTask(valve.trace, triggers.size))
  );
}

/** @param actor selects the work of one of the triggers to the instance */
export function hasFallenSilent(
  watch: WorkWatch,
  instance: Instance,
  tailMs: number,
  actor?: InstanceName,
): boolean {
  const isQuiet = (forMs: number): boolean =>
    watch.isQuiet(instance, forMs, actor && instance.triggers.get(actor)?.atMs);
  if (isQuiet(idleMsOf(watch, instance))) return true;
  const profile = watch.profileOf(actor ?? instance.name);
  if (profile === undefined || !isQuiet(tailMs)) return false;
  const { file, knownEnds } = watch.testbed;
  const ends = knownEnds.endsAfter(answeredWork(instance, actor));
  if (profile.triggerWaits) return ends !== false;
  // A lock or a queue can give the service more work after a pause.
  const mayGetWork = [profile.takesLock, profile.consumesQueue, file.app.companions].some(Boolean);
  return ends === true && !mayGetWork;
}

function idleMsOf(watch: WorkWatch, instance: Instance): number {
  const { name, valve, triggered } = instance;
  const { profile, patienceMs } = watch.known;
  const usualMs = watch.idleMs(instance);
  if (profile !== undefined || triggered === undefined) return usualMs;
  if (patienceMs !== undefined) return patienceMs;
  const { file, lock } = watch.testbed;
  if (usualMs < Infinity || (name === 'A' && lock !== undefined)) return usualMs;
  if (
    valve.trace.exchanges.some(({ ordinal, request }) => ordinal > 0 && request.effect === 'write')
  )
    return firstIdleMs;
  // An operation may only read, if the other one writes.
  if (file.app.b?.trigger === undefined) return Infinity;
  const isRead = triggerOf(file.app, name)?.every(
    ({ http, method }) => http && /^GET$/i.test(method),
  );
  return isRead === true ? firstIdleMs : firstWorklessMs;
}

/** The requests of the work, and the answers to its triggers if it has any. */
export function answeredWork({ valve, triggers }: Instance, actor?: InstanceName): AnsweredWork {
  const isSelected = (name: InstanceName): boolean => name === (actor ?? name);
  return {
    steps: valve.trace.exchanges.filter(
      (one) =>
        isSelected(one.actor) && one.ordinal > 0 && !one.isBackground && one.lockEffect !== 'renew',
    ),
    answers: [...triggers].flatMap(([name, answer]) =>
      answer && isSelected(name) ? { text: maskedAnswer(answer), atMs: answer.atMs } : [],
    ),
  };
}

/** Whether the service has taken that many tasks, and then sent another blocking read. */
function awaitsNextTask({ exchanges, background }: Trace, tasks: number): boolean {
  const taken = exchanges.filter((one) => takesTask(one, background));
  const latest = exchanges.findLast(({ request }) => request.blocking === true);
  return (
    taken.length >= tasks &&
    latest?.isBackground === true &&
    latest.arrivedMs > (taken.at(-1)?.arrivedMs ?? 0)
  );
}
