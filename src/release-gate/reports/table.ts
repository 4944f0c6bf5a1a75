/** Renders an audit as text: failures first, each with its fix. */
import {
  stateOf,
  type AuditReport,
  type AuditResult,
  type ResultState,
} from '../../locks/model/audit/audit-report.ts';
import {
  countsText,
  evidenceText,
  findingText,
  fixLines,
  remedyLines,
  sorted,
  stateWords,
} from './formats.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import { displayWidth, hang, padCells } from '../../base/platform/terminal/width.ts';
import type { Tone } from '../../base/reports/model.ts';

export interface AuditTableOptions {
  readonly paint: Paint;
  /** Terminal width. Undefined disables wrapping. */
  readonly columns?: number | undefined;
  /** Also show the evidence and rationale of every check, including passed ones. */
  readonly verbose?: boolean;
}

const stateTones: Readonly<Record<ResultState, Tone>> = {
  pass: 'good',
  fail: 'bad',
  unknown: 'warn',
  waived: 'warn',
  'not-applicable': 'faint',
};

/** The minimum width of a finding next to the title column. */
const minFindingWidth = 48;

/** The target, plus the responding server if the target does not name it. */
function whose({ target, server }: AuditReport): string {
  return target.includes(server) ? target : `${target}, ${server}`;
}

/** A terminal gets only the findings by default. Piped output has a line for every check. */
export function renderAudit(report: AuditReport, options: AuditTableOptions): readonly string[] {
  const { paint, columns } = options;
  const isShort = columns !== undefined && options.verbose !== true;
  const results = sorted(report.results).filter((result) => !isShort || isFinding(result));
  const indent = Math.max(0, ...results.map((result) => displayWidth(headOf(result))));
  const titles = Math.max(0, ...results.map(({ title }) => displayWidth(title)));
  const beside = columns === undefined || columns - indent - titles - 2 >= minFindingWidth;
  const layout = { indent, titles: beside ? titles : undefined, columns, paint };
  return [
    ...hang(`Audit of ${whose(report)} at ${report.at}`, 2, columns).map((line) =>
      paint.heading(line),
    ),
    ...results.flatMap((result) => [
      ...resultLines(withoutRepeat(result, results), layout),
      ...detailLines(result, options).flatMap((line) =>
        hang(' '.repeat(indent) + line, indent + (/^\w+: /.exec(line)?.[0].length ?? 0), columns),
      ),
    ]),
    ...hang(countsText(report), 2, columns),
    ...(isShort ? [paint.faint('Add --verbose for all checks and their evidence.')] : []),
  ];
}

function isFinding(result: AuditResult): boolean {
  return !['pass', 'not-applicable'].includes(stateOf(result));
}

/** A fixed-width prefix, such as `FAIL  high  R04  `. */
function headOf(result: AuditResult): string {
  const { severity, id } = result;
  return `${stateWords[stateOf(result)].padEnd(4)}  ${severity.padEnd(4)}  ${id}  `;
}

interface Layout {
  readonly indent: number;
  /** Width of the title column. If undefined, findings directly follow their titles. */
  readonly titles: number | undefined;
  readonly columns: number | undefined;
  readonly paint: Paint;
}

function resultLines(
  result: AuditResult,
  { indent, titles, columns, paint }: Layout,
): readonly string[] {
  const state = stateOf(result);
  const word = stateWords[state];
  const finding = findingText(result);
  const head = padCells(headOf(result), indent);
  const [first = '', ...more] =
    titles === undefined
      ? hang(`${head}${result.title}: ${finding}`, indent, columns)
      : hang(`${head}${padCells(result.title, titles)}  ${finding}`, indent + titles + 2, columns);
  return [paint[stateTones[state]](word) + first.slice(word.length), ...more];
}

/** Prints a long remedy only once. Later unknown results refer to it, as in `see R11`. */
function withoutRepeat(result: AuditResult, all: readonly AuditResult[]): AuditResult {
  const { judgement } = result;
  if (judgement.state !== 'unknown' || judgement.remedy.length < minFindingWidth) return result;
  const first = all.find(
    (one) => 'remedy' in one.judgement && one.judgement.remedy === judgement.remedy,
  );
  if (first === undefined || first === result) return result;
  return { ...result, judgement: { ...judgement, remedy: `see ${first.id}` } };
}

function detailLines(
  result: AuditResult,
  { verbose, columns }: AuditTableOptions,
): readonly string[] {
  const failed = stateOf(result) === 'fail';
  if (verbose !== true) {
    if (!failed) return [];
    return columns === undefined ? remedyLines(result) : fixLines(result);
  }
  const seen = evidenceText(result.judgement);
  return [
    `why: ${result.why}`,
    ...(failed ? remedyLines(result) : seen === '' ? [] : [`seen: ${seen}`]),
  ];
}
