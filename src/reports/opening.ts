/** How the pages of `run`, `test` and `checklist` begin: what was tested, where, and against what. */
import {
  coverageColumns,
  coverageRows,
  type CoverageMark,
  type CoverageRow,
} from '../domain/result/coverage.ts';
import { caseServersText, type ChaosResult } from '../domain/result/result.ts';
import { paragraph, table, warnings, type Block, type Content, type TextSpan } from './model.ts';

const markSpans: Readonly<Record<CoverageMark, TextSpan>> = {
  held: { text: 'satisfied', tone: 'good' },
  violated: { text: 'VIOLATED', tone: 'bad' },
  accepted: { text: 'violated, as expected', tone: 'warn' },
  inconclusive: { text: 'inconclusive', tone: 'warn' },
  'not-tested': { text: 'not tested', tone: 'faint' },
};

/** The report of a whole folder has its own table of scenarios. */
const maxOpeningRows = 8;
const maxNamedOmissions = 6;

export function factLines(facts: Readonly<Record<string, readonly string[]>>): Content {
  return Object.entries(facts)
    .filter(([, values]) => values.length > 0)
    .map(([name, values]) =>
      paragraph([{ text: `${name}:`, style: 'strong' }, ` ${[...new Set(values)].join('; ')}`]),
    );
}

export function coverageTable(rows: readonly CoverageRow[]): Block | undefined {
  const isSingle = new Set(rows.map(({ subject }) => subject)).size === 1;
  return table(
    ['Invariant', ...coverageColumns],
    rows.map(({ subject, invariant, results }) => [
      isSingle ? invariant : `${subject}: ${invariant}`,
      ...coverageColumns.map((one) => markSpans[results[one] ?? 'not-tested']),
    ]),
  );
}

export function resultOpening({ cases, notChecked }: ChaosResult): Content {
  const rows = coverageRows(cases);
  const isTested = rows.some(({ results }) =>
    Object.values(results).some((mark) => mark !== 'not-tested'),
  );
  return [
    ...factLines({
      Commit: cases.flatMap(({ source }) => source?.commit ?? []),
      'Tested on': cases.map(({ servers }) => caseServersText(servers)),
    }),
    ...warnings(notChecked.map((text) => `Not checked: ${text}.`)),
    isTested && rows.length <= maxOpeningRows ? coverageTable(rows) : undefined,
  ];
}

/** The fields of a last line that name what a result does not stand for. */
export function omissionSummary({ omissions, notChecked }: ChaosResult): readonly string[] {
  const sorted = omissions.toSorted((a, b) => Number(b.isRequested) - Number(a.isRequested));
  const names = [...new Set(sorted.map(({ name }) => name))];
  const more =
    names.length > maxNamedOmissions ? ` and ${names.length - maxNamedOmissions} more` : '';
  return [
    ...(names.length > 0
      ? [`left out: ${names.slice(0, maxNamedOmissions).join(', ')}${more}`]
      : []),
    ...notChecked.map((text) => `not checked: ${text}`),
  ];
}
