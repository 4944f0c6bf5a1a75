/** The first run of each instance. It identifies the lock, and loads scripts into the servers' caches. */
import { isDeepStrictEqual } from 'node:util';
import { resultText } from '../instance/actions.ts';
import type { RunData } from '../engine/serial-runs.ts';
import { wantsReuse } from '../instance/sharing.ts';
import { backgroundIn } from '../traffic/background.ts';
import { drainMs, firstDrainMs, lateTimerMs } from '../testbed/timing.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { ConnectionSampler } from '../../base/platform/processes/connections.ts';
import { lockNotTaken, requireNone } from './checks.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { Executor, InstanceOptions, ProgramModel } from '../engine/executor.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { noteDirectConnections, requireProxies } from '../instance/bypass.ts';
import type { Instance } from '../instance/instance.ts';
import { profileOf, type TimingProfile } from '../instance/profile.ts';
import type { Exchange } from '../traffic/trace.ts';
import { checkInvariants } from '../engine/invariants.ts';
import { LockDiscovery } from '../lock/discovery.ts';
import type { InstanceGrant, LockScope } from '../lock/grant.ts';
import { baselineRun } from './serial-sequences.ts';
import type { Enqueueing } from '../file/enqueue.ts';
import { awaitNextTick, awaitSchedule, watchSleep, type SleepWatch } from './first-tick.ts';
import { watchTerm } from './first-term.ts';

export interface WarmUp {
  readonly instance: Instance;
  readonly scope: LockScope;
  readonly profile: TimingProfile;
  /** The requests of a service before its unit of work. */
  readonly startup: readonly Exchange[];
  /** Its grants of the lock. */
  readonly grants: readonly InstanceGrant[];
  /** What it left in the servers, if it is a leader, or its processes may be reused. */
  readonly result: RunData | undefined;
  /** Empty if it took no lock that fencepost recognizes. */
  readonly lockNames: readonly string[];
  readonly otherLockNames: readonly string[];
  /** Set if it took none. */
  readonly noLock: Inconclusive | undefined;
  /** The requests that were sent under the lock or, without one, all of its work. */
  readonly section: readonly Exchange[];
  /** For how long a service without a trigger slept in one piece before its first grant. */
  readonly sleptMs: number;
  /** The lock that the run would have shown with only some of its grants. */
  readonly lockAmong: (
    isCandidate: (grant: InstanceGrant) => boolean,
  ) => Pick<WarmUp, 'scope' | 'grants' | 'section' | 'lockNames' | 'otherLockNames'>;
  /** Set if a cycle was found: the first run as it was before. */
  readonly asTerm?: WarmUp;
}

/** The first run of one of several operations. It may be refused, or only read. */
interface SurveyedRun {
  readonly label: string;
  readonly patienceMs: number;
}

/** A run that gives a worker its task, or lets a timer tick on. */
interface TaskRun {
  readonly enqueueing: Enqueueing;
  /** The locks of all its jobs are under test. */
  readonly ofEveryJob: boolean;
  /** Starts the service, and waits until it has finished. */
  readonly watch: (executor: Executor) => Promise<Instance>;
}

