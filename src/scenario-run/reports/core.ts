/** The result of `run core` for each work and system: one table of invariants and situations. */
import { groupBy } from '../../base/domain/group-by.ts';
import { markOf, marks, type CoverageMark } from '../../chaos/result/coverage.ts';
import { resultOfRun } from '../../chaos/result/of-run.ts';
import { caseServersText, type Case } from '../../chaos/result/result.ts';
import {
  coreName,
  coreSituationsOn,
  isCoreRun,
  kindOfColumn,
  type CoreSituation,
} from '../../chaos/model/core.ts';
import type {
  CellReport,
  InvariantReport,
  NotApplicable,
  RunReport,
} from '../../chaos/model/run-report.ts';
import {
  paragraph,
  section,
  table,
  type Content,
  type TonedText,
} from '../../base/reports/model.ts';
import { faultlessNotes, isShown, otherNotes, situationNotes } from './core-notes.ts';
import { omissionWord, placedName } from './words.ts';

export interface CoreRow {
  readonly invariant: string;
  /** What a built-in invariant means. Empty for the user's own. */
  readonly meaning: string;
  /** One for each situation. */
  readonly results: readonly TonedText[];
}

export interface CoreResult {
  /** `redis` for the default work, or else such as `wallet on redis`. */
  readonly place: string;
  readonly title: string;
  readonly situations: readonly string[];
  /** Business invariants come first. */
  readonly rows: readonly CoreRow[];
  /** For each situation that needs an explanation, its sentences with the most important first. */
  readonly notes: readonly (readonly TonedText[])[];
}

/** One situation on one system, with a case for each of its cells. */
interface Column {
  readonly title: string;
  readonly cells: readonly CellReport[];
  readonly cases: readonly Case[];
  readonly omission: NotApplicable | undefined;
}

/** In the order of the rows. Each fits beside its name on a screen of 80 columns. */
const meanings: ReadonlyMap<string, string> = new Map([
  ['order-closed-once', 'no order closes twice'],
  ['mutual-exclusion:service', 'only one holder'],
  ['mutual-exclusion:effect', 'no late writes'],
  ['fence-strictly-grows', 'tokens always grow'],
  ['no-stale-write-accepted', 'old tokens fail'],
  ['no-foreign-release', 'no one else unlocks'],
  ['no-foreign-renewal', 'no one else renews'],
  ['takeover', 'a new holder follows in time'],
  ['progress', 'the lock works afterwards'],
]);

const markSpans: Readonly<Record<CoverageMark, TonedText>> = {
  violated: { text: 'VIOLATED', tone: 'bad' },
  accepted: { text: 'violated *', tone: 'warn' },
  inconclusive: { text: 'inconclusive', tone: 'warn' },
  held: { text: 'held', tone: 'good' },
  'not-tested': { text: 'not tested', tone: 'warn' },
};
const emptyCell: TonedText = { text: '-', tone: 'faint' };
/** The system cannot have this situation. */
const impossibleCell: TonedText = { text: 'not applicable', tone: 'faint' };

/** Empty for any other run. */
export function coreResults(report: RunReport): readonly CoreResult[] {
  if (!isCoreRun(report)) return [];
  const hasFiles = report.cells.some(({ situation }) => situation !== undefined);
  const fileOf = ({ scenario }: CellReport | NotApplicable): string | undefined =>
    hasFiles ? scenario.split('.')[0] : undefined;
  const keyOf = (one: CellReport | NotApplicable): string => `${fileOf(one)} ${one.column}`;
  return [...groupBy([...report.cells, ...report.notApplicable], keyOf)].flatMap(
    ([key, [first]]) => {
      const cells = report.cells.filter((one) => keyOf(one) === key);
      const notApplicable = report.notApplicable.filter((one) => keyOf(one) === key);
      return first
        ? resultOf({ ...report, cells, notApplicable }, first.column, fileOf(first))
        : [];
    },
  );
}

export function coreLegend({ rows }: CoreResult): string {
  const has = (span: TonedText): boolean => rows.some(({ results }) => results.includes(span));
  return [
    'Pause includes expiry, takeover and resumption. Each loss has a takeover too.',
    ...(has(markSpans.accepted) ? ['"*" is expected of these servers.'] : []),
    ...(has(emptyCell) ? ['"-" cannot apply.'] : []),
  ].join(' ');
}

export function coreSections(report: RunReport): Content {
  return coreResults(report).map((result) =>
    section(result.title, [
      table(
        ['invariant', 'meaning', ...result.situations],
        result.rows.map(({ invariant, meaning, results }) => [invariant, meaning, ...results]),
      ),
      paragraph({ text: coreLegend(result), tone: 'faint' }),
      ...result.notes.flat().map((note) => paragraph(note)),
    ]),
  );
}

