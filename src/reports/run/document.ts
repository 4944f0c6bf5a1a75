/** A run as one HTML page. */
import type {
  ExecutionReport,
  CellReport,
  ControlReport,
  FaultReport,
  InvariantReport,
  RunReport,
} from '../../domain/run/run-report.ts';
import type { RunPicture } from '../../domain/run/run-picture.ts';
import { escapeXml } from '../../platform/terminal/escape.ts';
import { element, htmlPage, table, timelineHtml } from '../writers/html.ts';
import { firstViolation, violationHtml } from './first-violation.ts';
import {
  byScenario,
  cellName,
  controlText,
  controlTone,
  invariantTone,
  notApplicableLines,
  notPassed,
  problemTexts,
  retryLines,
  shardProblemLines,
  summaryText,
  survivalTable,
  unexpected,
  verdictText,
} from './words.ts';

/** Returns the picture of an execution, or undefined if its history is missing. */
export type PictureOf = (execution: ExecutionReport) => RunPicture | undefined;

export function renderHtml(report: RunReport, pictureOf: PictureOf): string {
  const title = `${[...byScenario(report).keys()].join(', ')}: ${report.outcome}`;
  return htmlPage(title, [
    opening(report, pictureOf),
    overview(report),
    ...sections(report, pictureOf),
  ]);
}

/** Matrices come first as an overview. A single-column matrix is redundant and is omitted. */
function sections(report: RunReport, pictureOf: PictureOf): readonly string[] {
  const columns = [...byScenario(report).values()].filter((cells) => cells.length > 1);
  const cells = report.cells.map((cell) => cellHtml(cell, report, pictureOf));
  return [...columns.map(matrix), ...cells];
}

function opening(report: RunReport, pictureOf: PictureOf): string {
  const first = firstViolation(report);
  const about = `run ${report.runId} · seed ${report.seed} · started ${report.startedAt} · fencepost ${report.tool}`;
  const good = report.outcome === 'passed';
  return [
    element('h1', summaryText(report), good ? 'good' : 'bad'),
    element('p', about, 'faint'),
    first === undefined ? '' : violationHtml(first, report),
    // The timeline of a single run follows immediately.
    first === undefined || report.cells.length === 1
      ? ''
      : timeline(first.execution, pictureOf(first.execution)),
    ...[...retryLines(report), ...shardProblemLines(report)].map((line) =>
      element('p', line, 'warn'),
    ),
    otherProblems(report, first?.invariant),
  ].join('\n');
}

function otherProblems(report: RunReport, shown: InvariantReport | undefined): string {
  const lines = notPassed(report).flatMap((cell) => {
    const name = cellName(cell, report);
    return [
      ...unexpected(cell)
        .filter((one) => one !== shown)
        .map((one) => `${name}: ${one.invariant} ${verdictText(one)}: ${one.note}`),
      ...problemTexts(cell).map((problem) => `${name}: ${problem}`),
    ];
  });
  if (lines.length === 0) return '';
  const items = lines.map((line) => element('li', line)).join('');
  return `<div class="first">${element('strong', shown === undefined ? 'Problems' : 'Other problems')}<ul>${items}</ul></div>`;
}

/** The results by scenario and column, and the combinations that do not apply. */
function overview(report: RunReport): string {
  const table = survivalTable(report);
  const left = notApplicableLines(report);
  const heads = table?.columns.map((column) => element('th', column)).join('') ?? '';
  const rows = table?.rows.map(({ scenario, cells }) => {
    const texts = cells.map(({ text, tone }) => element('td', text, tone));
    return `<tr>${element('td', scenario)}${texts.join('')}</tr>`;
  });
  return [
    ...(rows === undefined
      ? []
      : [
          element('h2', 'Results by scenario and lock'),
          `<div class="scroll"><table><tr><th></th>${heads}</tr>\n${rows.join('\n')}\n</table></div>`,
        ]),
    ...(left.length === 0
      ? []
      : [
          element('p', 'Not applicable:'),
          `<ul class="faint">${left.map((line) => element('li', line)).join('')}</ul>`,
        ]),
  ].join('\n');
}

function matrix(cells: readonly CellReport[]): string {
  const [first] = cells;
  if (first === undefined) return '';
  const names = new Set(
    cells.flatMap(({ main }) => main?.invariants ?? []).map((one) => one.invariant),
  );
  const controls = new Set(cells.flatMap((cell) => cell.controls).map(({ mutate }) => mutate));
  const row = (title: string, of: (cell: CellReport) => string): string =>
    `<tr>${element('td', title)}${cells.map(of).join('')}</tr>`;
  const rows = [
    ...[...names].map((name) => row(name, (cell) => invariantCell(cell, name))),
    ...[...controls].map((name) => row(`control ${name}`, (cell) => controlCell(cell, name))),
  ];
  const heads = cells.map(({ column, round }) =>
    element('th', round > 1 ? `${column} ${round}` : column),
  );
  return `${element('h2', `${first.scenario}: ${first.title}`)}
<div class="scroll"><table><tr><th></th>${heads.join('')}</tr>
${rows.join('\n')}
</table></div>`;
}

