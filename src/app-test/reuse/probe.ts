/** Runs a process that has run before, and compares it with a new one. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { Executor, type ProcessPool } from '../engine/executor.ts';
import { recordOperation } from '../engine/operations.ts';
import { drainTicks } from '../engine/tick-drain.ts';
import { profileFor } from '../instance/profile.ts';
import { instancesOf, type SerialOrder } from '../record/result.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { idleMs, probeMarginMs } from '../testbed/timing.ts';
import type { Exchange } from '../traffic/trace.ts';
import {
  afterDifference,
  requestDifference,
  resultDifference,
  skippedDeclarations,
  skippedReads,
  type ColdBehavior,
} from './kept-state.ts';

interface ProbeResult {
  /** Completes "a process that had run before". */
  readonly difference: string | undefined;
  readonly exchanges: readonly Exchange[];
}

type Pool = ProcessPool & { readonly testbed: Testbed };

const cannotGoOn = { difference: 'could not go on after the servers were reset', exchanges: [] };

/** A skipped read is harmless if the process also acts like a new one after the other instance has changed the data. */
export async function probe(
  pool: Pool,
  name: InstanceName,
  cold: ColdBehavior,
): Promise<ProbeResult> {
  const { difference, exchanges } = await runInOrder(pool, name, cold);
  if (exchanges.length === 0 && difference !== undefined) return { difference, exchanges };
  const declared = skippedDeclarations(name, exchanges, cold);
  const lenient = { ...cold, declared };
  const skipped = requestDifference(name, exchanges, lenient);
  if (difference !== undefined) return { difference: skipped ?? difference, exchanges };
  if (skipped === undefined) {
    cold.serialRuns.leaveOut(declared);
    return { difference, exchanges };
  }
  const cacheFills = new Set(skippedReads(name, exchanges, lenient));
  const canTest =
    cold.coldSeconds[name].length > 0 &&
    requestDifference(name, exchanges, { ...lenient, cacheFills }) === undefined;
  if (!canTest) return { difference: skipped, exchanges };
  const second = await runInOrder(pool, name === 'A' ? 'BA' : 'AB', lenient);
  if (second.difference !== undefined) return { difference: skipped, exchanges };
  for (const one of cacheFills) cold.cacheFills.add(one);
  return probe(pool, name, cold);
}

/** Compares the results. @param order its last instance is the one under test */
async function runInOrder(
  pool: Pool,
  order: SerialOrder,
  cold: ColdBehavior,
): Promise<ProbeResult> {
  const executor = new Executor(pool.testbed, cold, 'baselines/reuse', pool);
  try {
    await executor.setUp(instancesOf(order));
    const result = await compare(executor, order, cold);
    await executor.stop(result.difference === undefined);
    return result;
  } catch (error) {
    if (!(error instanceof Inconclusive)) throw error;
    return cannotGoOn;
  } finally {
    await executor.close();
  }
}

async function compare(
  executor: Executor,
  order: SerialOrder,
  cold: ColdBehavior,
): Promise<ProbeResult> {
  for (const name of instancesOf(order)) {
    const started = await executor.start(name);
    const { workMs, triggerWaits } = profileFor(cold.profile, name);
    // Without an answer that ends the work, a silence of twice its length must follow.
    const withinMs = (triggerWaits ? 2 * workMs : 4 * workMs + idleMs) + probeMarginMs;
    await executor.untilReady(started);
    const { completion, instances } = executor;
    const isDone = (): boolean =>
      completion.isFinished(started) && completion.unit.isDrained?.(instances) !== false;
    if (!(await executor.waitFor(isDone, withinMs + (completion.traits.isQueued ? idleMs : 0))))
      return { difference: 'did not finish its work', exchanges: [] };
    await drainTicks(executor);
  }
  const instance = executor.instances.at(-1);
  // The reset may have ended it.
  if (instance?.isReused !== true) return cannotGoOn;
  const { name } = instance;
  const exchanges = [...instance.valve.trace.exchanges];
  const operations = Object.fromEntries(
    executor.instances.map((one) => [
      one.name,
      recordOperation(one.name, one, cold, cold.serialRuns.newEncoder()),
    ]),
  );

  await executor.sendAfter();
  const declared = cold.declared ?? skippedDeclarations(name, exchanges, cold);
  const run = { order, operations, ...(await executor.readResult(false)) };
  const usual = order === name ? cold.coldRuns : cold.coldSeconds;
  return {
    exchanges,
    difference:
      afterDifference(instance, cold) ?? resultDifference(usual[name], run, { ...cold, declared }),
  };
}
