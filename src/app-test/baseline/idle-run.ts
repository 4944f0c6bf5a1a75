/** Finds the background traffic of a service with a trigger, from a run in which it gets no trigger. */
import type { Testbed } from '../testbed/testbed.ts';
import { drainMs, idleMs } from '../testbed/timing.ts';
import { profileOf, type TimingProfile } from '../instance/profile.ts';
import { backgroundIn, withoutWork, type TriggeredRun } from '../traffic/background.ts';
import {
  findsWork,
  isNovel,
  type Exchange,
  type BackgroundTraffic,
  connectionOf,
  signaturesOf,
} from '../traffic/trace.ts';
import { isTransactionControl, effectOf, transactionsOf } from '../traffic/transactions.ts';
import type { LockScope } from '../lock/grant.ts';
import type { WarmUp } from './warm-up.ts';
import type { Executor } from '../engine/executor.ts';
import { baselineRun } from './serial-sequences.ts';
import { runWithHeldTimers } from './held-timers.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Instance } from '../instance/instance.ts';

export interface IdleRun {
  /** The requests of a run without a trigger. Empty if none was needed. */
  readonly untriggered: readonly Exchange[];
  /** How long that run lasted, if it went on until the service was silent. */
  readonly watchedMs?: number | undefined;
  readonly background: BackgroundTraffic | undefined;
  /** The signatures that were repeated without a trigger. */
  readonly recurring: ReadonlySet<string>;
}

/** The first run of an operation, with what later runs have shown. All its pairs share it. */
export interface SurveyRun extends WarmUp {
  idleRun?: IdleRun;
  /** By signature: whether only a timer sends the request. */
  timers?: Map<string, boolean>;
  studied?: { readonly profile: TimingProfile; readonly slow: readonly Exchange[] };
  /** It has had baselines with new processes. Only those can show a counter in memory. */
  isChecked?: boolean;
}

type UntriggeredRun = Pick<IdleRun, 'untriggered' | 'watchedMs'>;

export function triggeredRun({ valve, triggered, hasNoAddress }: Instance): TriggeredRun {
  const answeredMs = triggered?.atMs ?? Infinity;
  return { exchanges: [...valve.trace.exchanges], answeredMs, hasNoAddress };
}

/**
 * Runs the service without a trigger, if its start-up does not explain what it sent after its answer.
 * @param earlier those of its other operations, whose runs may be enough
 * @throws {Inconclusive}
 */
export async function findIdleRun(
  testbed: Testbed,
  { instance, profile, startup }: WarmUp,
  scope: LockScope,
  earlier: readonly IdleRun[] = [],
): Promise<IdleRun> {
  if (testbed.file.app.trigger === undefined)
    return { untriggered: [], background: undefined, recurring: new Set() };
  const { exchanges, answeredMs } = triggeredRun(instance);
  const late = exchanges.filter(
    (one) => one.arrivedMs > answeredMs && one.ordinal > 0 && !isTransactionControl(one),
  );
  const atStartup = backgroundIn(startup);
  const suspects = late.length > 0 ? [...late, ...possibleLoops(exchanges, answeredMs)] : [];
  const unexplained = new Set(signaturesOf(suspects, ({ signature }) => !atStartup.has(signature)));
  // Until a blocking read has timed out, each of its replies looks like a task.
  const blocking = late.filter(({ request, reply }) => request.blocking === true && reply);
  // A timer must have as long to fire as it had in the first run.
  const lastMs = Math.max(
    0,
    ...exchanges
      .filter((one) => isNovel(one) && unexplained.has(one.signature))
      .map(({ arrivedMs }) => arrivedMs - instance.startedMs),
  );
  // Whether a run without a trigger has sent these requests too, and the blocking ones have timed out.
  const explains = (run: readonly Exchange[]): boolean => {
    const sent = backgroundIn(run);
    const hasAll = [...unexplained].every((signature) => sent.has(signature));
    return (
      hasAll &&
      hasReplies(run, sent) &&
      blocking.every(({ signature }) => sent.get(signature)?.size)
    );
  };
  const watch = async (executor: Executor): Promise<UntriggeredRun> => {
    const { valve, startedMs } = await executor.start('A', { untriggered: true });
    await executor.waitFor(() => {
      const fromMs = Math.max(valve.trace.progressMs, startedMs + profile.startupMs);
      const endMs = Math.max(fromMs + idleMs, startedMs + lastMs + drainMs);
      return explains(valve.trace.exchanges) || performance.now() > endMs;
    });
    const isComplete = !explains(valve.trace.exchanges);
    const watchedMs = isComplete ? performance.now() - startedMs : undefined;
    // A request that arrives while the service is being stopped gets no reply.
    return { untriggered: [...valve.trace.exchanges], watchedMs };
  };
  const known: UntriggeredRun | undefined =
    unexplained.size === 0
      ? { untriggered: [] }
      : earlier.find((one) => explains(one.untriggered) || (one.watchedMs ?? 0) > lastMs + drainMs);
  const { untriggered, watchedMs } =
    known ?? (await baselineRun(testbed, { scope, profile }, 'idle').run([], watch));
  return {
    untriggered,
    watchedMs,
    background: new Map([...atStartup, ...backgroundIn(untriggered)]),
    recurring: new Set(signaturesOf([...untriggered, ...late], ({ repetition }) => repetition > 1)),
  };
}

