/** The result of `run core` on each system: one table of invariants and situations, and its notes. */
import { groupBy } from '../../domain/group-by.ts';
import { markOf, marks, type CoverageMark } from '../../domain/result/coverage.ts';
import { resultOfRun } from '../../domain/result/of-run.ts';
import { isContrary } from '../../domain/result/outcome.ts';
import { caseServersText, type Case } from '../../domain/result/result.ts';
import { coreName, coreSituations, isCoreRun, kindOfColumn } from '../../domain/run/core.ts';
import type { CellReport, NotApplicable, RunReport } from '../../domain/run/run-report.ts';
import {
  paragraph,
  section,
  table,
  type Content,
  type Table,
  type TextSpan,
  type TonedText,
} from '../model.ts';
import { violationsOf } from './first-violation.ts';
import { orderLine } from './recap.ts';
import { omissionWord, unexpected } from './words.ts';

export interface CoreResult {
  readonly title: string;
  readonly table: Table<TextSpan> | undefined;
  /** For each situation that needs an explanation, its sentences with the most important first. */
  readonly notes: readonly (readonly TonedText[])[];
}

/** One situation on one system, with a cell and a case for each round. */
interface Situation {
  readonly title: string;
  readonly cells: readonly CellReport[];
  readonly cases: readonly Case[];
  readonly omission: NotApplicable | undefined;
}

export const coreLegend = '"-" means that the invariant is not checked in that situation.';

/** One result for each column of the matrix. Empty for any other run. */
export function coreResults(report: RunReport): readonly CoreResult[] {
  if (!isCoreRun(report)) return [];
  const columns = groupBy([...report.cells, ...report.notApplicable], ({ column }) => column);
  return [...columns.keys()].map((column) => {
    const situations = situationsOn(column, report);
    const cases = situations.flatMap((one) => one.cases);
    const invariants = new Set(cases.flatMap(({ verdicts }) => verdicts.map((v) => v.invariant)));
    const rows = [...(invariants.size === 0 ? ['any invariant'] : invariants)].map((name) => [
      { text: name },
      ...situations.map((situation) => resultSpan(name, situation)),
    ]);
    return {
      title: titleOf(column, cases),
      table: table(['invariant', ...situations.map(({ title }) => title)], rows),
      notes: situations.map(notesOf).filter((notes) => notes.length > 0),
    };
  });
}

export function coreSections(report: RunReport): Content {
  return coreResults(report).map((result) =>
    section(result.title, [
      result.table,
      paragraph({ text: coreLegend, tone: 'faint' }),
      ...result.notes.flat().map((note) => paragraph(note)),
    ]),
  );
}

function situationsOn(column: string, report: RunReport): readonly Situation[] {
  return coreSituations(kindOfColumn(report, column)).map(({ title, scenario }) => {
    const isHere = (one: CellReport | NotApplicable): boolean =>
      one.scenario === scenario && one.column === column;
    const cells = report.cells.filter(isHere);
    const { cases } = resultOfRun({ ...report, cells });
    return { title, cells, cases, omission: report.notApplicable.find(isHere) };
  });
}

function titleOf(column: string, [first]: readonly Case[]): string {
  const title = `${coreName} on ${column}`;
  if (first === undefined) return title;
  return `${title}: ${caseServersText(first.servers)}`;
}

const markSpans: Readonly<Record<CoverageMark, TonedText>> = {
  violated: { text: 'VIOLATED', tone: 'bad' },
  accepted: { text: 'violated *', tone: 'warn' },
  inconclusive: { text: 'inconclusive', tone: 'warn' },
  held: { text: 'held', tone: 'good' },
  'not-tested': { text: 'not tested', tone: 'warn' },
};

/** The worst result of the rounds. A round without verdicts decides nothing. */
function resultSpan(invariant: string, { cells, cases, omission }: Situation): TonedText {
  if (omission !== undefined)
    return { text: omissionWord(omission), tone: omission.lacksPermission ? 'warn' : 'faint' };
  const found = cases.flatMap((one) =>
    one.verdicts.filter((v) => v.invariant === invariant).map((v) => markOf(v, one)),
  );
  const worst = marks.find((mark) => found.includes(mark));
  if (worst === 'violated' || worst === 'accepted') return markSpans[worst];
  const unjudged = cells.find(({ main }) => (main?.invariants ?? []).length === 0);
  if (unjudged !== undefined)
    return {
      text: unjudged.outcome === 'passed' ? 'lock refused' : unjudged.outcome,
      tone: 'warn',
    };
  return worst === undefined ? { text: '-', tone: 'faint' } : markSpans[worst];
}

function notesOf({ title, cells, cases, omission }: Situation): readonly TonedText[] {
  const name = title.replace(/^./, (letter) => letter.toUpperCase());
  if (omission !== undefined) {
    const tone = omission.lacksPermission ? 'warn' : 'faint';
    return [{ text: `${name} is ${omissionWord(omission)}: ${omission.reason}.`, tone }];
  }
  const failed = cells.find(({ outcome }) => outcome === 'failed');
  if (failed !== undefined) return failureNotes(name, failed, cases[cells.indexOf(failed)]);
  const open = cells.find(({ outcome }) => outcome !== 'passed');
  if (open !== undefined) {
    const [problem = 'evidence is missing'] = open.problems;
    return [{ text: `${name} (${open.outcome}): ${problem}`, tone: 'warn' }];
  }
  return cells.map((cell) => riskNotes(title, cell)).find((notes) => notes.length > 0) ?? [];
}

function failureNotes(name: string, cell: CellReport, of: Case | undefined): readonly TonedText[] {
  const contrary = of?.verdicts.find(isContrary)?.invariant;
  const first = unexpected(cell).find(({ invariant }) => invariant === contrary);
  const finding =
    first?.verdict === 'violated'
      ? `${first.invariant} was violated: ${first.note}`
      : `${first?.invariant ?? 'an invariant'} held, but a violation was expected`;
  return [{ text: `${name}: ${finding}.`, tone: 'bad' }, ...orderLine(cell)];
}

/** A violation that the scenario expects is still a risk for the user's data. */
function riskNotes(title: string, cell: CellReport): readonly TonedText[] {
  const [known] = violationsOf(cell);
  if (known === undefined) return [];
  return [
    { text: `* Expected after ${title}: ${known.because ?? known.note}.`, tone: 'warn' },
    ...orderLine(cell),
  ];
}
