/** One cause of violations with its evidence, as every format shows it. */
import { groupBy } from '../../base/domain/group-by.ts';
import type { Finding } from '../../chaos/model/app-report.ts';
import type { AnomalyCode, CodeFrame, Violation } from '../../chaos/model/violation.ts';
import { pairName, raceOf } from '../../chaos/model/operation-pairs.ts';
import { valueName } from '../../chaos/model/value-difference.ts';
import { ignoreLine, losesLock, lostLock, tolerateLine } from '../../chaos/model/app-faults.ts';
import { describeFault } from '../../chaos/reports/invariant-table.ts';
import { table, type Table, type TextSpan } from '../../base/reports/model.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { unrepeatedTexts } from '../../chaos/result/trial.ts';
import { packageFile, withInstalledPages } from '../../base/platform/package-files.ts';

export interface Exhibit {
  /** Its schedule is the one that is shown. */
  readonly main: Finding;
  /** The findings of that schedule, including `main`. */
  readonly findings: readonly Finding[];
  /** Findings of other schedules that have the same cause. */
  readonly others: readonly Finding[];
}

const anomalyNames: Readonly<Record<AnomalyCode, string>> = {
  'lost-update': 'Lost update',
  'check-then-insert': 'Check then insert',
  'check-then-act': 'Check then act',
  'write-skew': 'Write skew',
  'inconsistent-read': 'Inconsistent read',
  'stale-cache': 'Stale cache',
  'effect-before-commit': 'Effect before commit',
  'deadlock-by-order': 'Deadlock by order',
  'deadlock-by-upgrade': 'Deadlock by upgrade',
};

export function exhibitsOf(findings: readonly Finding[]): readonly Exhibit[] {
  const groups: Finding[][] = [];
  for (const finding of findings) {
    const group = groups.find((members) =>
      members.some((one) => isOneTrial(one, finding) || haveOneCause(one, finding)),
    );
    if (group === undefined) groups.push([finding]);
    else group.push(finding);
  }
  return groups.flatMap((group) => {
    // Values show the damage better than an error does, and a deadlock has the errors as its result.
    const main =
      group.find(({ invariant }) => invariant === 'no-deadlock') ??
      group.find(({ values, anomaly }) => values?.[0] && values[0].table === anomaly?.objects[0]) ??
      group.find(({ values }) => values) ??
      group[0];
    if (main === undefined) return [];
    const own = group.filter((one) => isOneTrial(one, main));
    return { main, findings: own, others: group.filter((one) => !own.includes(one)) };
  });
}

function isOneTrial(a: Finding, b: Finding): boolean {
  return a.trial === b.trial && a.expiry === b.expiry;
}

/**
 * The same write does the damage, or the same two operations act on the same outdated read.
 * A finding without an anomaly is identified by its cause.
 */
function haveOneCause(a: Finding, b: Finding): boolean {
  const keyOf = ({ cause, confirmed, tolerated }: Finding): string =>
    JSON.stringify([cause?.code, tolerated ?? confirmed]);
  const readOf = ({ anomaly, operations }: Finding): string =>
    [anomaly?.read ?? anomaly?.id, operations && raceOf(operations)].join();
  if (keyOf(a) !== keyOf(b)) return false;
  if (a.anomaly === undefined || b.anomaly === undefined)
    return a.cause !== undefined && a.cause.text === b.cause?.text;
  return a.anomaly.id === b.anomaly.id || readOf(a) === readOf(b);
}

/** Such as `Lost update on account`. */
export function exhibitTitle({ main: { anomaly } }: Exhibit): string | undefined {
  return (
    anomaly && [anomalyNames[anomaly.code], anomaly.objects.join(', ')].filter(Boolean).join(' on ')
  );
}

/** The differences of a finding of `serial`. */
export function valueTable({ invariant, values = [] }: Violation): Table<TextSpan> | undefined {
  const rows = values.map((one, index): TextSpan[] => [
    { text: valueName(one), style: index === 0 ? 'strong' : undefined },
    { text: one.serial ?? 'NULL' },
    { text: one.concurrent ?? 'NULL', tone: index === 0 ? 'bad' : undefined },
  ]);
  return table([invariant, 'serial', 'concurrent'], rows);
}

export function frameText({ file, line, function: name }: CodeFrame): string {
  const place = file && [file, line ?? []].flat().join(':');
  return [place, name].filter(Boolean).join(' in ');
}

/** As in `DEL lock:order:*`, which could be read as a wildcard. */
const maskedKey = /\w[:/_-]\*/;

export function conflictLegend({ steps, summary, kind }: Finding): string | undefined {
  const keyLegend = steps.some(({ text }) => maskedKey.test(text))
    ? ' In a key, * stands for an ID.'
    : '';
  if (steps.some(({ conflict }) => conflict)) return `! marks the steps that conflict.${keyLegend}`;
  return summary === undefined || kind === 'lock'
    ? undefined
    : 'The ordering of these requests does not explain the violation. The cause may be the fault itself, or data outside the servers, such as a file.';
}

