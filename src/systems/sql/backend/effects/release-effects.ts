/** The effects of releasing one row. */
import { valueOf } from '../../../../base/domain/known.ts';
import type { ReleaseEffect } from '../../../../locks/model/effect.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import { deletesRow } from '../../conventions/lease-table.ts';
import { cellOf } from '../claims/marks.ts';
import type { DescribedRow, RowChange } from '../claims/row-change.ts';
import { rowCondition } from '../claims/row-view.ts';
import { fieldValue, type TableField, type TableShape } from '../claims/shapes.ts';
import type { SqlContext } from '../context.ts';
import { assignedValues, hasGrant } from '../row-statements.ts';
import { countRows } from './reads.ts';
import { foreignValues } from './values.ts';
import { writeEffects } from './write-effects.ts';

export function indexedColumns({ indexes }: TableShape): readonly string[] {
  return indexes.flatMap(({ fields }) => fields.flatMap((field) => field?.sql ?? []));
}

export async function changeEffects(
  context: SqlContext,
  change: RowChange,
): Promise<readonly ReleaseEffect[]> {
  const { view, described, deletes, assigned, preview } = change;
  if (preview.needsValues) return [];
  const { shape } = view.roles;
  const hasKey = rowCondition(context.dialect.syntax, view);
  const written = await writeEffects(context, {
    table: shape,
    event: deletes ? 'DELETE' : 'UPDATE',
    condition: described ? hasGrant(described.table, described.row) : hasKey,
    columns: [...assigned.keys()].map(({ sql }) => sql),
    indexed: indexedColumns(shape),
  });
  const effects = [...written, ...(await foreignValues(context, change))];
  if ((valueOf(await countRows(context, shape, hasKey, 2)) ?? Infinity) > 1) {
    const text = `another row of ${shape.name} may have the same key, so an undo could not find this one`;
    effects.push({ kind: 'shared-key', object: shape.name, text, isReversible: false });
  }
  for (const field of deletes ? shape.fields : assigned.keys()) {
    if (await isSavedExactly(context, change, field)) continue;
    const object = stringToText(field.name);
    const text = `the value of ${object} cannot be written back exactly`;
    effects.push({ kind: 'inexact-value', object, text, isReversible: false });
  }
  return effects;
}

/** The log has each value as text. PostgreSQL rounds that of a float if extra_float_digits is low. */
async function isSavedExactly(
  context: SqlContext,
  { view }: RowChange,
  field: TableField,
): Promise<boolean> {
  const { syntax } = context.dialect;
  const text = cellOf(view.cells, field);
  if (text === null || field.isGenerated) return true;
  if (!/^_?float[48]$/.test(field.type)) return syntax.acceptsText(field.type, text);
  const isEqual = `${rowCondition(syntax, view)} AND ${field.sql} = ${fieldValue(syntax, field, text)}`;
  return valueOf(await countRows(context, view.roles.shape, isEqual, 1)) === 1;
}

/** For a row that could not be read as a whole, such as that of a view. */
export function conventionEffects(
  context: SqlContext,
  { table, row }: DescribedRow,
): Promise<readonly ReleaseEffect[]> {
  const deletes = deletesRow(table.description);
  return writeEffects(context, {
    table,
    event: deletes ? 'DELETE' : 'UPDATE',
    condition: hasGrant(table, row),
    columns: deletes ? [] : assignedValues(table, row).map(([{ sql }]) => sql),
  });
}
