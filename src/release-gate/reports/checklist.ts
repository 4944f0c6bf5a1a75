/** The checklist and its evidence for a terminal, as JSON and as test cases. */
import {
  type ChecklistReport,
  type DecisionSeed,
  type PointResult,
  type SourceResult,
  type SourceState,
  risksOfPoint,
} from '../model/checklist.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import { schemaVersion, toJsonText } from '../../base/platform/terminal/json.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import { hang } from '../../base/platform/terminal/width.ts';
import type { TestCase, TestResults } from '../../base/reports/model.ts';
import type { InvariantResult } from '../../chaos/result/invariant-results.ts';
import { invariantRecap, scrolls } from '../../chaos/reports/recap.ts';
import {
  faultsLegend,
  invariantCases,
  invariantLines,
} from '../../chaos/reports/invariant-table.ts';
import {
  decisionSpan,
  needsFix,
  pointsText,
  waivedText,
  waiverLines,
  waiversTitle,
} from './decision.ts';
import { oneLine } from '../../base/reports/writers/terminal.ts';
import { groupBy, mergeBy } from '../../base/domain/group-by.ts';

/** How the terminal and the page show a point. */
const pointLabels = {
  answered: { mark: 'ok  ', words: 'answered', tone: 'good' },
  waived: { mark: 'WAIV', words: 'answered, risk waived', tone: 'good' },
  risk: { mark: 'RISK', words: 'answered, with a risk', tone: 'warn' },
  failed: { mark: 'FAIL', words: 'FAILED', tone: 'bad' },
  unanswered: { mark: 'OPEN', words: 'open', tone: 'warn' },
} as const;

export const sourceWords: Readonly<Record<SourceState, string>> = {
  ok: 'ok',
  contradicted: 'failed',
  'below-threshold': 'failed, but below the --fail-on severity',
  waived: 'waived',
  tolerated: 'tolerated violation',
  risk: 'risk',
  unknown: 'unknown',
  missing: 'missing',
  stale: 'stale',
  idle: 'does not apply',
};

export const nextTitle = 'To collect the missing evidence, run:';

/** The width when the output is not a terminal. */
const defaultColumns = 100;

interface TextOptions {
  readonly columns?: number | undefined;
  readonly verbose?: boolean | undefined;
}

export function renderChecklist(
  report: ChecklistReport,
  paint: Paint,
  options: TextOptions = {},
): readonly string[] {
  const { columns = defaultColumns, verbose = false } = options;
  const listed = (title: string, items: readonly string[]): readonly string[] =>
    items.length === 0
      ? []
      : ['', title, ...items.flatMap((text) => hang(`  - ${oneLine(text)}`, 4, columns))];
  const decision = decisionSpan(report);
  const subjects = [...resultsBySubject(report)];
  const opening = [
    paint.heading(`Checklist of ${oneLine(report.service)} at ${report.at}`),
    ...subjects.flatMap(([subject, results], at) => [
      ...(at === 0 ? [''] : []),
      `Invariants of ${oneLine(subject)}:`,
      ...invariantLines(results, paint, columns),
      ...listed('Faults:', verbose ? faultsLegend(results) : []),
      '',
    ]),
    ...report.points.flatMap((point) => [
      ...questionLines(point, paint, columns),
      ...[
        ...(verbose ? detailLines(point, report) : briefLines(point, report)),
        ...(verbose || point.state !== 'answered' ? observedLines(point) : []),
      ].flatMap((text) => hang(' '.repeat(10) + text, 12, columns)),
    ]),
  ];
  const isShipped = report.verdict === 'passed';
  // The last screen has the decision, the invariants, and as many risks as fit.
  const caveats = [
    ...listed('Code that the decision covers:', codeLines(report)),
    ...listed('Not counted:', report.notCounted),
    ...listed('Not tested:', untestedLines(report)),
    ...listed('Risks with a waiver:', verbose || isShipped ? report.acceptedRisks : []),
    ...listed('Risks:', verbose ? openRisks(report) : briefRisks(report)),
  ];
  const waivers = waiverLines(report).map(printable);
  const closing = [
    ...(waivers.length === 0
      ? []
      : ['', ...hang(waiversTitle(report), 0, columns), '', ...waivers]),
    ...listed('Missing:', missingLines(report)),
    ...(report.remedy === undefined ? [] : ['', nextTitle, '', `  ${printable(report.remedy)}`]),
    '',
    ...hang(oneLine(decision.text), 2, columns).map((line) => paint[decision.tone](line)),
    ...hang(countsText(report) + (verbose ? '' : ' · use --verbose for details'), 2, columns),
  ];
  const whole = [...opening, ...caveats, ...closing];
  const recap = subjects.flatMap(([subject, results]) =>
    invariantRecap(`Invariants of ${subject}:`, results, paint, columns),
  );
  if (recap.length === 0 || !scrolls(whole, options.columns)) return whole;
  return [...opening, ...caveats, '', ...recap, ...closing];
}

