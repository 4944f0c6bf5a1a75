/** The results of the user's own statements: one table of situations and invariants, and each cause. */
import { formatDuration } from '../../base/domain/duration.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { CellReport, RunReport } from '../../chaos/model/run-report.ts';
import { noLockControl, noRow } from '../../chaos/model/sql-work.ts';
import { fitCells } from '../../base/platform/terminal/width.ts';
import { list, paragraph, section, type Content } from '../../base/reports/model.ts';
import type { InvariantResult } from '../../chaos/result/invariant-results.ts';
import { faultsLegend, invariantTable } from '../../chaos/reports/invariant-table.ts';
import { cellPicture, scheduleBlocks, statementText } from './timeline.ts';
import { cellName, isControlPassed, unexpected } from './words.ts';
import { errorNotes, injectionText, orderNotes, withoutReplays } from './fault-rows.ts';
import { faultOfCell, workResults } from './work-results.ts';

const maxQuoteCells = 140;

/** The generated cells, by a heading such as `wallet on redis`. */
export function situationGroups(report: RunReport): ReadonlyMap<string, readonly CellReport[]> {
  return groupBy(report.cells, (cell) => groupName(cell, report));
}

function groupName(cell: CellReport, report: RunReport): string | undefined {
  return cell.situation && cellName({ ...cell, scenario: cell.situation.scenario }, report);
}

/** The report with only the scenarios that have their own steps. */
export function withoutSituations(report: RunReport): RunReport {
  const generated = report.cells.flatMap(({ situation }) => situation?.scenario ?? []);
  return {
    ...report,
    cells: report.cells.filter(({ situation }) => situation === undefined),
    notApplicable: report.notApplicable.filter(
      ({ scenario }) => !generated.includes(scenario.split('.')[0] ?? ''),
    ),
  };
}

/** The results of a group of `situationGroups`. @param whole also has the cells of single orders */
export function situationResults(
  cells: readonly CellReport[],
  whole: RunReport,
): readonly InvariantResult[] {
  const [first] = cells;
  if (first?.situation === undefined) return [];
  const name = groupName(first, whole);
  const own = whole.cells.filter((cell) => groupName(cell, whole) === name);
  const file = first.situation.scenario;
  const notApplicable = whole.notApplicable.filter(
    ({ scenario, column }) => scenario.startsWith(`${file}.`) && column === first.column,
  );
  return workResults({ ...whole, cells: own, notApplicable }, file);
}

/** What the injection of each fault showed, and how many orders ran. */
export function injectionNotes(
  cells: readonly CellReport[],
  results: readonly InvariantResult[],
): readonly string[] {
  return faultsLegend(results, (fault) => {
    const own = cells.filter((cell) => faultOfCell(cell) === fault);
    return [...new Set(own.flatMap((cell) => injectionText(cell) ?? []))].join('; ');
  });
}

/** What a pass of the user's statements rests on: the automatic control, and the rule for statements that find no row. */
export function passNotes(cells: readonly CellReport[]): readonly string[] {
  const statements = cells.flatMap(({ main }) => main?.statements ?? []);
  if (statements.length === 0 || cells.some(({ outcome }) => outcome !== 'passed')) return [];
  const control = cells[0]?.controls.find(
    (one) => one.mutate === noLockControl && isControlPassed(one),
  );
  const guards = statements
    .filter(({ result }) => result === noRow)
    .map(({ statement }) => statement)
    .concat(cells.flatMap(({ orders }) => orders?.guards ?? []));
  const labels = [...new Set(guards)].sort();
  const assumption = `A worker rolled back and stopped when statement ${labels.join(' or ')} found no row or returned false. Check that your program does the same. If it continues, mark that statement /* optional */.`;
  const quotes = labels.flatMap((label) => {
    const text = statements.find(({ statement }) => statement === label)?.text;
    return text === undefined
      ? []
      : `  ${label}: ${fitCells(statementText({ text }), maxQuoteCells)}`;
  });
  const scope = 'Only these statements ran. To test your program, use "fencepost test".';
  return [
    control?.note ?? [],
    labels.length > 0 ? assumption : [],
    quotes,
    errorNotes(cells),
    scope,
  ].flat();
}

