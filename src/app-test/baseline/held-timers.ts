/**
 * On a busy machine, a timer loses its period, and may fire at the same step of each run. It then looks
 * like a request of the handler. A run in which the timer is held shows whether the handler sends it too.
 */
import { deferred } from '../../domain/deferred.ts';
import type { InstanceName } from '../../domain/run/app-report.ts';
import type { Executor } from '../engine/executor.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { drainMs, firstIdleMs, idleMs } from '../testbed/timing.ts';
import type { Instance } from '../instance/instance.ts';
import type { Exchange } from '../traffic/trace.ts';
import { maskedAnswer } from '../instance/caller.ts';
import { baselineRun } from './serial-sequences.ts';
import type { Operation } from './background.ts';

/**
 * @param doubtful the signatures of timers that the trigger of `name` seems to send too
 * @returns those that it is shown not to send
 * @throws {Inconclusive}
 */
export async function confirmTimers(
  testbed: Testbed,
  name: InstanceName,
  operation: Operation,
  doubtful: readonly string[],
): Promise<readonly string[]> {
  const { scope, profile, instance } = operation;
  const known = (operation.timers ??= new Map<string, boolean>());
  if (doubtful.some((signature) => !known.has(signature))) {
    const executor = baselineRun(testbed, { scope, profile }, name === 'A' ? 'timers' : 'timers-b');
    const timers = await executor.run([name], () => runWithout(doubtful, executor, name, instance));
    for (const signature of doubtful) known.set(signature, timers.includes(signature));
  }
  return doubtful.filter((signature) => known.get(signature));
}

/** @returns none if the handler waits for a held timer, as it does on a shared connection */
async function runWithout(
  timers: readonly string[],
  executor: Executor,
  name: InstanceName,
  usual: Instance,
): Promise<readonly string[]> {
  const instance = await executor.start(name, { untriggered: true });
  const { gate } = instance;
  await executor.untilReady(instance);
  const held: Exchange[] = [];
  const isHeld = (signature: string): boolean => held.some((one) => one.signature === signature);
  const released = deferred<undefined>();
  gate.on('arrived', (exchange) => {
    if (!gate.trace.startingUp || !timers.includes(exchange.signature)) return;
    held.push(exchange);
    gate.delay(exchange, released.promise);
  });
  try {
    await executor.waitFor(() => timers.every(isHeld), firstIdleMs);
    instance.allowTrigger();
    const usualMs = (usual.triggered?.atMs ?? usual.startedMs) - usual.startedMs;
    await executor.waitFor(() => instance.triggered !== undefined, usualMs + idleMs);
    if (maskedAnswer(instance.triggered) !== maskedAnswer(usual.triggered)) return [];
  } finally {
    released.resolve(undefined);
  }
  // A request that the handler did not await may be queued behind a held one.
  const endMs = (): number => Math.max(...held.map((one) => one.repliedMs ?? Infinity)) + drainMs;
  const hasDrained = (): boolean => performance.now() > endMs() && instance.program.isAsleep();
  if (!(await executor.waitFor(hasDrained, idleMs))) return [];
  return timers.filter((signature) => isHeld(signature) && !gate.trace.hasSent(signature));
}
