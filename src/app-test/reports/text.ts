/** The wording that all formats of an application report share. */
import { operationsSummary } from './operations.ts';
import { pairName, type OperationPair } from '../../chaos/model/operation-pairs.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { amount } from '../../base/domain/amount.ts';
import type { AppReport, TrialReport, TrialSpec } from '../../chaos/model/app-report.ts';
import {
  channelText,
  placeText,
  plannedId,
  pointText,
  trialId,
} from '../../chaos/model/trial-names.ts';
import type { Violation } from '../../chaos/model/violation.ts';
import { type AppFaultName, variantTexts } from '../../chaos/model/app-faults.ts';
import { declaredInvariants, isFailure, warningsOf } from '../../chaos/model/app-verdicts.ts';
import { upholds } from '../../chaos/result/trial.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { shardSummary } from '../../chaos/model/shard.ts';
import type { Tone, TonedText } from '../../base/reports/model.ts';
import { clusterText, isolationLines } from '../../chaos/model/cluster-report.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';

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

export function headline(
  { name, lock, planned, operations }: AppReport,
  maxNames = Infinity,
): string {
  if (lock.names.length === 0) {
    return planned.length === 0 && operations === undefined
      ? `${name}: the initial run without faults did not complete`
      : `${name}: no recognized lock`;
  }
  const withoutLease = {
    'with-session': 'session lock',
    'unknown-lease': 'lease of unknown length',
    never: 'no expiry',
  };
  const lease =
    lock.leaseMs === undefined
      ? withoutLease[lock.ends ?? 'never']
      : `${formatDuration(lock.leaseMs)} lease`;
  const more = lock.names.length > maxNames ? ` and ${lock.names.length - maxNames} more` : '';
  return `${name}: ${lock.names.slice(0, maxNames).join(', ')}${more} (${lock.system}, ${lease})`;
}

/** Such as `PostgreSQL 18.1 (db), Redis 8.0.2 (lock)`. Undefined if the report names no server. */
export function serversText({ servers = [] }: AppReport): string | undefined {
  const texts = servers.map(
    ({ name, product, version }) =>
      `${[product, version ?? []].flat().join(' ')} (${channelText({ channel: name })})`,
  );
  return texts.length === 0 ? undefined : texts.join(', ');
}

/** @param isDetailed adds how the trials were chosen and run */
export function summary(report: AppReport, isDetailed = false): string {
  const { outcome, findings, trials, tookMs, notChecked = [] } = report;
  if (outcome === 'listed') return 'No trial was run. To run one, pass its ID to --only.';
  const violated = findings.filter(isFailure).map(({ invariant }) => invariant);
  const risks = new Set(
    findings.flatMap(({ invariant, tolerated }) =>
      tolerated === undefined ? [] : `${invariant} ${tolerated}`,
    ),
  ).size;
  const warned = warningsOf(trials).length;
  const isLockOnly = report.verdicts.every(({ builtIn }) => builtIn);
  return [
    `${outcome.toUpperCase()} ${[...new Set(violated)].join(', ')}`.trim(),
    ...(risks > 0 ? [amount(risks, 'accepted risk')] : []),
    ...(warned > 0 ? [amount(warned, 'warning')] : []),
    ...shardSummary(report),
    trialsSummary(report),
    ...(isDetailed ? methodSummary(report) : []),
    ...(outcome === 'passed' && isLockOnly ? ['no business invariant'] : []),
    ...(outcome === 'passed' ? notChecked.map((text) => `not checked: ${text}`) : []),
    formatDuration(tookMs),
  ].join(' · ');
}

/** If no trial counts, the number that ran shows that the test did not end before its trials. */
function trialsSummary(report: AppReport): string {
  const counted = countedTrials(report);
  const count = counted > 0 ? counted : report.trials.length;
  const text = [amount(count, 'trial'), ...operationsSummary(report)].join(' across ');
  return count === counted ? text : `${text}, without a result for your invariants`;
}

/** Only those that the table of invariants rests on, so that the last line agrees with it. */
function countedTrials({ trials, invariants, verdicts }: AppReport): number {
  const declared = declaredInvariants({ verdicts });
  const names = declared.length > 0 ? declared : invariants;
  return trials.filter(
    (trial) => trial.outcome === 'violated' || names.some((name) => upholds(trial, name)),
  ).length;
}

function methodSummary(report: AppReport): readonly string[] {
  const { trials, equivalent } = report;
  const counted = countedTrials(report);
  const withoutResult = counted > 0 ? trials.length - counted : 0;
  const skipped = equivalent?.count ?? 0;
  const expiries = new Set(trials.map(({ expiry }) => expiry));
  return [
    ...(withoutResult > 0 ? [`${withoutResult} more without a result for your invariants`] : []),
    ...(skipped > 0 ? [`${amount(skipped, 'equivalent ordering')} skipped`] : []),
    ...expirySummary(expiries.has('shortened'), expiries.has('natural')),
  ];
}

function expirySummary(hasShortened: boolean, hasNatural: boolean): readonly string[] {
  if (hasShortened) return [hasNatural ? 'some leases were shortened' : 'leases were shortened'];
  return hasNatural ? ['full-length leases'] : [];
}