interface Cause {
  readonly title: string;
  readonly violations: readonly string[];
  readonly cell: CellReport;
  /** Whether the real fault confirmed the order, and the pause that it needs. */
  readonly evidence: readonly string[];
  readonly advice: string | undefined;
}

const confirmationTexts = {
  confirmed: 'This ordering was confirmed end to end.',
  contradicted: 'This ordering violated nothing end to end.',
  unfinished:
    'This ordering is not confirmed end to end: that execution did not finish, or its fault had another outcome.',
} as const;

/** Without a lock service, an order is repeated on the database alone. */
const repetitionTexts = {
  confirmed: 'This ordering was repeated, with the same result.',
  contradicted: 'This ordering violated nothing when it was repeated.',
  unfinished: 'The repetition of this ordering did not finish.',
} as const;

/** Whether its statements explain its violations. A built-in invariant has a witness instead. */
export function hasCause(cell: CellReport): boolean {
  const found = unexpected(cell);
  return (
    (cell.main?.statements ?? []).length > 0 &&
    found.some(({ verdict, witness }) => verdict === 'violated' && witness.length === 0)
  );
}

/** The first violation for each cause. If the work fails without a fault, only that one. */
export function causesOf(cells: readonly CellReport[]): readonly Cause[] {
  const causes = new Map<string, Cause>();
  for (const cell of cells.filter(hasCause)) {
    const key = causeKey(cell);
    if (!causes.has(key)) causes.set(key, causeOf(cell));
    if (cell.situation?.fault === undefined) break;
  }
  return [...causes.values()];
}

/** The same advice for another worker or token is one cause. Without advice, the damage identifies it. */
function causeKey(cell: CellReport): string {
  const violated = unexpected(cell).map(({ invariant }) => invariant);
  return (
    cell.main?.advice?.replaceAll(/\b[ABC]\b(?= |,)|token \d+/g, '') ??
    [cell.orders?.relation, ...violated].join()
  );
}

function causeOf(cell: CellReport): Cause {
  const { firstViolation: first, skipped = 0 } = cell.orders ?? {};
  const texts = cell.main?.steps.length === 0 ? repetitionTexts : confirmationTexts;
  const rest = skipped === 0 ? '' : ' The search stopped early, so run it again after the fix.';
  return {
    title: first?.title ?? cell.title,
    violations: unexpected(cell).map(({ invariant, note }) => `${invariant}: ${note}`),
    cell,
    evidence:
      first === undefined
        ? []
        : [
            ...(first.pauseMs === undefined ? [] : [pauseText(first.pauseMs, cell)]),
            texts[first.confirmation] + rest,
          ],
    advice: cell.main?.advice,
  };
}

/** A limit on stalls excuses no crash, because the time passes anyway. */
function pauseText(pauseMs: number, { orders }: CellReport): string {
  return orders?.relation === 'crash'
    ? `In this ordering, about ${formatDuration(pauseMs)} passes between the crash and the next worker.`
    : `This ordering needs a pause of about ${formatDuration(pauseMs)}. If no worker can stall for so long, set resource.maxPause.`;
}

/** @param drawn the page opens with its picture */
export function situationSections(whole: RunReport, drawn: CellReport | undefined): Content {
  return [...situationGroups(withoutReplays(whole))].map(([heading, cells]) =>
    section(heading, [
      ...invariantTable(situationResults(cells, whole)),
      list(injectionNotes(cells, situationResults(cells, whole))),
      ...causesOf(cells).map(({ title, violations, cell, evidence, advice }) =>
        section(
          { text: `Violated: ${title}`, tone: 'bad' },
          [
            ...violations.map(paragraph),
            cell === drawn ? undefined : cellPicture(cell),
            ...scheduleBlocks(cell),
            ...evidence.map(paragraph),
            paragraph(advice && { text: advice, style: 'strong' }),
          ],
          'callout',
        ),
      ),
      ...[...passNotes(cells), ...orderNotes(cells)].map(paragraph),
    ]),
  );
}
