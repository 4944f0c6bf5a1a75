/** The checklist and its evidence for a terminal, as JSON and as test cases. */
import {
  type ChecklistReport,
  type DecisionSeed,
  type PointResult,
  type SourceResult,
  type SourceState,
  risksOfPoint,
} from '../../domain/audit/checklist.ts';
import { printable } from '../../platform/terminal/escape.ts';
import { schemaVersion, toJsonText } from '../../platform/terminal/json.ts';
import type { Paint } from '../../platform/terminal/paint.ts';
import { hang } from '../../platform/terminal/width.ts';
import type { TestCase, TestResults, Tone, TonedText } from '../model.ts';
import { oneLine } from '../writers/terminal.ts';
import { amount } from '../../domain/amount.ts';

const pointWords: Readonly<Record<PointResult['state'], string>> = {
  answered: 'yes ',
  failed: 'NO  ',
  unanswered: 'OPEN',
};

const sourceWords: Readonly<Record<SourceState, string>> = {
  ok: 'ok',
  contradicted: 'failed',
  'below-threshold': 'failed, but below the --fail-on severity',
  tolerated: 'accepted risk',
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
  { columns = defaultColumns, verbose = false }: TextOptions = {},
): readonly string[] {
  const details = ({ id, sources }: PointResult): readonly string[] => [
    ...sources.map(sourceText),
    ...(id === 'alternatives' ? report.decisions.flatMap(decisionLines) : []),
  ];
  const listed = (title: string, items: readonly string[]): readonly string[] =>
    items.length === 0
      ? []
      : ['', title, ...items.flatMap((text) => hang(`  - ${oneLine(text)}`, 4, columns))];
  const decision = decisionSpan(report);
  return [
    paint.heading(`Checklist of ${oneLine(report.service)} at ${report.at}`),
    ...report.points.flatMap((point) => [
      ...questionLines(point, paint, columns),
      ...(verbose ? details(point) : briefLines(point)).flatMap((text) =>
        hang(' '.repeat(10) + text, 12, columns),
      ),
    ]),
    ...signableLines(report).flatMap((text) => hang(text, 0, columns)),
    ...listed('Risks:', report.risks),
    ...listed('Not counted:', report.notCounted),
    ...nextLines(report),
    paint[decision.tone](oneLine(decision.text)),
    countsText(report) + (verbose ? '' : ' · use --verbose for details'),
  ];
}

/** One line for all missing evidence, and one for each other problem. */
export function briefLines({ state, sources }: PointResult): readonly string[] {
  const blocking: readonly SourceState[] = ['contradicted', 'missing', 'stale', 'unknown'];
  const shown = sources.filter((one) => state !== 'answered' && blocking.includes(one.state));
  const absent = shown.filter((one) => one.absent === true);
  return [
    ...shown.filter((one) => !absent.includes(one)).map(resultText),
    ...(absent.length === 0
      ? []
      : [oneLine(`missing: ${absent.map(({ source }) => source).join(', ')}`)]),
  ];
}

function signableLines({ points, file }: ChecklistReport): readonly string[] {
  const ids = points
    .filter(
      ({ state, sources }) =>
        state === 'unanswered' && sources.some((one) => one.state === 'unknown'),
    )
    .map(({ id }) => id);
  const text = `To accept an unknown result as a risk, sign an answer in ${file} under: ${ids.join(', ')}`;
  return ids.length === 0 ? [] : [oneLine(text)];
}

export function nextCommand({ next }: ChecklistReport): string | undefined {
  return next && `${next.collect}; \\\n${next.evaluate}`;
}

function nextLines(report: ChecklistReport): readonly string[] {
  const lines = nextCommand(report)
    ?.split('\n')
    .map((line) => `  ${printable(line)}`);
  return lines === undefined ? [] : ['', nextTitle, '', ...lines, ''];
}

function questionLines(
  point: PointResult,
  paint: Paint,
  columns: number | undefined,
): readonly string[] {
  const word = wordOf(point);
  const head = `${word} ${String(point.number).padStart(2)}  `;
  const [first = '', ...more] = hang(head + point.question, head.length, columns);
  return [paint[toneOf(point)](word) + first.slice(word.length), ...more];
}

/** A point that is answered in spite of a risk is not a plain "yes". */
export function wordOf(point: PointResult): string {
  return point.state === 'answered' && risksOfPoint(point).length > 0
    ? 'RISK'
    : pointWords[point.state];
}

/** Whether to ship. */
export function decisionSpan({ service, verdict, points, risks }: ChecklistReport): TonedText {
  const count = amount(points.filter(({ state }) => state === verdict).length, 'point');
  if (verdict === 'failed') return { text: `Do not ship ${service}: ${count} failed`, tone: 'bad' };
  if (verdict === 'unanswered')
    return { text: `Do not ship ${service} yet: ${count} open`, tone: 'bad' };
  return risks.length === 0
    ? { text: `Ship ${service}: every point is answered`, tone: 'good' }
    : { text: `Ship ${service} if you accept ${amount(risks.length, 'risk')}`, tone: 'warn' };
}

export function toneOf(point: PointResult): Tone {
  if (wordOf(point) === pointWords.answered) return 'good';
  return point.state === 'failed' ? 'bad' : 'warn';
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

export function countsText({ points }: ChecklistReport): string {
  const count = (state: PointResult['state']): number =>
    points.filter((point) => point.state === state).length;
  return `${count('answered')} answered · ${count('failed')} failed · ${count('unanswered')} open`;
}

export function checklistJson(report: ChecklistReport): string {
  return toJsonText({ schemaVersion, ...report });
}

/** One test case per point. An unanswered point is an error, so that CI does not pass it. */
export function checklistTestResults({ points, service }: ChecklistReport): TestResults {
  return { name: 'fencepost checklist', suites: [{ name: service, cases: points.map(caseOf) }] };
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