function invariantCell({ main, outcome }: CellReport, name: string): string {
  const found = main?.invariants.find(({ invariant }) => invariant === name);
  if (found === undefined) return element('td', outcome, 'warn');
  return element('td', verdictText(found), invariantTone(found));
}

function controlCell({ controls }: CellReport, name: string): string {
  const found = controls.find(({ mutate }) => mutate === name);
  return found === undefined
    ? element('td', 'not run', 'warn')
    : element('td', controlText(found), controlTone(found));
}

function cellHtml(cell: CellReport, report: RunReport, pictureOf: PictureOf): string {
  const about = `protocol ${cell.protocol} on ${cell.target}`;
  return [
    element('h2', `${cellName(cell, report)}: ${cell.outcome}`),
    `<p>${element('strong', cell.title)}<br>${element('span', about, 'faint')}</p>`,
    cell.main === undefined ? '' : executionHtml(cell.main, pictureOf),
    ...cell.controls.map((control) => controlHtml(control, pictureOf)),
  ].join('\n');
}

function controlHtml(control: ControlReport, pictureOf: PictureOf): string {
  const title = `control ${control.mutate}: ${controlText(control)}`;
  const execution = control.arm === undefined ? '' : executionHtml(control.arm, pictureOf);
  return `<details>${element('summary', title)}${element('p', control.note)}${execution}</details>`;
}

function executionHtml(execution: ExecutionReport, pictureOf: PictureOf): string {
  return [
    timeline(execution, pictureOf(execution)),
    invariantTable(execution.invariants),
    faultTable(execution.faults),
    stepTable(execution),
    ...execution.problems.map((problem) => element('p', problem, 'warn')),
  ].join('\n');
}

const legend = [
  'bar: lock held, with its fencing token',
  'dashed bar: lease expired, but the worker does not know',
  '● accepted',
  '✕ refused',
  '△ unknown',
  '◇ record ended',
  'thin line: request, dashed if rejected',
  'hatched: fault',
  '// grey column: idle time, compressed',
  'red arrow: violation',
  'Ctrl and wheel zoom; drag to pan',
];

function timeline(execution: ExecutionReport, picture: RunPicture | undefined): string {
  if (picture === undefined) {
    return element('p', `no timeline: ${execution.folder}/history.jsonl cannot be read`, 'warn');
  }
  return timelineHtml(picture, `timeline of ${execution.arm}`, legend);
}

function invariantTable(invariants: readonly InvariantReport[]): string {
  const rows = invariants.map((one) => {
    const lines = one.witnessLines.map((line) => `<br>${element('code', line)}`).join('');
    const name = element(
      'td',
      one.bound === undefined ? one.invariant : `${one.invariant} within ${one.bound}`,
    );
    return `<tr>${name}${element('td', verdictText(one), invariantTone(one))}<td>${escapeXml(one.note)}${lines}</td></tr>`;
  });
  return table('Invariants', ['', 'verdict', 'why'], rows);
}

function faultTable(faults: readonly FaultReport[]): string {
  const rows = faults.flatMap(({ fault, target, proven, beganAtMs, endedAtMs, evidence }) => {
    const lasted = endedAtMs === undefined ? 'not ended' : `${seconds(endedAtMs - beganAtMs)} s`;
    const head = [
      element('td', `${fault} of ${target}`),
      element('td', proven ? 'proven' : 'NOT PROVEN', proven ? 'good' : 'bad'),
      element('td', `from ${seconds(beganAtMs)} s, ${lasted}`),
    ];
    const facts = evidence.map((one) => {
      const word = one.holds ? '' : 'not confirmed: ';
      return element(
        'li',
        `${one.source}: ${word}${one.fact}: ${one.proves}`,
        one.holds ? undefined : 'bad',
      );
    });
    return [`<tr>${head.join('')}<td><ul>${facts.join('')}</ul></td></tr>`];
  });
  return table('Faults and their evidence', ['fault', '', 'when', 'evidence'], rows);
}

function stepTable({ steps }: ExecutionReport): string {
  const rows = steps.map(({ line, text, status, atMs, note }) => {
    const tone = status === 'done' ? undefined : 'warn';
    const cells = [
      element('td', atMs === undefined ? '' : `${seconds(atMs)} s`),
      element('td', text),
      element('td', status, tone),
      element('td', note),
      element('td', String(line), 'faint'),
    ];
    return `<tr>${cells.join('')}</tr>`;
  });
  const inner = table('', ['at', 'step', '', 'result', 'line'], rows);
  return rows.length === 0 ? '' : `<details><summary>Steps</summary>${inner}</details>`;
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(2);
}