export function exhibitAdvice({ main, findings, others }: Exhibit): readonly string[] {
  const placeOf = ({ invariant, operations, fault }: Finding): string =>
    [
      invariant,
      operations ? `in ${pairName(operations)}` : [],
      fault === main.fault ? [] : `under ${fault}`,
    ]
      .flat()
      .join(' ');
  const further = (namesOf: (finding: Finding) => string | readonly string[]): string => {
    const shown = findings.flatMap(namesOf);
    return [...new Set(others.flatMap(namesOf))].filter((one) => !shown.includes(one)).join(', ');
  };
  const [places, columns] = [further(placeOf), further(wrongColumns)];
  // A repeated cause is shown once, so all of its advice must follow it.
  const byCause = groupBy([main, ...findings], ({ cause }) => cause?.text ?? '');
  return [
    ...new Set([...byCause.values()].flatMap((group) => adviceLines(group, others))),
    ...(findings.every(({ isFixGeneral }) => isFixGeneral) ? [noCauseText()] : []),
    ...(places === '' ? [] : [`The same cause also violates ${places}.`]),
    ...(columns === '' ? [] : [`In other orderings, it also leaves wrong data in ${columns}.`]),
  ];
}

function noCauseText(): string {
  const page = packageFile('docs/reference/fixing-violations.md');
  return `The cause was not found. The manual lists the usual ones (${page}).`;
}

/** Without the fields of a JSON value. */
function wrongColumns({ values = [] }: Finding): readonly string[] {
  return values.flatMap(({ on, table: name, column }) =>
    on === '' ? [] : [name, ...(column?.split('.', 1) ?? [])].join('.'),
  );
}

export function isAccepted({ findings }: Exhibit): boolean {
  return findings.every(({ tolerated }) => tolerated !== undefined);
}

export function diagnosisLines(finding: Finding): readonly string[] {
  const { cause, isFixGeneral } = finding;
  if (isFixGeneral === true) return [];
  return [...(cause === undefined ? [] : [`Cause: ${cause.text}`]), fixLine(finding)];
}

export function fixLine({ fix }: Finding): string {
  return `Fix: ${withInstalledPages(fix)}`;
}

/** @param others the line that tolerates these findings also has those with the same cause */
export function adviceLines(
  findings: readonly Finding[],
  others: readonly Finding[] = [],
): readonly string[] {
  const alike = others.filter(({ cause }) => cause?.code === findings[0]?.cause?.code);
  return [...findings.flatMap(ownAdvice), ...tolerateAdvice([...findings, ...alike])];
}

function ownAdvice(finding: Finding): readonly string[] {
  const { tolerated, ignore, invariant, heldMs } = finding;
  return [
    ...diagnosisLines(finding),
    ...actualFaultNote(finding),
    ...(heldMs === undefined
      ? []
      : [`Long delay: fencepost delayed A for ${formatDuration(heldMs)}.`]),
    ...(ignore === undefined || wouldHideBug(finding) ? [] : [ignoreAdvice(invariant, ignore)]),
    ...(tolerated === undefined ? expiryNote(finding) : [`Accepted risk: ${tolerated}`]),
  ];
}

/** Data that a failed lock has damaged is what the lock was meant to protect. */
function wouldHideBug({ ignore = [], anomaly, cause }: Finding): boolean {
  const isOfLock = cause !== undefined && !['no-lock', 'missing-cache-entry'].includes(cause.code);
  return isOfLock || ignore.includes(anomaly?.objects[0] ?? '');
}

function actualFaultNote({ fault, actualFault }: Finding): readonly string[] {
  if (actualFault === undefined) return [];
  const event =
    actualFault === 'lose-reply'
      ? 'the program timed out while fencepost delayed a request'
      : describeFault(actualFault);
  return [
    `Fault: the trial was meant to test ${fault}, but ${actualFault} happened instead${event && ` (${event})`}.`,
  ];
}

function tolerateAdvice(findings: readonly Finding[]): readonly string[] {
  // No tolerated pause covers a client that must renew.
  if (findings.some(({ cause }) => cause?.code === 'not-renewed')) return [];
  const invariants = findings
    .filter(
      ({ cause, tolerated }) => tolerated === undefined && cause?.code === 'write-after-lease',
    )
    .filter(({ fault, actualFault = fault }) => losesLock(actualFault))
    .map(({ invariant }) => invariant);
  if (invariants.length === 0) return [];
  return [`To accept this risk, add to the file: ${tolerateLine(invariants, lostLock)}`];
}

function ignoreAdvice(invariant: string, names: readonly string[]): string {
  return `Nothing differs outside ${names.join(', ')}. If that is intended, add to ${invariant}: ${ignoreLine(names)}`;
}

function expiryNote({ expiry, confirmed, unrepeated }: Finding): readonly string[] {
  const shortened = `fencepost ended the lease early, and ${unrepeated === undefined ? 'did not see this with natural expiry' : unrepeatedTexts[unrepeated]}.`;
  if (!confirmed) return [`Not confirmed: ${shortened}`];
  if (unrepeated !== undefined)
    return [
      `Shortened lease: ${shortened} A had already sent the request, so no check in the program could have stopped it.`,
    ];
  if (expiry === 'session')
    return ['Ended session: fencepost ended the session that held the lock.'];
  return expiry === 'natural'
    ? ['Confirmed: this also happens when the lease runs out by itself.']
    : [];
}
