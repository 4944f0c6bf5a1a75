/** `lose-reply`: the server executes a request, and A's connection closes before the reply. */
import { formatDuration } from '../../domain/duration.ts';
import { lockChannel, pointText } from '../../domain/run/app-report.ts';
import { deferred } from '../deferred.ts';
import type { Instance } from '../instance/instance.ts';
import type { Trial, Verdict } from '../trial.ts';
import { pairNotReached, pointNotReached } from '../trial-verdicts.ts';
import type { AppFault } from './fault.ts';
import { executedEvidence, isReplyAt } from './replies.ts';

const closeMs = 1000;
/** Servers notice an expired session a little late. */
const sessionGraceMs = 4000;

export const loseReply: AppFault = {
  plan: ({ acquirePoints, keepalivePoints, points }) =>
    [...acquirePoints, ...keepalivePoints, ...points].map((point) => ({ point })),
  pairs: true,
  // A retried release can delete the lock of B.
  selectPairs: ({ lockEffect }, pointsOfB) =>
    lockEffect === 'release' ? pointsOfB.slice(0, 1) : [],
  inject,
  fix: 'A request that failed may have taken effect. Make it safe to repeat, or read its result before you retry or undo it',
};

async function inject(trial: Trial): Promise<Verdict> {
  const { point } = trial.plan;
  const { execution } = trial;
  const due = deferred<undefined>();
  let closed = false;
  const a = await trial.startA({
    onReply: async (exchange) => {
      if (trial.reached || !isReplyAt(point, exchange)) return undefined;
      trial.evidence.push(executedEvidence(exchange));
      trial.reach('fault', `did not receive the reply to ${pointText(point)}`);
      await due.promise;
      return { onClosed: () => (closed = true) };
    },
  });
  if (!(await trial.runToPoint(a))) return pointNotReached(trial, a);
  trial.requireProof();
  // If A holds no lock any more, B takes it before A can retry.
  const released = point.lockEffect === 'release' && trial.records.length === 0;
  if (released) trial.records = execution.tracker.grantsOf('A').map(({ record }) => record);
  const b = released ? await trial.takeOver(a) : undefined;
  due.resolve(undefined);
  const holds = await execution.waitFor(() => closed, closeMs);
  trial.evidence.push({
    source: 'proxies',
    fact: holds ? 'the connection was closed before the reply' : 'the connection was not closed',
    proves: 'A did not receive the reply',
    holds,
  });
  trial.requireProof();
  a.gate.trace.progressMs = performance.now();
  if (b === undefined && !((await finishA(trial, a)) && (await runB(trial, a))))
    return { outcome: 'violated' };
  await trial.finish();
  return (b && pairNotReached(trial, b)) ?? { outcome: 'passed' };
}

/** Lets A recover or give up. @returns false if it has a lock that never expires */
async function finishA(trial: Trial, a: Instance): Promise<boolean> {
  const { execution, context } = trial;
  const { completion } = execution;
  await execution.waitFor(
    async () => completion.isFinished(a) || (await completion.blockedOn(a, a)) !== undefined,
  );
  if (await isOrphaned(trial, a)) {
    trial.step('A', 'blocked', 'its own lock');
    if (!(await endOrphan(trial, a))) return false;
    a.gate.trace.progressMs = performance.now();
  }
  // A may be about to retry, so its lease is not shortened. A service is busy while it holds a lock.
  const isFinished = async (): Promise<boolean> => {
    await execution.tracker.refresh();
    return completion.isFinished(a);
  };
  const finished = await execution.waitFor(isFinished, context.file.app.timeout, 25);
  if (!finished && context.file.app.mode === 'job') throw execution.timedOut(a);
  return true;
}

/** Whether a running A has the lock from its lost acquire, and has not begun the work. */
async function isOrphaned({ plan, baseline, execution }: Trial, a: Instance): Promise<boolean> {
  if (plan.point.lockEffect !== 'acquire' || a.program.closed) return false;
  await execution.tracker.refresh();
  const work = baseline.points
    .filter(
      ({ channel, writes, lockEffect }) =>
        channel !== lockChannel || (writes && lockEffect === undefined),
    )
    .map(({ id }) => id);
  const working = a.gate.trace.exchanges.some(
    ({ signature, occurrence }) => occurrence > 0 && work.includes(signature),
  );
  return work.length > 0 && !working && execution.tracker.heldBy('A').length > 0;
}

/** A TTL runs out, but a session lasts as long as A does. @returns false if the lock never expires */
async function endOrphan(trial: Trial, a: Instance): Promise<boolean> {
  const { execution, baseline, context } = trial;
  const { tracker } = execution;
  const inSession = tracker.entriesOf('A').some(({ sessionId }) => sessionId !== undefined);
  if (tracker.checkExpiry('A', 'lost the reply')) return false;
  if (!inSession && (await trial.shortenLease())) trial.step('A', 'expire', 'shortened');
  const waitMs = Math.max(
    context.file.app.timeout,
    (baseline.profile.leaseMs ?? 0) + sessionGraceMs,
  );
  if (await execution.waitFor(async () => !(await isOrphaned(trial, a)), waitMs, 50)) return true;
  tracker.violations.push({
    invariant: 'lock-expires',
    kind: 'lock',
    detail: `A kept ${baseline.lockNames.join(', ')} alive for ${formatDuration(waitMs)} after the lost reply, and neither used nor released it`,
  });
  return false;
}

/** B redoes the work, unless the program keeps its lock. @returns false if A's lock never expires */
async function runB(trial: Trial, a: Instance): Promise<boolean> {
  const held = trial.execution.tracker.heldBy('A');
  if (held.length > 0) {
    // The baseline did not run B after such a program either.
    if (trial.baseline.profile.releases.length === 0) return true;
    trial.records = held.map(({ record }) => record);
    trial.step('A', 'fault', 'left its lock behind');
    if (!(await trial.endLease('had finished'))) return false;
  }
  await trial.takeOver(a);
  return true;
}
