/** `change-leader`: the ensemble elects another leader while A holds the lock, and B then contends. */
import { lockChannel, pointText } from '../../domain/run/app-report.ts';
import type { DeploymentServers } from '../../chaos/drivers/driver.ts';
import { liveDriver } from '../../chaos/drivers/live.ts';
import { changeLeader as injector } from '../../chaos/faults/change-leader.ts';
import { whyUnavailable } from '../../chaos/faults/require-faults.ts';
import { permittedMs } from '../../chaos/run/live-permission.ts';
import type { TestContext } from '../context.ts';
import { Inconclusive } from '../inconclusive.ts';
import type { Trial, Verdict } from '../trial.ts';
import { pointNotReached, undelivered } from '../trial-verdicts.ts';
import type { AppFault } from './fault.ts';
import { beginServerFault, minServers, tooFewServers } from './server-fault.ts';

export const changeLeader: AppFault = {
  async whyNot({ chaos, lockSystem: kind, target, means, file }) {
    const support = chaos.supportOf(kind);
    if (support.members === undefined) return `${kind} does not elect a leader`;
    if (target === undefined) return tooFewServers('lock.members is', file.lock.members);
    const protocol = await chaos.openProtocol('unfenced', kind);
    return (
      tooFewServers('the target names', target.endpoints.length) ??
      whyUnavailable(injector, { support, protocol, kind, live: means }, {})
    );
  },
  minServers,
  plan: ({ points }) => points.map((point) => ({ point })),
  pairs: false,
  inject,
  fix: 'A request can fail during an election although the session survives. Make the write conditional on a fencing token, and safe to retry',
};

async function inject(trial: Trial): Promise<Verdict> {
  const {
    execution,
    plan: { point },
  } = trial;
  // Only this request is held, so A can reconnect and keep its session alive.
  const a = await trial.startA({ holdAt: point.id });
  const isHeld = (): boolean => a.gate.held !== undefined;
  if (!(await execution.waitFor(() => isHeld() || execution.completion.isFinished(a))))
    throw execution.timedOut(a);
  if (!isHeld()) return pointNotReached(trial, a);
  trial.reach('hold', pointText(point));
  await elect(trial);
  const b = await trial.takeOver(a);
  trial.step('A', 'resume', '');
  a.gate.release();
  await trial.runUntilStuck(a, b);
  await execution.tracker.refresh();
  // If the election made A's release fail, B has to wait for the lease.
  const abandoned = a.program.closed && execution.tracker.heldBy('A').length > 0;
  if (abandoned && !(await trial.endLease('exited'))) return { outcome: 'violated' };
  await trial.finish();
  if (b.gate.trace.exchanges.length === 0) {
    throw new Inconclusive(
      'no-takeover',
      `the second program instance (B) sent no request after the cluster's leader changed (${b.summary})`,
      'Make sure that two instances of the program can run at the same time.',
    );
  }
  // An election closes connections to the lock service, so a request lost there is part of the fault.
  return undelivered(trial, point.channel === lockChannel ? [] : [a]) ?? { outcome: 'passed' };
}

async function elect(trial: Trial): Promise<void> {
  const { context, execution } = trial;
  const servers = context.environment.labServers ?? (await permittedServers(context));
  try {
    await execution.tracker.suspend(() => beginServerFault(trial, injector, servers));
  } finally {
    await servers?.restore?.();
  }
  trial.requireProof();
  trial.step('A', 'fault', 'waited while the leader changed');
  await execution.tracker.refresh();
}

/** The operator can withdraw the permission during a test, so it is read before every fault. */
async function permittedServers(context: TestContext): Promise<DeploymentServers | undefined> {
  const {
    chaos,
    means,
    signal,
    journal,
    environment: { lockTarget: target },
  } = context;
  if ((await permittedMs(chaos, target)) === 0) {
    throw new Inconclusive(
      'not-finished',
      'the permission to inject faults into these servers has expired or was revoked',
      'Renew the permission key on the target (docs/faults.md).',
    );
  }
  return (await liveDriver(chaos, target, means).open(target.kind, minServers, signal, journal))
    .servers;
}
