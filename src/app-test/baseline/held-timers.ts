/** Holds the timers of a service during a trigger, to see whether its handler sends their requests too. */
import { deferred } from '../../base/domain/deferred.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Executor } from '../engine/executor.ts';
import { maskedAnswer } from '../instance/caller.ts';
import type { Instance } from '../instance/instance.ts';
import { drainMs, firstIdleMs, idleMs } from '../testbed/timing.ts';
import { longestGapMs, type Exchange } from '../traffic/trace.ts';

interface TimerRun {
  readonly executor: Executor;
  readonly instance: Instance;
  /** The longest wait for the next request of a timer. */
  readonly patienceMs: number;
}

interface Hold {
  readonly exchanges: readonly Exchange[];
  readonly releasedMs: number;
}

/**
 * @param timers their signatures
 * @param usual the first run with this trigger
 * @param untriggered the requests of a run without one
 * @returns those that the handler does not send. None if it waits for a held timer, as it does on a shared connection.
 */
export async function runWithHeldTimers(
  timers: readonly string[],
  executor: Executor,
  name: InstanceName,
  usual: Instance,
  untriggered: readonly Exchange[],
): Promise<readonly string[]> {
  const instance = await executor.start(name, { untriggered: true });
  await executor.untilReady(instance);
  const periodMs = longestPeriodMs(timers, [usual.valve.trace.exchanges, untriggered]);
  const run = { executor, instance, patienceMs: Math.max(firstIdleMs, periodMs + idleMs) };
  const hold = await holdDuringTrigger(run, timers, usual);
  const followers = hold && (await followersOf(run, hold));
  if (hold === undefined || followers === undefined) return [];
  const confirmed: string[] = [];
  for (const signature of timers) {
    const held = hold.exchanges.find((one) => one.signature === signature);
    if (held === undefined || wasSentDuring(hold, signature, instance)) continue;
    const count = among(followers, signature).length;
    const heldMs = hold.releasedMs - held.arrivedMs;
    if (count === 0 || count <= (await countCatchingUp(run, signature, heldMs)))
      confirmed.push(signature);
  }
  return confirmed;
}

function among(exchanges: readonly Exchange[], signature: string): readonly Exchange[] {
  return exchanges.filter((one) => one.signature === signature);
}

function longestPeriodMs(
  timers: readonly string[],
  runs: readonly (readonly Exchange[])[],
): number {
  const series = timers.flatMap((signature) => runs.map((run) => among(run, signature)));
  return Math.max(0, ...series.map((sent) => longestGapMs(sent, sent.at(-1)?.arrivedMs ?? 0)));
}

/** @returns undefined unless the service answers as usual */
async function holdDuringTrigger(
  { executor, instance, patienceMs }: TimerRun,
  timers: readonly string[],
  usual: Instance,
): Promise<Hold | undefined> {
  const { valve } = instance;
  const exchanges: Exchange[] = [];
  const released = deferred<undefined>();
  const hold = (exchange: Exchange): void => {
    if (!valve.trace.startingUp || !timers.includes(exchange.signature)) return;
    exchanges.push(exchange);
    valve.delay(exchange, released.promise);
  };
  const isHeld = (signature: string): boolean => among(exchanges, signature).length > 0;
  valve.on('arrived', hold);
  try {
    await executor.waitFor(() => timers.every(isHeld), patienceMs);
    instance.allowTrigger();
    const usualMs = (usual.triggered?.atMs ?? usual.startedMs) - usual.startedMs;
    await executor.waitFor(() => instance.triggered !== undefined, usualMs + idleMs);
    if (maskedAnswer(instance.triggered) !== maskedAnswer(usual.triggered)) return undefined;
    return { exchanges, releasedMs: performance.now() };
  } finally {
    valve.off('arrived', hold);
    released.resolve(undefined);
  }
}

/** Whether the request arrived after the trigger while the timer was held, or waited in the proxy behind it. */
function wasSentDuring({ releasedMs }: Hold, signature: string, { valve }: Instance): boolean {
  return among(valve.trace.exchanges, signature).some(
    ({ ordinal, arrivedMs, pipelined }) =>
      ordinal > 0 && (arrivedMs <= releasedMs || pipelined === true),
  );
}

/**
 * The requests that follow a hold at once. They were queued in the client, or their timer was overdue.
 * @returns undefined if the program does not come to rest
 */
async function followersOf(
  { executor, instance }: TimerRun,
  { exchanges, releasedMs }: Hold,
): Promise<readonly Exchange[] | undefined> {
  const endMs = (): number =>
    Math.max(...exchanges.map((one) => one.repliedMs ?? Infinity)) + drainMs;
  const hasDrained = (): boolean => performance.now() > endMs() && instance.program.isAsleep();
  if (!(await executor.waitFor(hasDrained, idleMs))) return undefined;
  return instance.valve.trace.exchanges.filter(({ arrivedMs }) => arrivedMs > releasedMs);
}

/** Repeats the hold without a trigger. @returns how many requests the timer then sends at once */
async function countCatchingUp(run: TimerRun, signature: string, heldMs: number): Promise<number> {
  const { executor, instance, patienceMs } = run;
  const exchanges: Exchange[] = [];
  const released = deferred<undefined>();
  const hold = (exchange: Exchange): void => {
    if (exchange.signature !== signature || exchanges.length > 0) return;
    exchanges.push(exchange);
    instance.valve.delay(exchange, released.promise);
  };
  instance.valve.on('arrived', hold);
  try {
    if (!(await executor.waitFor(() => exchanges.length > 0, patienceMs))) return 0;
    await executor.waitFor(() => false, heldMs);
  } finally {
    instance.valve.off('arrived', hold);
    released.resolve(undefined);
  }
  const followers = await followersOf(run, { exchanges, releasedMs: performance.now() });
  return among(followers ?? [], signature).length;
}
