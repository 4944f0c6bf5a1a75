/** `crash`: A is killed before or after a request, its lease ends, and B redoes the work. */
import { amount } from '../../domain/amount.ts';
import { placeText } from '../../domain/run/app-report.ts';
import type { Instance } from '../instance/instance.ts';
import { pointOf } from '../instance/trace.ts';
import type { Trial, Verdict } from '../trial.ts';
import { noTakeover, pointNotReached } from '../trial-verdicts.ts';
import type { AppFault } from './fault.ts';
import { executedEvidence, isReplyAt } from './replies.ts';

/** The operating system closes the connections of a killed process within this time. */
const disconnectMs = 3000;

export const crash: AppFault = {
  // A crash after a read leaves the same state as a crash before it.
  plan: ({ acquirePoints, points }) => [
    ...acquirePoints.map((point) => ({ point, timing: 'after' }) as const),
    ...points.flatMap((point) => [
      { point, timing: 'before' } as const,
      ...(point.writes ? [{ point, timing: 'after' } as const] : []),
    ]),
  ],
  pairs: false,
  inject,
  fix: 'Make related writes in one transaction, and make the work safe to repeat',
};

async function inject(trial: Trial): Promise<Verdict> {
  const { point, timing } = trial.plan;
  const isolate = (): void => {
    a.gate.partition.begin([...trial.context.environment.services.keys()]);
    trial.reach('fault', `was killed ${placeText(trial.plan)}`);
  };
  const a: Instance = await trial.startA({
    onRequest: (exchange) => {
      if (timing === 'before' && !trial.reached && pointOf(exchange).id === point.id) isolate();
    },
    onReply: async (exchange) => {
      if (timing === 'before' || trial.reached || !isReplyAt(point, exchange)) return undefined;
      trial.evidence.push(executedEvidence(exchange));
      isolate();
      await a.gate.partition.untilReachable(exchange.channel);
      return undefined;
    },
  });
  if (!(await trial.runToPoint(a))) return pointNotReached(trial, a);
  await kill(trial, a);
  const heldLock = trial.records.length > 0;
  if (heldLock && !(await trial.endLease('was killed'))) return { outcome: 'violated' };
  const b = await trial.takeOver(a);
  await trial.finish();
  return heldLock && !trial.takeover ? noTakeover(trial, b) : { outcome: 'passed' };
}

/** @throws {Inconclusive} a process survived */
async function kill(trial: Trial, { program, gate }: Instance): Promise<void> {
  await program.kill();
  await trial.execution.waitFor(() => program.closed && gate.openConnections === 0, disconnectMs);
  const dead = program.closed && gate.openConnections === 0;
  trial.evidence.push({
    source: 'proxies',
    fact: `${amount(gate.openConnections, 'connection')} open after the kill (${program.ended ?? 'still running'})`,
    proves: 'A is dead',
    holds: dead,
  });
  gate.close();
  trial.requireProof(
    dead
      ? undefined
      : 'The program must run as a child process of app.command, or be declared in app.container.',
  );
}
