/** Lets a caller act outside the race, as in `before` and `after`. Those requests are no points. */
import { formatDuration } from '../../base/domain/duration.ts';
import { timeoutSignal } from '../../base/domain/waiting.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import { pollStepMs } from '../testbed/timing.ts';
import { actionText, type CallerSteps } from '../file/actions.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { Trace, type Exchange } from '../traffic/trace.ts';
import type { AppProcess } from './app-process.ts';
import type { Caller, StepsResult } from './caller.ts';
import type { InstanceValve } from './valve.ts';

export interface Aside {
  readonly result: StepsResult;
  /** What the service sent to its servers meanwhile. */
  readonly exchanges: readonly Exchange[];
}

/**
 * @param quietMs it then waits until the service has sent nothing new for this long
 * @throws {Inconclusive} the service did not answer
 */
export async function performAside(
  { valve, process }: { readonly valve: InstanceValve; readonly process: AppProcess },
  caller: Caller,
  steps: CallerSteps,
  quietMs: number,
): Promise<Aside> {
  const { testbed, variables, program } = process;
  const { timeout } = testbed.file.app;
  const signal = AbortSignal.any([testbed.signal, timeoutSignal(timeout * steps.length)]);
  const trace = Object.assign(new Trace(), { background: valve.trace.background });
  valve.aside = trace;
  try {
    const result = await caller.perform({ ...testbed, signal }, steps, variables);
    signal.throwIfAborted();
    trace.progressMs = performance.now();
    const isQuiet = (): boolean =>
      trace.inFlight.size === 0 && performance.now() - trace.progressMs >= quietMs;
    await untilTrue(isQuiet, timeout, testbed.signal, pollStepMs);
    return { result, exchanges: trace.exchanges };
  } catch (error) {
    if (testbed.signal.aborted || !signal.aborted) throw error;
    throw new Inconclusive(
      'timeout',
      `${steps.map(actionText).join(', ')} got no answer within ${formatDuration(timeout * steps.length)} (${program.summary})`,
      'Raise app.timeout.',
    );
  } finally {
    valve.aside = undefined;
  }
}