/** @param own has only the cells of one work on one column. @param file undefined for the default work */
function resultOf(own: RunReport, column: string, file: string | undefined): CoreResult {
  const columns = coreSituationsOn(kindOfColumn(own.cells, column)).map((situation) =>
    columnOf(situation, own, file),
  );
  const shown = columns.flatMap(({ cells }) => cells);
  const [first] = columns.flatMap(({ cases }) => cases);
  const name = placedName({ scenario: file ?? coreName, column });
  const hasServers = first?.servers.kind !== undefined;
  const others = own.cells.filter((cell) => !shown.includes(cell));
  return {
    place: file === undefined ? column : name,
    title: hasServers ? `${name}: ${caseServersText(first.servers)}` : name,
    situations: columns.map(({ title }) => title),
    rows: rowHeads(shown).map((head) => ({
      ...head,
      results: columns.map((one) => resultSpan(head.invariant, one)),
    })),
    notes: [
      faultlessNotes(others),
      ...columns.map(({ title, cells, omission }) => situationNotes(title, cells, omission)),
      otherNotes({ ...own, cells: others }),
    ].filter((notes) => notes.length > 0),
  };
}

function columnOf(
  { fault, title, scenario }: CoreSituation,
  own: RunReport,
  file: string | undefined,
): Column {
  const cells = own.cells.filter((cell) =>
    file === undefined ? cell.scenario === scenario : cell.situation?.fault === fault,
  );
  const names = file === undefined ? [scenario] : [file, `${file}.${fault}`];
  const omission = own.notApplicable.find((one) => names.includes(one.scenario));
  return { title, cells, cases: resultOfRun({ ...own, cells }).cases, omission };
}

function rowHeads(cells: readonly CellReport[]): readonly Omit<CoreRow, 'results'>[] {
  const known = [...meanings.keys()];
  const rank = ({ invariant, origin }: InvariantReport): number =>
    origin === 'custom' ? -2 : known.indexOf(invariant);
  const all = cells
    .flatMap(({ main }) => main?.invariants ?? [])
    .filter(isShown)
    .sort((a, b) => rank(a) - rank(b));
  const heads = [...groupBy(all, ({ invariant }) => invariant)].map(([invariant, [first]]) => ({
    invariant,
    meaning: first?.origin === 'custom' ? '' : (meanings.get(invariant) ?? ''),
  }));
  return heads.length === 0 ? [{ invariant: 'any invariant', meaning: '' }] : heads;
}

/** The worst result of the cells. One without verdicts decides nothing. */
function resultSpan(invariant: string, { cells, cases, omission }: Column): TonedText {
  if (omission !== undefined)
    return omission.lacksPermission
      ? { text: omissionWord(omission), tone: 'warn' }
      : impossibleCell;
  if (cells.length === 0) return markSpans['not-tested'];
  const found = cases.flatMap((one, at) => marksOf(invariant, one, cells[at]));
  const worst = marks.find((mark) => found.includes(mark));
  if (worst === 'violated' || worst === 'accepted') return markSpans[worst];
  const unjudged = cells.find(({ main }) => (main?.invariants ?? []).length === 0);
  if (unjudged !== undefined)
    return {
      text: unjudged.outcome === 'passed' ? 'lock refused' : unjudged.outcome,
      tone: 'warn',
    };
  return worst === undefined ? emptyCell : markSpans[worst];
}

/** The violation of an invariant that is only reported does not fail the run, like an expected one. */
function marksOf(name: string, of: Case, cell: CellReport | undefined): readonly CoverageMark[] {
  const reported = (cell?.main?.invariants ?? [])
    .filter(({ reportOnly }) => reportOnly)
    .map(({ invariant, verdict }) => ({ invariant, verdict, expected: verdict, isDeclared: true }));
  return [...of.verdicts, ...reported]
    .filter(({ invariant }) => invariant === name)
    .map((verdict) => markOf(verdict, of));
}

/** Such as `On redis: violated as expected in primary loss: takeover; held throughout: progress`. */
export function coreSentence({ place, situations, rows }: CoreResult): TonedText {
  const listed = (some: readonly CoreRow[]): string =>
    some.map(({ invariant }) => invariant).join(', ');
  const violations = (span: TonedText, word: string): readonly string[] =>
    situations.flatMap((title, at) => {
      const broken = rows.filter(({ results }) => results[at] === span);
      return broken.length === 0 ? [] : `${word} in ${title}: ${listed(broken)}`;
    });
  const failures = violations(markSpans.violated, 'VIOLATED');
  const held = rows.filter(({ results }) =>
    results.every((one) => one === markSpans.held || one === impossibleCell),
  );
  const unjudged = situations.flatMap((title, at) => {
    const result = rows[0]?.results[at];
    const isMark = result === emptyCell || Object.values(markSpans).some((one) => one === result);
    return isMark ? [] : `${title}: ${result?.text}`;
  });
  const parts = [
    ...failures,
    ...violations(markSpans.accepted, 'violated as expected'),
    ...unjudged,
    ...(held.length === 0 ? [] : [`held throughout: ${listed(held)}`]),
  ];
  return {
    text: `On ${place}: ${parts.join('; ') || 'no invariant is known to have held throughout'}`,
    tone: failures.length > 0 ? 'bad' : held.length === rows.length ? 'good' : 'warn',
  };
}
