/** Renders the checklist and its evidence as text, Markdown, HTML, JUnit XML and JSON. */
import type {
  ChecklistReport,
  DecisionSeed,
  PointResult,
  SourceResult,
  SourceState,
} from '../../domain/audit/checklist.ts';
import { escapeMarkdown, escapeXml, printable } from '../../platform/terminal/escape.ts';
import { schemaVersion, toJsonText } from '../../platform/terminal/json.ts';
import type { Paint } from '../../platform/terminal/paint.ts';
import { hang } from '../../platform/terminal/width.ts';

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

const decisionHeads = [
  'Use case',
  'Cost of a duplicate',
  'Safer mechanism',
  'Role of the lock',
] as const;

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
    paint.heading(`Checklist of ${clean(report.service)} at ${report.at}`),
    ...report.points.flatMap((point) => [
      ...questionLines(point, paint, columns),
      ...(verbose ? details(point) : briefLines(point)).flatMap((text) =>
        hang(' '.repeat(10) + text, 12, columns),
      ),
    ]),
    ...nextLines(report, '  '),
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
      : [clean(`missing: ${absent.map(({ source }) => source).join(', ')}`)]),
  ];
}

function nextLines({ next }: ChecklistReport, indent: string): readonly string[] {
  if (next === undefined) return [];
  const lines = `${next.collect}; \\\n${next.evaluate}`.split('\n');
  return [
    '',
    'To collect the missing evidence, run:',
    '',
    ...lines.map((line) => indent + printable(line)),
    '',
  ];
}

function questionLines(
  point: PointResult,
  paint: Paint,
  columns: number | undefined,
): readonly string[] {
  const word = wordOf(point);
  const head = `${word} ${String(point.number).padStart(2)}  `;
  const [first = '', ...more] = hang(head + point.question, head.length, columns);
  return [paintPoint(point, paint) + first.slice(word.length), ...more];
}

function isRisk({ state }: SourceResult): boolean {
  return state === 'below-threshold' || state === 'tolerated';
}

/** A point that is answered in spite of a failure is not a plain "yes". */
function wordOf({ state, sources }: PointResult): string {
  return state === 'answered' && sources.some(isRisk) ? 'RISK' : pointWords[state];
}

function paintPoint(point: PointResult, paint: Paint): string {
  const word = wordOf(point);
  if (word === pointWords.answered) return paint.good(word);
  return point.state === 'failed' ? paint.bad(word) : paint.warn(word);
}

function decisionLines(seed: DecisionSeed): readonly string[] {
  return [
    `· ${seed.problem} (cost of a duplicate: ${seed.cost})`,
    `  ${seed.mechanism}; lock: ${seed.lock}`,
  ];
}

function resultText({ source, state, text }: SourceResult): string {
  return clean(`${sourceWords[state]}: ${source}: ${text}`);
}

function sourceText(result: SourceResult): string {
  const { state, next } = result;
  const hasNext = state !== 'ok' && state !== 'idle' && next !== undefined;
  return resultText(result) + (hasNext ? clean(`; next: ${next}`) : '');
}

function clean(text: string): string {
  return printable(text).replaceAll('\n', ' ');
}

function countsText({ points }: ChecklistReport): string {
  const count = (state: PointResult['state']): number =>
    points.filter((point) => point.state === state).length;
  return `${count('answered')} answered · ${count('failed')} failed · ${count('unanswered')} open`;
}

export function checklistJson(report: ChecklistReport): string {
  return toJsonText({ schemaVersion, ...report });
}

/** For release tickets. */
export function checklistMarkdown(report: ChecklistReport): string {
  const points = report.points.flatMap((point) => [
    `## ${point.number}. ${escapeMarkdown(point.question)}`,
    '',
    `**${point.state}**`,
    '',
    ...point.sources.map((source) => `- ${escapeMarkdown(sourceText(source))}`),
    '',
    ...(point.id === 'alternatives' ? decisionMarkdown(report.decisions) : []),
  ]);
  return [
    `# Checklist of ${escapeMarkdown(report.service)}: ${report.verdict}`,
    '',
    escapeMarkdown(`${countsText(report)}. Evaluated at ${report.at}.`),
    ...(report.next === undefined ? [''] : nextLines(report, '    ')),
    ...points,
  ].join('\n');
}

function decisionMarkdown(decisions: readonly DecisionSeed[]): readonly string[] {
  const row = (cells: readonly string[]): string => `| ${cells.map(escapeMarkdown).join(' | ')} |`;
  return [row(decisionHeads), '| --- | --- | --- | --- |', ...decisions.map(cellsOf).map(row), ''];
}

function cellsOf({ problem, cost, mechanism, lock }: DecisionSeed): readonly string[] {
  return [problem, cost, mechanism, lock];
}

/** A self-contained page without scripts. */
export function checklistHtml(report: ChecklistReport): string {
  const title = `Checklist of ${report.service}: ${report.verdict}`;
  const points = report.points.map((point) => pointHtml(point, report.decisions));
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeXml(title)}</title>
<style>:root { color-scheme: light dark; font-family: sans-serif } body { max-width: 60rem; margin: 2rem auto; padding: 0 1rem }
.answered { color: #1a7f37 } .failed { color: #cf222e } .unanswered { color: #9a6700 }
table { border-collapse: collapse } td, th { border: 1px solid; padding: .3rem; text-align: left }</style>
</head>
<body>
<h1>${escapeXml(title)}</h1>
<p>${escapeXml(`${countsText(report)}. Evaluated at ${report.at}.`)}</p>
<ol>
${points.join('\n')}
</ol>
<pre>${nextLines(report, '  ').map(escapeXml).join('\n')}</pre>
</body>
</html>
`;
}

function pointHtml(point: PointResult, decisions: readonly DecisionSeed[]): string {
  const sources = point.sources.map((source) => `<li>${escapeXml(sourceText(source))}</li>`);
  const table = point.id === 'alternatives' ? decisionHtml(decisions) : '';
  return `<li><strong class="${point.state}">${point.state}</strong> ${escapeXml(point.question)}<ul>${sources.join('')}</ul>${table}</li>`;
}

function decisionHtml(decisions: readonly DecisionSeed[]): string {
  const row = (tag: string, cells: readonly string[]): string =>
    `<tr>${cells.map((cell) => `<${tag}>${escapeXml(cell)}</${tag}>`).join('')}</tr>`;
  return `<table>${row('th', decisionHeads)}${decisions.map((seed) => row('td', cellsOf(seed))).join('')}</table>`;
}

/** One test case per point. An unanswered point is an error, so that CI does not pass it. */
export function checklistJunit({ points, service }: ChecklistReport): string {
  const count = (state: PointResult['state']): number =>
    points.filter((point) => point.state === state).length;
  const counts = `tests="${points.length}" failures="${count('failed')}" errors="${count('unanswered')}"`;
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites name="fencepost checklist" ${counts}>`,
    `  <testsuite name="${escapeXml(service)}" ${counts}>`,
    ...points.map(caseXml),
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
}

function caseXml({ number, id, question, state, sources }: PointResult): string {
  const name = escapeXml(`${number} ${id}: ${question}`);
  const head = `    <testcase classname="checklist" name="${name}"`;
  if (state === 'answered') return `${head}/>`;
  const tag = state === 'failed' ? 'failure' : 'error';
  const text = escapeXml(sources.map(sourceText).join('\n'));
  return `${head}><${tag} message="${state}">${text}</${tag}></testcase>`;
}
