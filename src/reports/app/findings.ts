/** The violations and verdicts of an application report, as every format shows them. */
import { exhibitsOf, type Exhibit } from './exhibits.ts';
import { amount } from '../../domain/amount.ts';
import {
  type AppReport,
  type Finding,
  type InvariantVerdict,
  type TrialReport,
  clientInvariants,
} from '../../domain/run/app-report.ts';
import { isFailure, needOf } from '../../domain/run/app-verdicts.ts';
import { table, type TextSpan, type Table, type TonedText } from '../model.ts';
import { concernsClient } from '../../domain/run/app-answers.ts';
import { needs, type FaultNeed } from '../../domain/faults/traits.ts';
import { testTraitsOf } from '../../domain/faults/table.ts';
import { isUntested } from '../../domain/result/trial.ts';

const needTitles: Readonly<Record<FaultNeed, string>> = {
  'no-fault': 'With no fault',
  wait: 'After a wait for the lock',
  'failed-request': 'After a failed request',
  crash: 'After a crash or stop',
  'lost-lease': 'After a lost lease',
  failover: 'After a server fault',
};

interface NeedGroup extends TonedText {
  readonly title: string;
  readonly exhibits: readonly Exhibit[];
}

/** In the order in which to fix them. A group that was tested is shown even without a violation. */
export function needGroups({ findings, trials, skippedFaults }: AppReport): readonly NeedGroup[] {
  const applied = trials.filter(
    (trial) => !skippedFaults.some(({ fault }) => fault === trial.fault) || !isUntested(trial),
  );
  return needs.flatMap((need) => {
    const own = findings
      .filter((finding) => needOf(finding) === need)
      .sort((a, b) => Number(concernsClient(b)) - Number(concernsClient(a)));
    const tried = applied.filter(
      (trial) => (trial.need ?? testTraitsOf(trial.fault).need) === need,
    );
    if (own.length + tried.length === 0) return [];
    return { title: needTitles[need], ...groupResult(own, tried), exhibits: exhibitsOf(own) };
  });
}

function groupResult(findings: readonly Finding[], trials: readonly TrialReport[]): TonedText {
  const names = (some: readonly Finding[]): string =>
    [...new Set(some.map(({ invariant }) => invariant))].join(', ');
  const failures = findings.filter(isFailure);
  if (failures.length > 0) return { text: `VIOLATED ${names(failures)}`, tone: 'bad' };
  const open = findings.filter(({ tolerated }) => tolerated === undefined);
  if (open.length > 0) return { text: `unconfirmed ${names(open)}`, tone: 'warn' };
  if (findings.length > 0) return { text: `tolerated ${names(findings)}`, tone: 'warn' };
  const passed = trials.filter(({ outcome }) => outcome === 'passed').length;
  if (passed === 0 || trials.some(({ outcome }) => outcome === 'inconclusive'))
    return { text: 'inconclusive', tone: 'warn' };
  return { text: `no violation in ${amount(passed, 'trial')}`, tone: 'good' };
}

export function verdictTable({
  verdicts = [],
  lock,
  findings,
  trials,
}: AppReport): Table<TextSpan> | undefined {
  const applies = ({ invariant, builtIn }: InvariantVerdict): boolean =>
    lock.names.length > 0 || !builtIn || !clientInvariants.some((one) => one === invariant);
  const rows = (trials.length === 0 ? [] : verdicts)
    .filter(applies)
    .map((one) => [{ text: one.invariant }, verdictOf(one, findings)]);
  return table(['invariant', 'verdict'], rows);
}

function verdictOf(
  { invariant, verdict, trials }: InvariantVerdict,
  findings: readonly Finding[],
): TonedText {
  if (verdict === 'held') return { text: `satisfied in ${amount(trials, 'trial')}`, tone: 'good' };
  const own = findings.filter((finding) => finding.invariant === invariant);
  if (own.length === 0) return { text: 'not exercised', tone: 'faint' };
  const [first] = own.filter(isFailure);
  if (first !== undefined)
    return { text: `VIOLATED ${needTitles[needOf(first)].toLowerCase()}`, tone: 'bad' };
  const text = verdict === 'violated' ? 'violated, an accepted risk' : 'unconfirmed violation';
  return { text, tone: 'warn' };
}
