/** The content of a run's report: the invariants, then what went wrong, then every cell. */
import type {
  ExecutionReport,
  CellReport,
  FaultReport,
  InvariantReport,
  RunReport,
} from '../../chaos/model/run-report.ts';
import type { RunPicture } from '../../base/domain/run-picture.ts';
import {
  blocksOf,
  list,
  paragraph,
  resultSection,
  section,
  table,
  warnings,
  type Block,
  type Content,
  type Picture,
  type ReportDocument,
  type TextSpan,
  type TableCell,
} from '../../base/reports/model.ts';
import { coreSections } from './core.ts';
import { nextStep, recap } from './recap.ts';
import { firstViolation, openingCell, violationCallout } from './first-violation.ts';
import {
  controlSpan,
  faultsHeading,
  invariantTitle,
  matrixNotes,
  shortfallSpan,
  shortfallTitle,
  survivalTable,
  verdictMatrix,
  verdictSpan,
} from './tables.ts';
import {
  byScenario,
  cellName,
  controlText,
  omissionLines,
  problemTexts,
  seconds,
  shortfallText,
  summarySpan,
  unexpected,
  verdictText,
  warningLines,
  deploymentLines,
  findingSpan,
} from './words.ts';
import { situationSections, withoutSituations, hasCause } from './situations.ts';
import { cellPicture, scheduleBlocks } from './timeline.ts';
import { resultOfRun } from '../../chaos/result/of-run.ts';
import { resultOpening } from '../../chaos/reports/opening.ts';
import { withoutReplays } from './fault-rows.ts';

/** Returns the picture of an execution, or undefined if its history is missing. */
export type PictureOf = (execution: ExecutionReport) => RunPicture | undefined;

export function runDocument(whole: RunReport, pictureOf: PictureOf): ReportDocument {
  const report = withoutReplays(whole);
  const { runId, seed, startedAt, tool, cells } = report;
  const about = `run ${runId} · seed ${seed} · started ${startedAt} · fencepost ${tool}`;
  const written = withoutSituations(report);
  const first = firstViolation(written);
  const scenarios = [...byScenario(written).values()];
  const notPassed = scenarios.filter((own) => own.some(({ outcome }) => outcome !== 'passed'));
  const leading = notPassed.length > 0 ? notPassed : scenarios;
  const names = new Set(cells.map(({ scenario, situation }) => situation?.scenario ?? scenario));
  const result = resultOfRun(report);
  const finding = report.outcome === 'failed' ? findingSpan(result) : undefined;
  const opening = openingCell(whole);
  return {
    title: `${[...names].join(', ')}: ${report.outcome}`,
    verdict: finding ?? summarySpan(report),
    blocks: blocksOf([
      // The heading of a run without a finding does not say what the picture shows.
      paragraph(finding ? undefined : opening && `${cellName(opening, report)}: ${opening.title}`),
      opening?.main && (cellPicture(opening) ?? timeline(opening.main, pictureOf)),
      ...resultBlocks(whole, opening),
      paragraph(finding && summarySpan(report).text),
      paragraph({ text: about, tone: 'faint' }),
      ...warnings(warningLines(report)),
      ...situationSections(whole, opening),
      ...leading.map((own) => matrixSection(own, report)),
      ...resultOpening(result),
      ...deploymentLines(report).map((line) => paragraph(line)),
      first && violationCallout(first, report),
      otherProblems(report, first?.invariant),
      section('Results by scenario and lock', [survivalTable(written)]),
      ...[...omissionLines(report)].map(([heading, lines]) => section(heading, [list(lines)])),
      ...scenarios.filter((own) => !leading.includes(own)).map((own) => matrixSection(own, report)),
      ...cells.map((cell) => cellSection(cell, report, pictureOf)),
    ]),
  };
}

/** The table of `core` and its notes say what the recap of another run does. */
function resultBlocks(whole: RunReport, opening: CellReport | undefined): Content {
  const core = coreSections(whole);
  if (core.length === 0) return recap(whole, opening, true).map(paragraph);
  return [...core, ...nextStep(withoutReplays(whole), opening).map(paragraph)];
}

function otherProblems(report: RunReport, shown: InvariantReport | undefined): Block | undefined {
  const lines = report.cells.flatMap((cell) =>
    [
      ...unexpected(cell)
        .filter((one) => one !== shown && (cell.situation === undefined || !hasCause(cell)))
        .map((one) => `${one.invariant} ${verdictText(one)}: ${one.note}`),
      ...problemTexts(cell),
    ].map((problem) => `${cellName(cell, report)}: ${problem}`),
  );
  return section(shown === undefined ? 'Problems' : 'Other problems', [list(lines)], 'callout');
}