/** @throws {Inconclusive} */
export async function warmUp(
  testbed: Testbed,
  name: InstanceName,
  options: Partial<SurveyedRun & TaskRun> = {},
): Promise<WarmUp> {
  const { file, store } = testbed;
  const { label: operation, patienceMs, enqueueing, watch, ofEveryJob } = options;
  const label = ['warm-up', operation, name === 'B' && 'b'].filter(Boolean).join('-');
  const discovery = new LockDiscovery(store, file.lock.name);
  let choice = { revision: -1, grants: [] as readonly InstanceGrant[] };
  const model: ProgramModel = {
    scope: await discovery.initialScope(testbed.live, testbed.knownLockNames),
    profile: undefined,
    patienceMs,
    enqueueing,
    choose(grants) {
      const { revision } = executor.tracker;
      if (revision !== choice.revision)
        choice = { revision, grants: discovery.choose(grants, ofEveryJob).grants };
      return choice.grants;
    },
  };
  const executor: Executor = baselineRun(testbed, model, label);
  try {
    await executor.setUp([name]);
    requireNone(await checkInvariants(testbed, 'before'), 'before the program started');
    const watched = await runOnce(executor, name, watch);
    const { instance, startup, startupLeavesData, isInTime, sleptMs } = watched;
    await requireProxies(instance);
    const work = instance.valve.trace.exchanges.filter(({ ordinal }) => ordinal > 0);
    const lockAmong: WarmUp['lockAmong'] = (isCandidate) => {
      const candidates = executor.tracker.grants.filter(isCandidate);
      const { scope, grants, otherNames } = discovery.identify(candidates, ofEveryJob);
      const section = work.filter((one) => grants.length === 0 || isLocked(one, grants));
      const lockNames = discovery.namesOf(grants);
      return { scope, grants, section, lockNames, otherLockNames: otherNames };
    };
    const lock = lockAmong(() => true);
    const noLock = lock.grants.length > 0 ? undefined : lockNotTaken(instance, lock.otherLockNames);
    const mayBeIdle = operation !== undefined && instance.triggered !== undefined;
    if (!mayBeIdle) requireCaptures(instance, testbed);
    if (noLock && ((work.length === 0 && !mayBeIdle) || instance.program.hasCrashed)) throw noLock;
    if (!isInTime) throw executor.timeoutOf(instance);
    const profile = { ...profileOf(instance, lock.grants), startupLeavesData };
    return {
      profile,
      ...lock,
      lockAmong,
      noLock,
      instance,
      startup,
      sleptMs,
      result: await resultIfUsed(executor, profile),
    };
  } finally {
    await executor.close(discovery.identify(executor.tracker.grants, ofEveryJob).scope);
  }
}

async function resultIfUsed(
  executor: Executor,
  { routine }: TimingProfile,
): Promise<WarmUp['result']> {
  const isUsed = routine !== undefined || wantsReuse(executor.testbed.file);
  return isUsed ? executor.readResult(false) : undefined;
}

type WatchedRun = Awaited<ReturnType<typeof begin>> & Awaited<ReturnType<typeof watchRun>>;

async function runOnce(
  executor: Executor,
  name: InstanceName,
  watch: TaskRun['watch'] | undefined,
): Promise<WatchedRun> {
  if (watch) {
    const instance = await watch(executor);
    return { instance, startup: [], startupLeavesData: true, isInTime: true, sleptMs: 0 };
  }
  const begun = await begin(executor, name);
  return { ...begun, ...(await watchRun(executor, begun.instance)) };
}

/**
 * The first run is the slowest. If that cost the program its lease, a second one shows its usual requests.
 * @param earlier the first run, if it has taken place
 * @throws {Inconclusive}
 */
export async function warmUpWithinLease(
  testbed: Testbed,
  name: InstanceName,
  earlier?: WarmUp,
): Promise<WarmUp> {
  const first = earlier ?? (await warmUp(testbed, name));
  const { exchanges } = first.instance.valve.trace;
  const hasLapsed = ({ record, releasedBy, acquiredBy, toMs = Infinity }: InstanceGrant): boolean =>
    releasedBy === undefined &&
    exchanges.some(
      ({ request, signature, repliedMs = 0 }) =>
        repliedMs > toMs &&
        signature !== acquiredBy?.signature &&
        request.effect === 'write' &&
        request.records?.includes(record),
    );
  return first.grants.slice(0, 1).some(hasLapsed) ? warmUp(testbed, name) : first;
}

/** For a service without a trigger, it also watches how the work begins. */
async function watchRun(
  executor: Executor,
  instance: Instance,
): Promise<Pick<WarmUp, 'sleptMs'> & { readonly isInTime: boolean }> {
  if (!executor.completion.traits.isUnprompted)
    return { isInTime: await untilFinished(executor, instance), sleptMs: 0 };
  const sleep = watchSleep(executor, instance);
  const isInTime = await untilFinished(executor, instance, sleep);
  await awaitNextTick(executor, instance, sleep);
  return { isInTime, sleptMs: sleep.longestMs };
}

