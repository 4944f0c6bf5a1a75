/**
 * `cut`: A loses the lock service at a request and keeps running. The reply to that request is
 * delayed, so that A is still in its critical section when its lease ends and B takes over.
 */
import { setImmediate } from 'node:timers/promises';
import { amount } from '../../domain/amount.ts';
import { lockChannel, pointText } from '../../domain/run/app-report.ts';
import { deferred } from '../deferred.ts';
import type { Instance } from '../instance/instance.ts';
import { pointOf, type Exchange } from '../instance/trace.ts';
import type { Trial, Verdict } from '../trial.ts';
import { noTakeover, pairNotReached, pointNotReached, undelivered } from '../trial-verdicts.ts';
import type { AppFault } from './fault.ts';

/** A program notices a cut by its timers, so a lease of up to this length is never shortened. */
const maxNaturalLeaseMs = 10_000;
/** Silence, beyond the length of the critical section, after which A is taken to be waiting. */
const waitingMs = 200;

export const cut: AppFault = {
  plan: ({ points }) => points.map((point) => ({ point })),
  pairs: true,
  // Each pair waits for a whole lease. One shows what A does to a lock that B holds.
  selectPairs: (_, pointsOfB) => pointsOfB.slice(0, 1),
  inject,
  fix: 'Stop when the lock is lost, and make the write conditional on a fencing token or on the state that was read',
};

async function inject(trial: Trial): Promise<Verdict> {
  const { point } = trial.plan;
  const takenOver = deferred<undefined>();
  let slow: Exchange | undefined;
  const a: Instance = await trial.startA({
    onRequest: (exchange) => {
      if (trial.reached || pointOf(exchange).id !== point.id) return;
      slow = exchange;
      a.gate.partition.begin([lockChannel]);
      trial.reach('fault', 'was cut off from the lock service');
    },
    onReply: (exchange) => (exchange === slow ? takenOver.promise : undefined),
  });
  await trial.runToPoint(a);
  if (slow === undefined) return pointNotReached(trial, a);
  const natural = (trial.baseline.profile.leaseMs ?? 0) <= maxNaturalLeaseMs;
  if (!(await trial.endLease('was cut off', natural))) return { outcome: 'violated' };
  const b = await trial.takeOver(a);
  a.gate.trace.resume(slow);
  takenOver.resolve(undefined);
  if (point.channel !== lockChannel) {
    trial.step('A', 'fault', `received the delayed reply to ${pointText(point)}`);
    await runWhileCut(trial, a);
  }
  await heal(trial, a, slow);
  await trial.finish();
  if (!trial.takeover) return noTakeover(trial, b);
  return pairNotReached(trial, b) ?? undelivered(trial, [b]) ?? { outcome: 'passed' };
}

async function runWhileCut({ execution, baseline }: Trial, a: Instance): Promise<void> {
  const silenceMs = waitingMs + baseline.profile.sectionMs;
  await execution.waitFor(
    () => a.program.closed || performance.now() - a.gate.trace.progressMs > silenceMs,
  );
}

/** @param first the request at which the cut began */
async function heal(trial: Trial, { gate }: Instance, first: Exchange): Promise<void> {
  const { trace, partition } = gate;
  const forwarded = trace.exchanges
    .slice(trace.exchanges.indexOf(first))
    .filter(({ channel, sentMs }) => channel === lockChannel && sentMs !== undefined).length;
  trial.evidence.push({
    source: 'proxies',
    fact: `${amount(partition.heldRequests, 'request')} to the lock service held, ${forwarded} forwarded`,
    proves: 'A could not reach the lock service',
    holds: forwarded === 0,
  });
  trial.step('A', 'fault', 'could reach the lock service again');
  trace.progressMs = performance.now();
  partition.heal();
  // The held requests must be in flight before A can count as finished.
  await setImmediate();
}
