/** The verdicts of a trial in which the planned interleaving did not take place. */
import { lockChannel, pointText } from '../domain/run/app-report.ts';
import { Inconclusive } from './inconclusive.ts';
import { databaseLock } from './instance/completion.ts';
import type { Instance } from './instance/instance.ts';
import type { Trial, Verdict } from './trial.ts';

/** @throws {Inconclusive} every baseline sent the request */
export function pointNotReached({ plan: { point }, baseline }: Trial, a: Instance): Verdict {
  if (point.writes && (baseline.stable.has(point.id) || point.lockEffect === 'acquire')) {
    throw new Inconclusive(
      'point-not-reached',
      `the fault was not injected, because the program finished without sending ${pointText(point)} (${a.summary})`,
      'The program must do the same work after every "setup".',
    );
  }
  return {
    outcome: 'not-reached',
    note: 'instance A did not send the request that triggers the fault',
  };
}

/** A program may check for work before it takes the lock, and find none. @throws {Inconclusive} */
export function noTakeover({ records, blocked, rowLocked }: Trial, b: Instance): Verdict {
  const { exchanges } = b.gate.trace;
  const tried = exchanges.some(
    ({ request, tableUse }) =>
      tableUse?.writesLease ?? request.records?.some((record) => records.includes(record)),
  );
  if (rowLocked)
    return {
      outcome: 'not-reached',
      note: 'the second instance could not take over the lock, because an open transaction locked the lease row',
    };
  if (blocked === databaseLock)
    return {
      outcome: 'not-reached',
      note: 'a database lock blocked instance B before it took the lock under test',
    };
  if (exchanges.length > 0 && !tried)
    return {
      outcome: 'not-reached',
      note: `the second instance, B, did not request the lock (${b.summary})`,
    };
  throw new Inconclusive(
    'no-takeover',
    `no takeover: the second program instance (B) did not acquire the lock after the first instance's lease ended (${b.summary})`,
    'Two instances must be able to run at once, and use the same lock name.',
  );
}

export function pairNotReached({ plan }: Trial, b: Instance): Verdict | undefined {
  if (plan.pair === undefined || b.gate.held !== undefined) return undefined;
  return {
    outcome: 'not-reached',
    note: 'instance B never sent the request at which this trial pauses it',
  };
}

/** Checks that the servers answered the held requests of these instances. @throws {Inconclusive} */
export function undelivered(
  { plan, execution }: Trial,
  instances: readonly Instance[],
): Verdict | undefined {
  const lost = instances.find(({ gate }) => gate.held !== undefined && !gate.delivered)?.gate.held;
  if (lost === undefined) return undefined;
  // ZooKeeper always closes the connection of an expired session.
  if (lost.channel === lockChannel && execution.tracker.sessions.length > 0) {
    return {
      outcome: 'not-delivered',
      note: 'the server closed the connection when the session expired',
    };
  }
  const request = lost.instance === 'A' ? pointText(plan.point) : lost.request.text;
  throw new Inconclusive(
    'not-delivered',
    `${request} was not delivered: "${lost.channel}" closed the connection while fencepost delayed the request`,
    'Raise the idle timeouts of that server for the test.',
  );
}
