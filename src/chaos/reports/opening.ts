/** What the pages of `run`, `test` and `checklist` say about the code and the servers. */
import { caseServersText, type ChaosResult } from '../result/result.ts';
import { paragraph, warnings, type Content } from '../../base/reports/model.ts';

const maxNamedOmissions = 6;

export function factLines(facts: Readonly<Record<string, readonly string[]>>): Content {
  return Object.entries(facts)
    .filter(([, values]) => values.length > 0)
    .map(([name, values]) =>
      paragraph([{ text: `${name}:`, style: 'strong' }, ` ${[...new Set(values)].join('; ')}`]),
    );
}

export function resultOpening({ cases, notChecked }: ChaosResult): Content {
  return [
    ...factLines({
      Commit: cases.flatMap(({ source }) => source?.commit ?? []),
      'Tested on': cases.map(({ servers }) => caseServersText(servers)),
    }),
    ...warnings(notChecked.map((text) => `Not checked: ${text}.`)),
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