/** @returns false after a timeout */
async function untilFinished(
  executor: Executor,
  instance: Instance,
  sleep?: SleepWatch,
): Promise<boolean> {
  const loops = executor.completion.traits.isUnprompted;
  const hasShownTerm = watchTerm(executor, instance);
  const isFinished = (): boolean => {
    sleep?.poll();
    return executor.completion.isFinished(instance) || (loops && hasShownTerm());
  };
  const finished = await executor
    .waitFor(isFinished)
    .then((isInTime) => isInTime || (loops && awaitSchedule(executor, instance, isFinished)));
  // If this run has had the full wait, the next one on its path needs none.
  if (finished && !loops) executor.completion.isOver([instance]);
  return finished || loops || instance.triggered !== undefined;
}

/** @throws {Inconclusive} */
function requireCaptures({ triggered }: Instance, { redact }: Testbed): void {
  if (triggered?.uncaptured === undefined) return;
  const message = `step ${triggered.index + 1} of the trigger failed with ${resultText(triggered, redact)}`;
  throw new Inconclusive('no-work', message, 'Correct "capture", or the login under "before".');
}

export function isLocked({ arrivedMs }: Exchange, grants: readonly InstanceGrant[]): boolean {
  return grants.some(({ fromMs, toMs = Infinity }) => arrivedMs >= fromMs && arrivedMs <= toMs);
}

/** Starts an instance. A service is triggered when it has started up. */
async function begin(
  executor: Executor,
  name: InstanceName,
): Promise<Pick<WarmUp, 'instance' | 'startup'> & { readonly startupLeavesData: boolean }> {
  const { file, services, temporary } = executor.testbed;
  const { hasCaller } = executor.completion.traits;
  // A process that has served `before` has already started up.
  const before =
    hasCaller &&
    wantsReuse(file) &&
    !executor.callers.needLogin &&
    (await executor.readData(false));
  const instance = await startWatched(executor, name, { untriggered: true });
  if (!hasCaller) return { instance, startup: [], startupLeavesData: true };
  const { trace } = instance.valve;
  await untilSettled(executor, instance);
  const after = before && (await executor.readData(false));
  const startup = [...trace.exchanges];
  // A statement may change a schema or a sequence, which are not part of the data.
  const isVisible = ({ channel, request }: Exchange): boolean =>
    request.effect !== 'write' ||
    request.setup === true ||
    request.transactional === true ||
    (request.sql === undefined &&
      temporary.some((one) => one === services.get(channel) && one.data?.read));
  const isUnchanged =
    Boolean(before) && startup.every(isVisible) && isDeepStrictEqual(before, after);
  // Until the background traffic is known, no repetition of a request without effect prolongs the run.
  instance.onAnswer = () => (trace.background = backgroundIn(trace.exchanges));
  instance.allowTrigger();
  return { instance, startup, startupLeavesData: !isUnchanged };
}

/**
 * Lets the loops that start with a service send their first requests before it is triggered.
 * @param expected their signatures, if an earlier run has shown them
 */
export async function untilSettled(
  executor: Executor,
  instance: Instance,
  expected?: readonly string[],
): Promise<void> {
  const { valve, program } = instance;
  await executor.waitFor(() => instance.isReady || program.closed);
  const readyMs = performance.now();
  const hasSettled = (): boolean =>
    expected?.every((signature) => valve.trace.repetitions([signature]) > 0) ??
    performance.now() - Math.max(readyMs, valve.activeMs) > drainMs;
  // A busy machine delays the loops as it has delayed the start.
  await executor.waitFor(
    hasSettled,
    firstDrainMs + (expected ? Math.min(lateTimerMs, 2 * (readyMs - instance.startedMs)) : 0),
  );
}

/** Samples the direct connections of the instance at each new request. */
export function startWatched(
  executor: Executor,
  name: InstanceName,
  { delayMs, untriggered = false }: InstanceOptions = {},
): Promise<Instance> {
  const sampler = new ConnectionSampler();
  return executor.start(name, {
    untriggered,
    delayMs: (exchange, instance) => {
      if (exchange.ordinal === 1 || exchange.occurrence === 1)
        noteDirectConnections(instance, sampler);
      return delayMs?.(exchange, instance) ?? 0;
    },
  });
}