function detailLines({ id, sources }: PointResult, report: ChecklistReport): readonly string[] {
  const decisions = id === 'alternatives' ? report.decisions : [];
  return [...sources.map(sourceText), ...decisions.flatMap(decisionLines)];
}

export function resultsBySubject({
  invariantResults,
}: ChecklistReport): ReadonlyMap<string, readonly InvariantResult[]> {
  return groupBy(invariantResults, ({ subject }) => subject);
}

/** After a failure, the risks would hide what blocks the release. */
function briefRisks(report: ChecklistReport): readonly string[] {
  const risks = openRisks(report);
  return needsFix(report) && risks.length > 1
    ? [`${risks.length} risks, which did not cause the decision; --verbose lists them.`]
    : risks;
}

function blockers({ state, sources }: PointResult): readonly SourceResult[] {
  const blocking = ['contradicted', 'missing', 'stale', ...(state === 'failed' ? [] : ['unknown'])];
  return sources.filter((one) => state !== 'answered' && blocking.includes(one.state));
}

const reasonOf = ({ state, text }: SourceResult): string => `${state} ${text}`;

/** Joins the results that say the same. */
export function distinctResults(results: readonly SourceResult[]): readonly SourceResult[] {
  return mergeBy(results, reasonOf, (first, same) => {
    const names = [...new Set(same.map(({ source }) => source))];
    // "test pay (pause), test pay (cut)" becomes "test pay (pause, cut)".
    const source = [...groupBy(names, (name) => name.replace(/\([^(]*\)$/, '('))]
      .map(([head, group]) => group.join('').replaceAll(`)${head}`, ', '))
      .join(', ');
    return { ...first, source };
  });
}

/** The results that block a point. Each reason is given only at the first point that has it. */
export function briefLines(point: PointResult, { points }: ChecklistReport): readonly string[] {
  const firstWith = (result: SourceResult): number =>
    (points.find((one) => blockers(one).map(reasonOf).includes(reasonOf(result))) ?? point).number;
  const results = distinctResults(blockers(point).filter(({ absent }) => absent !== true));
  const earlier = new Set(results.map(firstWith).filter((number) => number !== point.number));
  return [
    ...results.filter((one) => firstWith(one) === point.number).map(resultText),
    ...(earlier.size === 0 ? [] : [`see ${pointsText([...earlier])}`]),
  ];
}

/** Each kind of missing evidence once, with the points that wait for it. */
export function missingLines({ points, file }: ChecklistReport): readonly string[] {
  const nameOf = ({ need, serverFault, source, absent }: SourceResult): string | undefined => {
    if (need === 'audit')
      return 'an audit of your lock service, from --collect with --target or --context';
    if (serverFault !== undefined)
      return `a result of ${serverFault} on your own servers, from --collect with --context and --allow`;
    if (absent !== true) return undefined;
    if (source === 'evidence') return `checks, scenarios or an answer, of which ${file} lists none`;
    return source === 'manual sign-off'
      ? `a signed answer in ${file}; --collect asks for it on a terminal`
      : source;
  };
  const missing = points.flatMap((point) =>
    blockers(point)
      .flatMap((one) => nameOf(one) ?? [])
      .map((name) => ({ name, point })),
  );
  return [...groupBy(missing, ({ name }) => name)].map(
    ([name, same]) => `For ${pointsText(same.map(({ point }) => point.number))}: ${name}`,
  );
}

export function untestedLines({ untestedFiles, notTested }: ChecklistReport): readonly string[] {
  // The questions use "failover" for what `lose-primary` tests.
  const faults = notTested.map((line) =>
    line.replace(/(?<=[:,] )failover(?=,|$)/, 'a planned switch of the primary (failover)'),
  );
  return [...untestedFiles.map(({ file, reason }) => `${file}: ${reason}`), ...faults];
}

export function codeLines({ code, commit }: ChecklistReport): readonly string[] {
  const projects = code.flatMap(({ folder, digest, outside, leftOut }) =>
    [
      `${folder} (digest ${digest}${commit === undefined ? '' : `; commit ${commit}`})`,
      ...(outside.length === 0 ? [] : [`with ${outside.join(', ')}`]),
      ...(leftOut.length === 0 ? [] : [`without ${leftOut.join(', ')}`]),
    ].join(', '),
  );
  const limit = 'No other code: if the program loads any, list it under code.include.';
  return projects.length === 0 ? [] : [...projects, limit];
}

export function observedLines({ observed = [] }: PointResult): readonly string[] {
  return observed.map((text) => oneLine(`observed: ${text}`));
}

export function openRisks({ risks, acceptedRisks }: ChecklistReport): readonly string[] {
  return risks.filter((risk) => !acceptedRisks.includes(risk));
}

function questionLines(point: PointResult, paint: Paint, columns: number): readonly string[] {
  const { mark, tone } = labelOf(point);
  const head = `${mark} ${String(point.number).padStart(2)}  `;
  const [first = '', ...more] = hang(head + point.question + basisOf(point), head.length, columns);
  return [paint[tone](mark) + first.slice(mark.length), ...more];
}

/** Tells a point that rests on a signature from one that a test or an audit supports. */
function basisOf({ state, sources }: PointResult): string {
  if (state !== 'answered') return '';
  const supporting = sources.filter((one) => one.state === 'ok');
  const isOnlySigned = supporting.length > 0 && supporting.every(({ isAnswer }) => isAnswer);
  return isOnlySigned ? ' (signed, not measured)' : '';
}

export function labelOf(point: PointResult): (typeof pointLabels)[keyof typeof pointLabels] {
  if (point.state !== 'answered' || risksOfPoint(point).length === 0)
    return pointLabels[point.state];
  return point.areRisksAccepted === false ? pointLabels.risk : pointLabels.waived;
}

function decisionLines(seed: DecisionSeed): readonly string[] {
  return [
    `· ${seed.problem} (cost of a duplicate: ${seed.cost})`,
    `  ${seed.mechanism}; lock: ${seed.lock}`,
  ];
}

function resultText({ source, state, text }: SourceResult): string {
  return oneLine(`${sourceWords[state]}: ${source}: ${text}`);
}

export function sourceText(result: SourceResult): string {
  const { state, next } = result;
  const hasNext = state !== 'ok' && state !== 'idle' && next !== undefined;
  return resultText(result) + (hasNext ? oneLine(`; next: ${next}`) : '');
}

export function countsText({ points, acceptedRisks, findings }: ChecklistReport): string {
  const count = (state: PointResult['state']): number =>
    points.filter((point) => point.state === state).length;
  const accepted = acceptedRisks.length === 0 ? '' : ` · ${waivedText(findings)}`;
  return `${count('answered')} answered · ${count('failed')} failed · ${count('unanswered')} open${accepted}`;
}

export function checklistJson(report: ChecklistReport): string {
  return toJsonText({ schemaVersion, ...report });
}

/** The invariants, and one test case per point. An unanswered point and a risk without a waiver are errors. */
export function checklistTestResults(report: ChecklistReport): TestResults {
  const { points, service, invariantResults, verdict } = report;
  const details = [...openRisks(report), ...waiverLines(report)];
  const result = { kind: 'error', message: 'no fix and no waiver', details } as const;
  const cases = [
    ...invariantCases(invariantResults, verdict === 'failed'),
    ...points.map(caseOf),
    ...(details.length === 0 ? [] : [{ name: 'risks', className: 'checklist', result }]),
  ];
  return { name: 'fencepost checklist', suites: [{ name: service, cases }] };
}

function caseOf({ number, id, question, state, sources }: PointResult): TestCase {
  const kind = state === 'failed' ? 'failure' : 'error';
  const details = sources.map(sourceText);
  return {
    name: `${number} ${id}: ${question}`,
    className: 'checklist',
    result: state === 'answered' ? undefined : { kind, message: state, details },
  };
}
