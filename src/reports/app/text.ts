/** The wording that all formats of an application report share. */
import { amount } from '../../domain/amount.ts';
import {
  placeText,
  pointText,
  trialId,
  type AppProblem,
  type AppReport,
  type Finding,
  type TrialReport,
  type Violation,
} from '../../domain/run/app-report.ts';
import { faultHeadings, type AppFaultName } from '../../domain/run/app-faults.ts';
import { formatDuration } from '../../domain/duration.ts';
import { shardSummary } from '../../domain/run/shard.ts';

export type Tone = 'good' | 'warn' | 'bad' | 'faint';

export const tones: Readonly<Record<AppReport['outcome'] | TrialReport['outcome'], Tone>> = {
  passed: 'good',
  violated: 'bad',
  inconclusive: 'warn',
  interrupted: 'warn',
  listed: 'faint',
  empty: 'faint',
  'not-reached': 'faint',
  'not-delivered': 'faint',
};

export function headline({ name, lock, points }: AppReport): string {
  if (lock.names.length === 0) return `${name}: the initial run without faults did not complete`;
  const lease = lock.leaseMs === undefined ? 'no expiry' : `${formatDuration(lock.leaseMs)} lease`;
  return `${name}: ${lock.names.join(', ')} (${lock.system}, ${lease}), ${amount(points.length, 'pause point')}`;
}

export function summary(report: AppReport): string {
  const { outcome, findings, trials, tookMs } = report;
  if (outcome === 'listed') return 'No trial was run. To run one, pass its ID to --only.';
  const violated = findings.filter(({ confirmed }) => confirmed).map(({ invariant }) => invariant);
  const tested = trials.filter(
    (trial) => trial.outcome === 'passed' || trial.outcome === 'violated',
  );
  const pairs = tested.filter(({ pair }) => pair !== undefined).length;
  const expiries = new Set(trials.map(({ expiry }) => expiry));
  return [
    `${outcome.toUpperCase()} ${[...new Set(violated)].join(', ')}`.trim(),
    ...shardSummary(report),
    `${amount(tested.length - pairs, 'point')} and ${amount(pairs, 'pair')} tested`,
    ...(expiries.has('shortened') ? ['shortened leases'] : []),
    ...(expiries.has('natural')
      ? [expiries.has('shortened') ? 'natural expiry in some trials' : 'natural expiry']
      : []),
    formatDuration(tookMs),
  ].join(' · ');
}

export interface PointRow {
  readonly channel: string;
  readonly request: string;
  readonly result: string;
  readonly tone: Tone;
}

export interface FaultTable {
  readonly fault: AppFaultName;
  /** The heading of the request column. */
  readonly heading: string;
  readonly rows: readonly PointRow[];
}

/** One table per fault and one row per point, with the worst result of its trials. */
export function faultTables(report: AppReport): readonly FaultTable[] {
  return report.faults.flatMap((fault) => {
    const rows = report.planned
      .filter((spec) => spec.fault === fault)
      .map((spec): PointRow => {
        const id = trialId(spec);
        const row = { channel: spec.point.channel, request: placeText(spec) };
        if (report.outcome === 'listed') return { ...row, result: id, tone: 'faint' };
        const trials = report.trials.filter((trial) => trial.id.split('+')[0] === id);
        return { ...row, ...resultOf(trials, report) };
      });
    return rows.length === 0 ? [] : { fault, heading: faultHeadings[fault], rows };
  });
}

export function resultOf(
  trials: readonly TrialReport[],
  { findings }: AppReport,
): Pick<PointRow, 'result' | 'tone'> {
  const names = [
    ...new Set(trials.flatMap(({ violations }) => violations.map(({ invariant }) => invariant))),
  ];
  if (names.length > 0) {
    return findings.some(
      ({ fault, invariant, confirmed }) =>
        confirmed && fault === trials[0]?.fault && names.includes(invariant),
    )
      ? { result: `VIOLATED ${names.join(', ')}`, tone: 'bad' }
      : { result: `unconfirmed ${names.join(', ')}`, tone: 'warn' };
  }
  const trial = trials.find(({ outcome }) => outcome === 'inconclusive') ?? trials[0];
  if (trial === undefined) return { result: 'not run', tone: 'faint' };
  return {
    result: `${trial.outcome.replace('-', ' ')}${trial.blocked === undefined ? '' : ' (B blocked)'}`,
    tone: tones[trial.outcome],
  };
}

export function trialTitle({ fault, point, timing, pair }: TrialReport): string {
  const held = pair === undefined ? '' : `, B held before ${pair.channel} ${pointText(pair)}`;
  return (
    [faultHeadings[fault], timing ?? [], point.channel, pointText(point)].flat().join(' ') + held
  );
}

export function violationTitle({ invariant, detail }: Violation): string {
  return `${invariant}: ${detail}`;
}

export function rowLines({ rows = [] }: Violation): readonly string[] {
  return rows.map((row) =>
    Object.entries(row)
      .map(([column, value]) => `${column}=${value ?? 'NULL'}`)
      .join(' '),
  );
}

export function expiryNote({ expiry }: Finding): string {
  return {
    natural: 'Confirmed: the violation also occurs when the lease expires on its own.',
    shortened: 'Inconclusive: the violation occurred only when fencepost ended the lease early.',
    none: 'Confirmed: the violation does not depend on fencepost ending the lease early.',
  }[expiry];
}

export function problemText({ code, message, hint = '' }: AppProblem): string {
  return `Inconclusive (${code}): ${message}. ${hint}`.trim();
}

export function coverageLines({
  skippedFaults,
  notCovered,
  background,
}: AppReport): readonly string[] {
  return [
    ...skippedFaults.map(({ fault, reason }) => `The fault ${fault} was skipped: ${reason}.`),
    ...notCovered,
    ...background.map(
      (request) => `${request} appears to be sent by a timer, so no fault was injected at it.`,
    ),
  ];
}
