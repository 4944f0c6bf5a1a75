/** Recognizes a worker by an experiment with its enqueue command, and describes its task. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { possibleEnqueueings, type Enqueueing } from '../file/enqueue.ts';
import type { TaskCycle } from '../instance/cycle.ts';
import { profileOf, type TimingProfile } from '../instance/profile.ts';
import type { InstanceGrant } from '../lock/grant.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { drainMs, lateTimerMs } from '../testbed/timing.ts';
import { isDataWrite, countsOf, namesOf, signaturesOf, type Exchange } from '../traffic/trace.ts';
import { canReadQueue, isLater, marksOf, type Backlog, type Tasks } from '../testbed/backlog.ts';
import { ignoreMatcher } from '../verdict/tables.ts';
import { lockNotTaken } from './checks.ts';
import { queueDataOf, type QueueData } from './queue-data.ts';
import { NotIdle, studyQueue, type StudyPlan } from './queue-study.ts';
import { changesBetween } from './queue-changes.ts';
import type { QueueStudy } from './queue-take.ts';
import { isLocked, warmUp, type WarmUp } from './warm-up.ts';

/**
 * @param first its run after all the steps of a file without `app.enqueue`
 * @returns undefined if the service is no worker, or its queue is neither in Redis nor on a temporary server
 * @throws {Inconclusive} only with `app.enqueue`
 */
export async function findTask(
  testbed: Testbed,
  name: InstanceName,
  first?: WarmUp,
): Promise<WarmUp | undefined> {
  const { file, signal } = testbed;
  if (!canReadQueue(testbed)) return undefined;
  const acquires = first?.profile.acquires ?? [];
  const pollsWithinMs = Math.min(
    file.app.timeout,
    (first?.profile.startupMs ?? Infinity) + lateTimerMs,
  );
  for (const enqueueing of possibleEnqueueings(file)) {
    try {
      return await runTask(testbed, name, { enqueueing, acquires, pollsWithinMs });
    } catch (error) {
      if (first === undefined || !(error instanceof Inconclusive) || signal.aborted) throw error;
      if (!(error instanceof NotIdle)) return undefined;
    }
  }
  return undefined;
}

/** Like `findTask`, but only for a file with `app.enqueue`. @throws {Inconclusive} */
export async function declaredTask(
  testbed: Testbed,
  name: InstanceName,
): Promise<WarmUp | undefined> {
  return testbed.file.app.enqueue === undefined ? undefined : findTask(testbed, name);
}

async function runTask(
  testbed: Testbed,
  name: InstanceName,
  plan: StudyPlan,
): Promise<WarmUp | undefined> {
  let study: QueueStudy | undefined;
  const { enqueueing } = plan;
  const run = await warmUp(testbed, name, {
    label: 'task',
    enqueueing,
    watch: async (executor) => (study = await studyQueue(executor, name, plan)).instance,
  });
  if (study === undefined || study.take.polls.length === 0) return undefined;
  const { take, instance } = study;
  if (testbed.file.app.enqueue === undefined && !hasTaken(study)) return undefined;
  if (locksWithoutTask(run, study)) return undefined;
  const { isClaimed, ...lock } = lockOfTask(run, study);
  const data = queueDataOf(study, isClaimed ? [] : lock.grants);
  if (data.work.length === 0) return undefined;
  const cycle = { ...cycleOf(study, data, enqueueing), isClaimed };
  const backlog = backlogOf(study, data);
  return {
    ...run,
    ...lock,
    noLock: lock.grants.length > 0 ? undefined : lockNotTaken(instance, lock.otherLockNames),
    startup: take.idle,
    section: data.work.filter((one) => lock.grants.length === 0 || isLocked(one, lock.grants)),
    profile: { ...profileOfTask(study, data, lock.grants), cycle, enqueueing, backlog },
  };
}

/** A timer that looks for due rows before its lock has neither changed nor locked any by then. */
function hasTaken({ take, taken }: QueueStudy): boolean {
  const locksRows = take.polls.some(({ request }) => request.transactional === true);
  return locksRows || changesBetween(take.states.queued, taken).length > 0;
}

/** A blocking request of an idle worker acquires nothing until a task has come. */
function idleAcquires({ idle }: QueueStudy['take']): readonly string[] {
  return signaturesOf(
    idle,
    ({ lockEffect, request }) => lockEffect === 'acquire' && !request.blocking,
  );
}

/** Whether it holds the lock while it looks for work, as a timer does. */
function locksWithoutTask({ grants }: WarmUp, { take }: QueueStudy): boolean {
  const atIdle = idleAcquires(take);
  return grants.some(
    ({ acquiredBy, releasedBy, guardsWork }) =>
      guardsWork &&
      atIdle.includes(acquiredBy?.signature ?? '') &&
      releasedBy !== undefined &&
      ![...take.idle, ...take.requests].includes(releasedBy),
  );
}

