/** The two answers of a test with a lock. Neither depends on what the application file tolerates. */
import type { AppReport, Finding, TrialReport } from './app-report.ts';
import { declaredInvariants, needOf } from './app-verdicts.ts';
import type { CauseCode, ViolationCause, LockAnswer, LockAnswers } from './violation.ts';
import { testTraitsOf } from '../fault-table/table.ts';

/** These violate a built-in invariant, but only the caller of a lock client can prevent them. */
const callerCauses: readonly (CauseCode | undefined)[] = [
  'lock-order',
  'lock-upgrade',
  'release-skipped',
  'lease-too-long',
];

export function concernsClient({ kind, cause }: Finding): boolean {
  return kind === 'lock' && !callerCauses.includes(cause?.code);
}

export function lockAnswers({
  lock,
  trials,
  confirmations,
  findings,
  problems,
  verdicts,
}: Pick<AppReport, 'lock' | 'trials' | 'confirmations' | 'findings' | 'problems' | 'verdicts'>):
  | LockAnswers
  | undefined {
  if (lock.names.length === 0 || trials.length === 0) return undefined;
  const declared = declaredInvariants({ verdicts });
  const testsWrites = ({ fault, takeover, exercised = [] }: TrialReport): boolean =>
    testTraitsOf(fault).need === 'lost-lease' &&
    takeover &&
    exercised.some((one) => declared.includes(one));
  const testsClient = ({ exercised = [] }: TrialReport): boolean =>
    exercised.some((one) => !declared.includes(one) && one !== 'no-deadlock');
  const breaches = [...trials, ...confirmations].flatMap((trial) => trial.breaches ?? []);
  const staleWrites = findings.filter((one) => one.kind !== 'lock' && needOf(one) === 'lost-lease');
  const lostLease = answerOf(trials.filter(testsWrites), staleWrites, []);
  // The trial that is missing may be the only one with a stale write.
  const isOpen = lostLease.verdict === 'held' && problems.length > 0;
  const dropped = droppedClientTrials(trials);
  const client = {
    ...answerOf(trials.filter(testsClient), findings.filter(concernsClient), breaches),
    ...(dropped.length > 0 && { droppedTrials: dropped.length }),
  };
  const renewal = trials.find((trial) => trial.renewal)?.renewal;
  // The requests of an ineffective renewal may only have checked the lock, so they prove no breach either.
  const isClientOpen =
    client.verdict === 'held' &&
    (renewal === 'ineffective' || dropped.some(({ fault }) => !client.faults?.includes(fault)));
  return {
    client: isClientOpen ? { ...client, verdict: 'not-exercised' } : client,
    renewal,
    lostLease: isOpen ? { ...lostLease, verdict: 'not-exercised' } : lostLease,
  };
}

/** Any of them may have been the one that shows a breach. */
export function droppedClientTrials(trials: readonly TrialReport[]): readonly TrialReport[] {
  return trials.filter(({ fault, dropped }) => dropped && testTraitsOf(fault).testsClient);
}

function answerOf(
  tested: readonly TrialReport[],
  findings: readonly Finding[],
  breaches: readonly ViolationCause[],
): LockAnswer {
  const trials = tested.length;
  const faults = [...new Set(tested.map(({ fault }) => fault))];
  const proven = findings.filter(
    ({ confirmed, tolerated }) => confirmed || tolerated !== undefined,
  );
  const all = proven.length > 0 ? proven.flatMap(({ cause }) => cause ?? []) : breaches;
  const causes = all.filter((one) => all.find(({ code }) => code === one.code) === one);
  if (proven.length + breaches.length > 0) return { verdict: 'violated', trials, faults, causes };
  // An unconfirmed violation is no evidence either way.
  return {
    verdict: trials > 0 && findings.length === 0 ? 'held' : 'not-exercised',
    trials,
    faults,
    causes,
  };
}