function matrixSection(cells: readonly CellReport[], report: RunReport): Block | undefined {
  const [first] = cells;
  return (
    first &&
    section(`${first.scenario}: ${first.title}`, [
      paragraph(faultsHeading(cells)),
      verdictMatrix(cells, report),
      ...matrixNotes(cells).map((text) => paragraph({ text, tone: 'faint' })),
    ])
  );
}

function cellSection(cell: CellReport, report: RunReport, pictureOf: PictureOf): Block {
  const { title, protocol, target, main, controls } = cell;
  const shortfalls = shortfallText(cell);
  const controlRows = controls.map((one) => [one.mutate, controlSpan(one), one.note]);
  const result = resultSection(`${cellName(cell, report)}: ${cell.outcome}`, [
    paragraph({ text: title, style: 'strong' }),
    main?.steps.length === 0
      ? undefined
      : paragraph({ text: `protocol ${protocol} on ${target}`, tone: 'faint' }),
    ...executionBlocks(main, pictureOf, cell.situation === undefined && cell.outcome === 'passed'),
    paragraph(shortfalls && [`${shortfallTitle}: `, shortfallSpan(shortfalls)]),
    section('Controls', [table(['control', 'result', 'why'], controlRows)]),
    ...controls.map((one) =>
      section(
        `control ${one.mutate}: ${controlText(one)}`,
        executionBlocks(one.arm, pictureOf),
        'folded',
      ),
    ),
  ]);
  return cell.situation === undefined ? result : { ...result, style: 'folded' };
}

/** @param isSummarized the table with which the report begins says enough about its invariants */
function executionBlocks(
  execution: ExecutionReport | undefined,
  pictureOf: PictureOf,
  isSummarized = false,
): Content {
  if (execution === undefined) return [];
  const { invariants, faults, steps, problems } = execution;
  return [
    steps.length === 0 ? undefined : timeline(execution, pictureOf),
    section(
      'Evidence for each invariant',
      [table(['invariant', 'result', 'evidence'], invariants.map(invariantRow))],
      isSummarized ? 'folded' : undefined,
    ),
    execution.statements &&
      section('Statements', [...scheduleBlocks({ main: execution }), paragraph(execution.advice)]),
    section('Faults and their evidence', [
      table(['fault', '', 'when', 'evidence'], faults.map(faultRow)),
    ]),
    section('Steps', [table(['at', 'step', '', 'result', 'line'], steps.map(stepRow))], 'folded'),
    ...warnings(problems),
  ];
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

function timeline(execution: ExecutionReport, pictureOf: PictureOf): Picture {
  const missing = `no timeline: ${execution.folder}/history.jsonl cannot be read`;
  const draw = (): RunPicture | string => pictureOf(execution) ?? missing;
  return { kind: 'picture', label: `timeline of ${execution.arm}`, legend, draw };
}

function invariantRow(one: InvariantReport): readonly TableCell[] {
  const { note, expected, because, witnessLines } = one;
  const lines = [
    note,
    ...(because === undefined ? [] : [`Expected ${expected}: ${because}`]),
    ...witnessLines.map((text): TextSpan => ({ text, style: 'code' })),
  ];
  return [invariantTitle(one), verdictSpan(one), { lines }];
}

function faultRow({
  fault,
  target,
  proven,
  beganAtMs,
  endedAtMs,
  isolation,
  evidence,
}: FaultReport): readonly TableCell[] {
  const lasted =
    endedAtMs === undefined
      ? 'not ended'
      : `${seconds(isolation?.lastedMs ?? endedAtMs - beganAtMs)} s`;
  const all = evidence.map(({ source, fact, proves, holds }): TextSpan => ({
    text: `${source}: ${holds ? '' : 'not confirmed: '}${fact}: ${proves}`,
    tone: holds ? undefined : 'bad',
  }));
  // A fact can be observed at both ends of a fault.
  const lines = [...new Map(all.map((line) => [line.text, line])).values()];
  return [
    `${fault} of ${target}`,
    proven ? { text: 'proven', tone: 'good' } : { text: 'NOT PROVEN', tone: 'bad' },
    `from ${seconds(beganAtMs)} s, ${lasted}`,
    { lines },
  ];
}

function stepRow({
  line,
  text,
  status,
  atMs,
  note,
}: ExecutionReport['steps'][number]): readonly TableCell[] {
  return [
    atMs === undefined ? '' : `${seconds(atMs)} s`,
    text,
    { text: status, tone: status === 'done' ? undefined : 'warn' },
    note,
    { text: String(line), tone: 'faint' },
  ];
}