interface PointRow {
  readonly channel: string;
  readonly request: string;
  readonly result: TonedText;
}

export interface FaultTable {
  readonly fault: AppFaultName;
  /** The heading of the request column. */
  readonly heading: string;
  readonly operations: OperationPair | undefined;
  readonly rows: readonly PointRow[];
}

/** One table per pair of operations and fault, and one row per point, with the worst result of its trials. */
export function faultTables(report: AppReport): readonly FaultTable[] {
  const pairs = groupBy(report.planned, ({ operations }) =>
    operations ? pairName(operations) : '',
  );
  return [...pairs.values()].flatMap((planned) =>
    report.faults.flatMap((fault) => {
      const { operations } = planned[0] ?? {};
      const rows = planned.flatMap((spec) => (spec.fault === fault ? pointRow(spec, report) : []));
      const { heading } = testTraitsOf(fault);
      return rows.length === 0 ? [] : { fault, heading, operations, rows };
    }),
  );
}

function pointRow(spec: TrialSpec, report: AppReport): PointRow {
  const id = trialId(spec);
  const row = { channel: channelText(spec.point), request: placeText(spec) };
  if (report.outcome === 'listed') return { ...row, result: { text: id, tone: 'faint' } };
  if (report.equivalent?.points.includes(id) === true)
    return { ...row, result: { text: 'same as another', tone: 'faint' } };
  const trials = report.trials.filter((trial) => plannedId(trial.id) === id);
  return { ...row, result: resultOf(trials, report) };
}

export function resultOf(trials: readonly TrialReport[], { findings }: AppReport): TonedText {
  const violations = trials.flatMap((trial) => trial.violations);
  const open = violations.filter(({ tolerated }) => tolerated === undefined);
  const names = [...new Set((open.length > 0 ? open : violations).map((one) => one.invariant))];
  // The row of a point also stands for the trials that followed from it.
  const later = trials.length > 1 && trials[0]?.violations.length === 0 ? ' (follow-up)' : '';
  if (open.length > 0) {
    return findings.some(
      (one) => isFailure(one) && one.fault === trials[0]?.fault && names.includes(one.invariant),
    )
      ? { text: `VIOLATED ${names.join(', ')}${later}`, tone: 'bad' }
      : { text: `unconfirmed ${names.join(', ')}`, tone: 'warn' };
  }
  if (names.length > 0) return { text: `tolerated ${names.join(', ')}`, tone: 'warn' };
  const trial = trials.find(({ outcome }) => outcome === 'inconclusive') ?? trials[0];
  if (trial === undefined) return { text: 'not run', tone: 'faint' };
  return {
    text: `${trial.outcome.replace('-', ' ')}${trial.blocked === undefined ? '' : ' (B blocked)'}`,
    tone: tones[trial.outcome],
  };
}

export function trialTitle(trial: TrialReport): string {
  const { fault, point, timing, variant, pair, target } = trial;
  if (target && variant) return `${variantTexts[variant]}: ${pointText(target)}`;
  if (variant === 'in-sequence') return variantTexts[variant];
  const second = fault === 'error' ? 'then A' : 'B';
  const held = pair && `, ${second} delayed before ${channelText(pair)} ${pointText(pair)}`;
  const heading =
    fault === 'pause' && timing !== undefined ? 'A paused' : testTraitsOf(fault).heading;
  const place = [heading, timing ?? [], channelText(point), pointText(point)].flat().join(' ');
  return `${place}${variant === undefined ? '' : ` (${variantTexts[variant]})`}${held ?? ''}`;
}

export function violationTitle({ invariant, detail }: Violation): string {
  return `${invariant}: ${detail}`;
}

export function rowLines({ rows = [], differences = [] }: Violation): readonly string[] {
  const rowText = (row: Readonly<Record<string, string | null>>): string =>
    Object.entries(row)
      .map(([column, value]) => `${column}=${value ?? 'NULL'}`)
      .join(' ');
  const labels = { serial: 'serial run', concurrent: 'this trial' };
  return [
    ...rows.map(rowText),
    ...differences.map(({ run, table, row }) => `${labels[run]}: ${table} ${rowText(row)}`),
  ];
}

export function violationLines({ violations }: TrialReport): readonly string[] {
  return violations.flatMap((violation) => [violationTitle(violation), ...rowLines(violation)]);
}

/** What the faults did to the lock servers. */
export function clusterLines({ trials, cluster }: AppReport): readonly string[] {
  return [
    ...isolationLines(trials.flatMap(({ isolation }) => isolation ?? [])),
    ...(cluster ? [clusterText(cluster)] : []),
    ...placeLines(trials),
  ];
}

/** For each fault that ran partly on temporary lock servers. */
function placeLines(trials: AppReport['trials']): readonly string[] {
  return [...groupBy(trials, ({ fault }) => fault)].flatMap(([fault, own]) => {
    const { length: inLab } = own.filter(({ isInLab }) => isInLab === true);
    return inLab === 0
      ? []
      : `${fault}: ${amount(own.length - inLab, 'trial')} ran on your servers, and ${inLab} on temporary ones.`;
  });
}
