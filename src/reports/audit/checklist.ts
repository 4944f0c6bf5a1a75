/** The checklist and its evidence for a terminal, as JSON, as a document and as test cases. */
import type {
  ChecklistReport,
  DecisionSeed,
  PointResult,
  SourceResult,
  SourceState,
} from '../../domain/audit/checklist.ts';
import { printable } from '../../platform/terminal/escape.ts';
import { schemaVersion, toJsonText } from '../../platform/terminal/json.ts';
import type { Paint } from '../../platform/terminal/paint.ts';
import { hang } from '../../platform/terminal/width.ts';
import {
  blocksOf,
  codeBlock,
  list,
  paragraph,
  resultSection,
  table,
  type Block,
  type ReportDocument,
  type TestCase,
  type TestResults,
  type Tone,
} from '../model.ts';
import { oneLine } from '../writers/terminal.ts';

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
  unknown: 'unknown',
  missing: 'missing',
  stale: 'stale',
  idle: 'does not apply',
};

const decisionHeads = ['Use case', 'Cost of a duplicate', 'Safer mechanism', 'Role of the lock'];

const nextTitle = 'To collect the missing evidence, run:';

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
  return [
    paint.heading(`Checklist of ${oneLine(report.service)} at ${report.at}`),
    ...report.points.flatMap((point) => [
      ...questionLines(point, paint, columns),
      ...(verbose ? details(point) : briefLines(point)).flatMap((text) =>
        hang(' '.repeat(10) + text, 12, columns),
      ),
    ]),
    ...nextLines(report),
    countsText(report) + (verbose ? '' : ' · use --verbose for details'),
  ];
}

/** One line for all missing evidence, and one for each other problem. */
function briefLines({ state, sources }: PointResult): readonly string[] {
  const shown = sources.filter((one) =>
    state === 'answered' ? isRisk(one) : !['ok', 'idle'].includes(one.state),
  );
  const absent = shown.filter((one) => one.absent === true);
  return [
    ...shown.filter((one) => !absent.includes(one)).map(resultText),
    ...(absent.length === 0
      ? []
      : [oneLine(`missing: ${absent.map(({ source }) => source).join(', ')}`)]),
  ];
}

function nextCommand({ next }: ChecklistReport): string | undefined {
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

function isRisk({ state }: SourceResult): boolean {
  return state === 'below-threshold' || state === 'tolerated';
}

/** A point that is answered in spite of a failure is not a plain "yes". */
function wordOf({ state, sources }: PointResult): string {
  return state === 'answered' && sources.some(isRisk) ? 'RISK' : pointWords[state];
}

function toneOf(point: PointResult): Tone {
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

function sourceText(result: SourceResult): string {
  const { state, next } = result;
  const hasNext = state !== 'ok' && state !== 'idle' && next !== undefined;
  return resultText(result) + (hasNext ? oneLine(`; next: ${next}`) : '');
}

function countsText({ points }: ChecklistReport): string {
  const count = (state: PointResult['state']): number =>
    points.filter((point) => point.state === state).length;
  return `${count('answered')} answered · ${count('failed')} failed · ${count('unanswered')} open`;
}

export function checklistJson(report: ChecklistReport): string {
  return toJsonText({ schemaVersion, ...report });
}

export function checklistDocument(report: ChecklistReport): ReportDocument {
  const title = `Checklist of ${report.service}: ${report.verdict}`;
  const blocks = blocksOf([
    paragraph(`${countsText(report)}. Evaluated at ${report.at}.`),
    paragraph(report.next && nextTitle),
    codeBlock(nextCommand(report)),
    ...report.points.map((point) => pointSection(point, report.decisions)),
  ]);
  return { title, verdict: title, blocks };
}

function pointSection(point: PointResult, decisions: readonly DecisionSeed[]): Block {
  const rows = decisions.map((one) => [one.problem, one.cost, one.mechanism, one.lock]);
  return resultSection(`${point.number}. ${point.question}`, [
    paragraph({ text: point.state, tone: toneOf(point), style: 'strong' }),
    list(point.sources.map(sourceText)),
    point.id === 'alternatives' ? table(decisionHeads, rows) : undefined,
  ]);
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