/** A timer is known by its reply. Without one, each later reply would look like work that it has found. */
function hasReplies(run: readonly Exchange[], sent: BackgroundTraffic): boolean {
  return run.every(
    ({ signature, request }) => request.blocking === true || sent.get(signature)?.size !== 0,
  );
}

/**
 * On a busy machine, a loop may first run during the trigger. Its request is then a write without effect,
 * or a read on another connection than the work. Only a run without a trigger decides.
 */
export function possibleLoops(
  exchanges: readonly Exchange[],
  answeredMs: number,
): readonly Exchange[] {
  const handled = soleWritingTransaction(exchanges, answeredMs);
  const work = exchanges.filter((one) => one.ordinal > 0 && !isTransactionControl(one));
  const busy = new Set(
    work
      .filter((one) => one.request.backendId !== undefined && effectOf(one) === 'wrote')
      .map(connectionOf),
  );
  return work.filter(
    (one) =>
      effectOf(one) === 'wrote-nothing' &&
      !handled.includes(one) &&
      (one.request.effect === 'write' || !busy.has(connectionOf(one))),
  );
}

/** If nothing else has changed data, and the answer followed it, this transaction is the work of the trigger. */
function soleWritingTransaction(
  exchanges: readonly Exchange[],
  answeredMs: number,
): readonly Exchange[] {
  const mayHaveWritten = (one: Exchange): boolean =>
    one.ordinal > 0 && effectOf(one) !== 'wrote-nothing';
  const [first = [], ...others] = transactionsOf(exchanges).filter((statements) =>
    statements.some(mayHaveWritten),
  );
  const { repliedMs = Infinity, reply } = first.at(-1) ?? {};
  const isCommitted = repliedMs < answeredMs && reply?.uncommitted !== true;
  return others.length === 0 && isCommitted ? first : [];
}

/**
 * The signatures of the timers that count as work only because of when they were sent. One that found
 * work is not among them, because the handler may have woken it.
 */
export function doubtfulTimers(
  { untriggered, background, recurring }: IdleRun,
  { instance }: WarmUp,
  runs: readonly TriggeredRun[],
): readonly string[] {
  if (background === undefined || recurring.size === 0) return [];
  const all = [triggeredRun(instance), ...runs];
  const least = withoutWork(background, recurring, all, untriggered);
  const most = withoutWork(background, recurring, all, untriggered, [...recurring]);
  const working = all.flatMap((run) => signaturesOf(run.exchanges, (one) => findsWork(one, most)));
  return [...recurring].filter((one) => most.has(one) && !least.has(one) && !working.includes(one));
}

/**
 * @param runs of this instance. Each further one tells more background traffic from work.
 * @param timers the signatures that its handler is known not to send
 */
export function profileWith(
  { untriggered, background: possible, recurring }: IdleRun,
  { instance, grants, profile: first }: WarmUp,
  runs?: readonly TriggeredRun[],
  timers?: readonly string[],
): TimingProfile {
  if (possible === undefined) return first;
  const own = triggeredRun(instance);
  const background = runs
    ? withoutWork(possible, recurring, [own, ...runs], untriggered, timers)
    : possible;
  const profile = profileOf(instance, grants, background);
  const polls = profile.takesLock
    ? untriggered.some(({ repetition, request }) => repetition > 1 || request.blocking)
    : own.exchanges.some((one) => findsWork(one, background));
  return { ...first, ...profile, consumesQueue: polls && !profile.triggerWaits };
}

/**
 * On a busy machine, a timer loses its period, and may fire at the same step of each run. It then looks
 * like a request of the handler. A run in which the timer is held shows whether the handler sends it too.
 * @param doubtful the signatures of timers that the trigger of `name` seems to send too
 * @returns those that it is shown not to send
 * @throws {Inconclusive}
 */
export async function confirmTimers(
  testbed: Testbed,
  name: InstanceName,
  operation: SurveyRun,
  doubtful: readonly string[],
): Promise<readonly string[]> {
  const { scope, profile, instance, idleRun } = operation;
  const known = (operation.timers ??= new Map<string, boolean>());
  if (doubtful.some((signature) => !known.has(signature))) {
    const executor = baselineRun(testbed, { scope, profile }, name === 'A' ? 'timers' : 'timers-b');
    const timers = await executor.run([name], () =>
      runWithHeldTimers(doubtful, executor, name, instance, idleRun?.untriggered ?? []),
    );
    for (const signature of doubtful) known.set(signature, timers.includes(signature));
  }
  return doubtful.filter((signature) => known.get(signature));
}
