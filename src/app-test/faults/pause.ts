/** `pause`: A is stopped before a request, its lease ends, B takes over, and A resumes. */
import { pointText } from '../../domain/run/app-report.ts';
import { Inconclusive } from '../inconclusive.ts';
import type { Instance } from '../instance/instance.ts';
import type { Trial, Verdict } from '../trial.ts';
import { noTakeover, pairNotReached, pointNotReached, undelivered } from '../trial-verdicts.ts';
import type { AppFault } from './fault.ts';

/** Requests that were sent just before SIGSTOP may still be in a socket buffer. */
const lateRequestMs = 1000;
/** How long A stays stopped for the reply to its held request, so that it cannot cancel it. */
const deliveryMs = 200;

export const pause: AppFault = {
  plan: ({ points }) => points.map((point) => ({ point })),
  pairs: true,
  inject,
  fix: 'Make the write conditional on a fencing token, or on the state that was read',
};

async function inject(trial: Trial): Promise<Verdict> {
  const { point } = trial.plan;
  let pausing: ReturnType<Instance['program']['pause']> | undefined;
  const a: Instance = await trial.startA({
    holdAt: point.id,
    onHold: () => {
      trial.reach('pause', pointText(point));
      pausing = a.program.pause();
    },
  });
  await trial.runToPoint(a);
  const readEvidence = await pausing;
  if (readEvidence === undefined) return pointNotReached(trial, a);
  const stoppedMs = performance.now();
  if (!(await trial.endLease('was paused'))) return { outcome: 'violated' };
  const b = await trial.takeOver(a);
  trial.evidence.push(...(await readEvidence()));
  await resume(trial, a, stoppedMs);
  await trial.finish();
  if (!trial.takeover) return noTakeover(trial, b);
  const missing = trial.evidence.find(({ holds }) => !holds);
  if (missing !== undefined) {
    throw new Inconclusive(
      'pause-not-proven',
      `program instance A kept running during the pause: ${missing.fact}`,
      'Run the program as a child process of app.command. For a container, check app.container.',
    );
  }
  return pairNotReached(trial, b) ?? undelivered(trial, [a, b]) ?? { outcome: 'passed' };
}

async function resume(trial: Trial, { gate, program }: Instance, stoppedMs: number): Promise<void> {
  const { held, trace } = gate;
  const late = trace.exchanges.filter(({ arrivedMs }) => arrivedMs > stoppedMs + lateRequestMs);
  trial.evidence.push({
    source: 'proxies',
    fact: `${late.length} requests during the pause`,
    proves: 'A was silent',
    holds: late.length === 0,
  });
  trial.step('A', 'resume', '');
  gate.release();
  await trial.execution.waitFor(
    () => held?.sentMs !== undefined && !trace.inFlight.has(held),
    deliveryMs,
  );
  await program.resume();
  // The time that a container takes to resume is not idle time.
  trace.progressMs = performance.now();
}
