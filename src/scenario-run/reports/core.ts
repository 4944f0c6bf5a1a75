/** The result of `run core` for each work and system: one table of invariants and situations. */
import { groupBy } from '../../base/domain/group-by.ts';
import { resultOfRun } from '../../chaos/result/of-run.ts';
import { caseServersText } from '../../chaos/result/result.ts';
import {
  coreName,
  coreSituationsOn,
  faultTitle,
  isCoreFault,
  isCoreRun,
  columnLayout,
} from '../../chaos/model/core.ts';
import type { CellReport, NotApplicable, RunReport } from '../../chaos/model/run-report.ts';
import {
  invariantTable,
  inapplicable,
  situationsLegend,
} from '../../chaos/reports/invariant-table.ts';
import type { InvariantMark, InvariantResult } from '../../chaos/result/invariant-results.ts';
import { paragraph, section, type Content, type TonedText } from '../../base/reports/model.ts';
import { faultlessNotes, otherNotes, situationNotes } from './core-notes.ts';
import { placedName } from './words.ts';
import { faultOfCell, omissionOf, workResults } from './work-results.ts';

export interface CoreResult {
  /** `redis` for the default work, or else such as `wallet on redis`. */
  readonly place: string;
  readonly title: string;
  readonly results: readonly InvariantResult[];
  /** For each situation that needs an explanation, its sentences with the most important first. */
  readonly notes: readonly (readonly TonedText[])[];
}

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

export function coreSections(report: RunReport): Content {
  return coreResults(report).map(({ title, results, notes }) =>
    section(title, [
      ...invariantTable(results),
      paragraph({ text: situationsLegend, tone: 'faint' }),
      ...notes.flat().map((note) => paragraph(note)),
    ]),
  );
}

/** @param own has only the cells of one work on one column. @param file undefined for the default work */
function resultOf(own: RunReport, column: string, file: string | undefined): CoreResult {
  const faults = coreSituationsOn(columnLayout(own.cells, column)).map(({ fault }) => fault);
  const cellsOf = (fault: string): readonly CellReport[] =>
    own.cells.filter((cell) => faultOfCell(cell) === fault);
  const shown = faults.flatMap(cellsOf);
  const [first] = resultOfRun({ ...own, cells: shown }).cases;
  const name = placedName({ scenario: file ?? coreName, column });
  const hasServers = first?.servers.kind !== undefined;
  const others = own.cells.filter((cell) => !shown.includes(cell));
  const findings = new Map<string, string>();
  return {
    place: file === undefined ? column : name,
    title: hasServers ? `${name}: ${caseServersText(first.servers)}` : name,
    results: workResults(own, file, faults).filter(
      // The other situations are those of other systems.
      ({ fault }) => !isCoreFault(fault) || faults.includes(fault),
    ),
    notes: [
      faultlessNotes(others),
      ...faults.map((fault) =>
        situationNotes(faultTitle(fault), cellsOf(fault), omissionOf(fault, own, file), findings),
      ),
      otherNotes(others, findings),
    ].filter((notes) => notes.length > 0),
  };
}

/** Such as `On redis: violated as expected in primary loss: takeover; held throughout: progress`. */
export function coreSentence({ place, results }: CoreResult): TonedText {
  const columns = [...groupBy(results, ({ fault }) => fault)];
  const rows = [...groupBy(results, ({ invariant }) => invariant)];
  const violations = (mark: InvariantMark, word: string): readonly string[] =>
    columns.flatMap(([fault, column]) => {
      const broken = column.filter(({ result }) => result === mark).map((one) => one.invariant);
      return broken.length === 0 ? [] : `${word} in ${faultTitle(fault)}: ${broken.join(', ')}`;
    });
  const failures = violations('violated', 'VIOLATED');
  const situations = columns.filter(([fault]) => isCoreFault(fault));
  const held = rows
    .filter(([, row]) => row.filter(({ fault }) => isCoreFault(fault)).length === situations.length)
    .filter(([, row]) => row.every((one) => one.result === 'held' || one.obstacle === inapplicable))
    .map(([invariant]) => invariant);
  const unjudged = columns.flatMap(([fault, [first]]) =>
    first?.obstacle === undefined ? [] : `${faultTitle(fault)}: ${first.obstacle}`,
  );
  const parts = [
    ...failures,
    ...violations('accepted', 'violated as expected'),
    ...unjudged,
    ...(held.length === 0 ? [] : [`held throughout: ${held.join(', ')}`]),
  ];
  return {
    text: `On ${place}: ${parts.join('; ') || 'no invariant is known to have held throughout'}`,
    tone: failures.length > 0 ? 'bad' : held.length === rows.length ? 'good' : 'warn',
  };
}