/** The lock that the task takes itself or, without one, the queue's claim on it. */
function lockOfTask(
  { lockAmong }: WarmUp,
  { take, instance }: QueueStudy,
): ReturnType<WarmUp['lockAmong']> & { readonly isClaimed: boolean } {
  const atIdle = idleAcquires(take);
  const last = instance.valve.trace.exchanges.findLast((one) => !take.isIdle(one));
  // What the last request of a task creates, such as its result, guards nothing.
  const isOfTask = ({ acquiredBy }: InstanceGrant): boolean =>
    acquiredBy !== undefined && acquiredBy !== last && !atIdle.includes(acquiredBy.signature);
  const isClaim = ({ acquiredBy }: InstanceGrant): boolean =>
    acquiredBy !== undefined &&
    (take.requests.includes(acquiredBy) ||
      take.isIdle(acquiredBy) ||
      take.addressesSource(acquiredBy));
  const own = lockAmong((grant) => isOfTask(grant) && !isClaim(grant));
  const claim = lockAmong((grant) => isOfTask(grant) && isClaim(grant));
  const isSure = ({ grants, scope }: typeof own): boolean =>
    grants.length > 0 && scope.guessed !== true;
  const isClaimed = !isSure(own) && isSure(claim);
  if (isClaimed || own.grants.length > 0) return { ...(isClaimed ? claim : own), isClaimed };
  const idle = lockAmong(({ acquiredBy }) => atIdle.includes(acquiredBy?.signature ?? ''));
  const leading = isSure(idle) ? idle.lockNames : [];
  return { ...own, otherLockNames: [...leading, ...own.otherLockNames], isClaimed };
}

function profileOfTask(
  { instance, take }: QueueStudy,
  { work, leftOut, queueColumns }: QueueData,
  grants: readonly InstanceGrant[],
): TimingProfile {
  const isLeftOut = ignoreMatcher(leftOut);
  const atStartup = changesBetween(take.states.prepared, take.states.idle);
  // A consumer group is part of its stream, and a worker creates it only once.
  const leavesData =
    take.idle.some(
      ({ request }) => request.sql?.changesSchema ?? request.text.startsWith('XGROUP'),
    ) || atStartup.some(({ isKey, object }) => !isKey || !isLeftOut('', object));
  return {
    ...profileOf(instance, grants, undefined, work),
    startupMs: (take.polls[0]?.arrivedMs ?? 0) - instance.startedMs,
    routine: undefined,
    leftOut,
    queueColumns,
    writesAtStartup: take.idle.some((one) => isDataWrite(one) && one.request.setup !== true),
    startupLeavesData: leavesData,
  };
}

function cycleOf(
  study: QueueStudy,
  { work, leftOut }: QueueData,
  enqueueing: Enqueueing,
): Omit<TaskCycle, 'isClaimed'> {
  const { instance, take, openedMs, holdsEnqueue } = study;
  const polls = new Set(signaturesOf(take.polls, () => true));
  const signatures = new Set(signaturesOf(work, () => true));
  const later = instance.valve.trace.exchanges.slice(take.idle.length);
  const sent = later.filter((one) => polls.has(one.signature) || work.includes(one));
  const gapsMs = sent.map(({ signature, arrivedMs }, at) =>
    polls.has(signature) ? 0 : arrivedMs - (sent[at - 1]?.repliedMs ?? arrivedMs),
  );
  const blocking = take.polls.filter(({ request }) => request.blocking === true);
  const overlapsWork = ({
    request,
    signature,
    arrivedMs,
    repliedMs = Infinity,
  }: Exchange): boolean =>
    request.blocking === true &&
    polls.has(signature) &&
    work.some((one) => one.arrivedMs > arrivedMs && one.arrivedMs < repliedMs);
  return {
    kind: 'task',
    opener: take.polls[0]?.signature ?? '',
    startupCounts: countsOf(take.idle.filter(({ ordinal }) => ordinal > 0)),
    enqueueing,
    holdsEnqueue,
    source: take.sourceName,
    polls,
    awaitedKeys: new Set(blocking.flatMap(namesIn)),
    leftOut,
    work: signatures,
    background: new Set(signaturesOf(take.idle, (one) => !signatures.has(one.signature))),
    takeMs: (work[0]?.arrivedMs ?? openedMs) - openedMs,
    quietMs: Math.max(3 * drainMs, 2 * Math.max(...gapsMs)),
    blocksWhenDone: blocking.length > 0 && !later.some(overlapsWork),
  };
}

function backlogOf({ instance, take, taken, done }: QueueStudy, data: QueueData): Backlog {
  const own = take.layoutAfter(taken, done);
  // The scheduler that takes the delayed follow-ups of a task may be another program.
  const [isLeftOut, named] = [ignoreMatcher(data.leftOut), data.work.flatMap(namesIn)];
  const schedules = done.collections
    .flatMap(({ name, score }) => (isLater(String(score), Date.now()) ? maskName(name) : []))
    .filter((key) => named.includes(key) && isLeftOut('', key));
  const layout = { ...own, polledKeys: new Set([...own.polledKeys, ...schedules]) };
  const [atIdle, atEnd] = [marksOf(take.states.idle, layout), marksOf(done, layout)];
  const [queued, atTake] = [marksOf(take.states.queued, layout), marksOf(taken, layout)];
  const isAddedByWork = ([mark, { isWaiting, count }]: readonly [string, Tasks]): boolean =>
    isWaiting && [atIdle, atTake].every((before) => count > (before.get(mark)?.count ?? 0));
  const used = instance.valve.trace.exchanges.flatMap(namesIn);
  return {
    ...layout,
    usualKeys: new Set([...used, ...done.collections.map(({ name }) => maskName(name))]),
    atRest: new Set([...atIdle.keys(), ...atEnd.keys()]),
    whileQueued: new Set(queued.keys()),
    whileTaken: new Set([...atTake.keys()].filter((mark) => !queued.has(mark))),
    counted: new Set([...atEnd].filter(isAddedByWork).map(([mark]) => mark)),
    outlasting: new Set(),
    longestDrainMs: 0,
  };
}

function namesIn({ request }: Exchange): readonly string[] {
  return namesOf(request);
}
