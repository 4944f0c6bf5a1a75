/** Lists the values that the operator can choose from, if none can be offered. Pure. */
import { amount } from '../../../../base/domain/amount.ts';
import { groupBy } from '../../../../base/domain/group-by.ts';
import { missingValue, type RowEdit } from '../../../../locks/model/row.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import { cellOf } from './marks.ts';
import { isSecretCell, shownCell } from './row-image.ts';
import type { RowView } from './row-view.ts';
import type { TableField } from './shapes.ts';

const maxValues = 8;

/** One sentence for each column that these edits leave open. */
export function candidatesFor(view: RowView, edits: readonly RowEdit[]): readonly string[] {
  const pairs = new Set(edits.flatMap(({ set }) => set));
  return view.roles.shape.fields
    .filter(({ name }) => pairs.has(stringToText(`${name}=${missingValue}`)))
    .map((field) => candidateSentence(view, field));
}

function candidateSentence({ roles, cells, peers }: RowView, field: TableField): string {
  const current = cellOf(cells, field);
  // The other rows of a table of settings are about something else.
  const rows = field === roles.setting?.value ? [] : peers;
  const others = rows.filter(
    (one) => cellOf(one, field) !== current && !isSecretCell(roles, field, one),
  );
  const used = groupBy(others, (one): string => shownCell(roles, field, one) ?? 'NULL');
  const declared = [...new Set(field.choices)].filter((one) => one !== current).map(stringToText);
  const values = [
    ...[...used]
      .sort(([, a], [, b]) => b.length - a.length)
      .map(([value, group]) => `${value} (${amount(group.length, 'sampled row')})`),
    ...declared.filter((one) => !used.has(one)).map((one) => `${one} (in the schema)`),
  ];
  const name = stringToText(field.name);
  if (values.length === 0)
    return `no other value of ${name} was found: look it up in the application`;
  const more = values.length > maxValues ? ` and ${values.length - maxValues} more` : '';
  return `other values of ${name}: ${values.slice(0, maxValues).join(', ')}${more}`;
}
