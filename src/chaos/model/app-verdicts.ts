/** What the trials of a test, or of all its shards, show together. */
import { raceOf } from './operation-pairs.ts';
import { amount } from '../../base/domain/amount.ts';
import type { AppReport, Finding, InvariantVerdict, TrialReport } from './app-report.ts';
import type { CauseCode } from './violation.ts';
import { needs, type FaultNeed } from '../fault-table/traits.ts';
import { testTraitsOf } from '../fault-table/table.ts';

/** Whether a finding causes exit code 1. */
export function isFailure({ confirmed, tolerated }: Finding): boolean {
  return confirmed && tolerated === undefined;
}

export function needOf({ need, fault }: Pick<Finding, 'need' | 'fault'>): FaultNeed {
  return need ?? testTraitsOf(fault).need;
}

/** Each has a remedy of its own, so it neither hides another finding nor is hidden by one. */
const separateCauses: readonly CauseCode[] = [
  'ignored-failed-renewal',
  'renewal-retakes-lock',
  'missing-cache-entry',
  'never-released',
];

/**
 * The best finding for each need, fault, invariant and race, in the order in which to fix them. Two
 * operations can race in several ways, so a finding that damages other data is kept too.
 * @param shared the trials that need a repetition with new processes. Fewer steps are not worth that.
 */
export function bestFindings(
  findings: readonly Finding[],
  shared: readonly string[] = [],
): readonly Finding[] {
  const ranked = findings.toSorted(
    (a, b) =>
      Number(b.confirmed) - Number(a.confirmed) || complexity(a, shared) - complexity(b, shared),
  );
  const shown = new Set<string>();
  const best = ranked.filter((one) => {
    const cause =
      one.confirmed && (separateCauses.find((code) => code === one.cause?.code) ?? 'other');
    const key = `${needOf(one)} ${one.fault} ${one.invariant} ${one.operations ? raceOf(one.operations) : ''}`;
    const known = shown.size;
    for (const damage of ['', ...damageOf(one)]) {
      shown.add(`${key} ${damage}`);
      if (cause) shown.add(`${key} ${damage} ${cause}`);
    }
    return shown.size > known;
  });
  return findings
    .filter((one) => best.includes(one))
    .sort((a, b) => needs.indexOf(needOf(a)) - needs.indexOf(needOf(b)));
}

/** The tables and columns that a race of two operations has left wrong. */
function damageOf({ operations, values = [] }: Finding): readonly string[] {
  return values.flatMap(({ on, table, column = '' }) =>
    operations === undefined || on === '' ? [] : `${on} ${table} ${column}`,
  );
}

/** Two requests in one process are the hardest to replay, because a proxy cannot separate them. */
function complexity(finding: Finding, shared: readonly string[]): number {
  const { trial, cause, unrepeated, steps } = finding;
  const penalties = [
    // A trial that waited for the lease is the better evidence.
    unrepeated !== undefined,
    trial.includes(':same-process'),
    cause === undefined,
    trial.includes('+'),
    shared.includes(trial),
  ];
  return penalties.reduce((sum, has) => 2 * sum + Number(has), 0) * 1000 + steps.length;
}

/** The invariants of the application file. */
export function declaredInvariants({ verdicts }: Pick<AppReport, 'verdicts'>): readonly string[] {
  return verdicts.flatMap(({ invariant, builtIn }) => (builtIn ? [] : invariant));
}

export function invariantVerdicts(
  invariants: readonly Pick<InvariantVerdict, 'invariant' | 'builtIn' | 'isAdded'>[],
  { trials, findings }: Pick<AppReport, 'trials' | 'findings'>,
): readonly InvariantVerdict[] {
  return invariants.map(({ invariant, builtIn, isAdded }) => {
    const count = trials.filter(({ exercised }) => exercised?.includes(invariant)).length;
    const own = findings.filter((finding) => finding.invariant === invariant);
    const violated = own.some(({ confirmed, tolerated }) => confirmed || tolerated !== undefined);
    // An unconfirmed violation is no evidence either way.
    const held = count > 0 && own.length === 0 && isJudgedThroughout({ isAdded }, findings);
    const verdict = violated ? 'violated' : held ? 'held' : 'not-exercised';
    return { invariant, builtIn, ...(isAdded && { isAdded }), verdict, trials: count };
  });
}

/** The `serial` that fencepost added skips the trials in which another invariant found damage. */
export function isJudgedThroughout(
  { isAdded }: Pick<InvariantVerdict, 'isAdded'>,
  findings: readonly Finding[],
): boolean {
  return isAdded !== true || findings.every(({ kind }) => kind === 'lock');
}

/** The warnings of the trials, each with the number of trials that have it. */
export function warningsOf(trials: readonly TrialReport[]): readonly string[] {
  const all = trials.flatMap(({ warnings = [] }) => warnings);
  const rank = (text: string): number => (text.startsWith(errorWarning('')) ? 0 : 1);
  const distinct = [...new Set(all)].toSorted((a, b) => rank(a) - rank(b));
  return distinct.map(
    (text) => `In ${amount(all.filter((one) => one === text).length, 'trial')}, ${text}.`,
  );
}

/** `warningsOf` lists such a warning first, because the terminal shows only the first few of a pass. */
export function errorWarning(error: string): string {
  return `an operation ended with ${error}`;
}
