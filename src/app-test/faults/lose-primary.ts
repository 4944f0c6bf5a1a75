/** `lose-primary`: the primary dies before it replicates A's writes, and B acquires on a replica. */
import { InternalError } from '../../domain/errors.ts';
import { lockChannel, pointText } from '../../domain/run/app-report.ts';
import type { Instance } from '../instance/instance.ts';
import type { PrimaryLoss } from '../services.ts';
import type { Trial, Verdict } from '../trial.ts';
import { noTakeover, pairNotReached, pointNotReached, undelivered } from '../trial-verdicts.ts';
import type { AppFault } from './fault.ts';
import { beginServerFault, minServers, tooFewServers } from './server-fault.ts';

export const losePrimary: AppFault = {
  whyNot({ systems, lockSystem, target, file }) {
    if (![...systems.values()].some(({ replicatedKinds }) => replicatedKinds?.includes(lockSystem)))
      return `${lockSystem} has no primary with asynchronous replicas`;
    if (target !== undefined)
      return "this fault requires --lab, because it would lose other clients' writes";
    return tooFewServers('lock.members is', file.lock.members);
  },
  minServers,
  destroysServers: true,
  plan: ({ points }) => points.map((point) => ({ point })),
  pairs: true,
  inject,
  fix: 'A failover can reset a counter in the lock service. Take the fencing token from the database that checks it, or make the write conditional on the state that was read',
};

async function inject(trial: Trial): Promise<Verdict> {
  const { point } = trial.plan;
  const loss = await trial.context.environment.lock.primaryLoss?.();
  if (loss === undefined) throw new InternalError('the lock has no primary', { code: 'bug' });
  const a = await trial.startA({
    holdAt: point.id,
    reconnects: true,
    onHold: () => {
      trial.reach('hold', pointText(point));
    },
  });
  if (!(await loseAtPoint(trial, a, loss))) return notReached(trial, a);
  trial.requireProof();
  await trial.execution.tracker.refresh();
  trial.step('A', 'fault', 'lost the lock: the primary died before replicating it');
  const b = await trial.takeOver(a);
  trial.step('A', 'resume', '');
  a.gate.release();
  await trial.finish();
  if (!trial.takeover) return noTakeover(trial, b);
  // The loss of a request to the dead primary is part of the fault.
  const held = point.channel === lockChannel ? [b] : [a, b];
  return pairNotReached(trial, b) ?? undelivered(trial, held) ?? { outcome: 'passed' };
}

/** @returns whether A reached the point */
async function loseAtPoint(trial: Trial, a: Instance, loss: PrimaryLoss): Promise<boolean> {
  const { execution } = trial;
  const servers = trial.context.environment.labServers;
  // Sentinel repairs held replication after a while, so the hold waits for A's first request.
  const hold = await execution.tracker.suspend(async () => {
    const started = await execution.waitFor(
      () =>
        a.gate.trace.exchanges.some(({ channel }) => channel === lockChannel) ||
        execution.completion.isFinished(a),
    );
    if (!started) throw execution.timedOut(a);
    return beginServerFault(trial, loss.holdReplication, servers);
  });
  try {
    if (!(await trial.runToPoint(a))) return false;
    await execution.tracker.suspend(() => beginServerFault(trial, loss.losePrimary, servers));
    return true;
  } finally {
    trial.evidence.push(...(await hold.end()));
  }
}

function notReached(trial: Trial, a: Instance): Verdict {
  if (!a.gate.trace.exchanges.some(({ request }) => request.awaitsReplicas === true))
    return pointNotReached(trial, a);
  return {
    outcome: 'not-reached',
    note: 'the program stopped before its work, because no replica confirmed its lock write',
  };
}
