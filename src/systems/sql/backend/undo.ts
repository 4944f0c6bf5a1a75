/** Writes the release of a row, and saves what it overwrites. Only values are saved, never SQL. */
import { valueOf } from '../../../base/domain/known.ts';
import type { Ability } from '../../../locks/model/server-info.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { cellOf } from './claims/marks.ts';
import type { RowChange } from './claims/row-change.ts';
import { isSecretCell, maxCellChars, shownPair, writeAndReadImage } from './claims/row-image.ts';
import { rowCondition } from './claims/row-view.ts';
import type { TableField, TableShape } from './claims/shapes.ts';
import { claimWords } from './claims/vocabulary.ts';
import type { SqlContext } from './context.ts';
import { behaviorOf } from './effects/reads.ts';
import { alteredValues } from './effects/values.ts';

/** A raised fence or version stays raised. */
function restoredFields({ view, deletes, assigned, described }: RowChange): readonly TableField[] {
  if (deletes) return view.roles.shape.fields.filter(({ isGenerated }) => !isGenerated);
  const { fence, version } = described?.table.columns ?? {};
  const isRaised = (field: TableField): boolean =>
    claimWords.counter.test(field.words) &&
    Number(assigned.get(field)?.text) > Number(cellOf(view.cells, field));
  return [...assigned.keys()].filter(
    (field) => field.sql !== fence?.sql && field.sql !== version?.sql && !isRaised(field),
  );
}

export function rowUndoAbility(change: RowChange): Ability {
  const {
    view: { roles, cells },
    described,
    deletes,
  } = change;
  const no = (reason: string): Ability => ({ can: false, reason: stringToText(reason) });
  const fields = restoredFields(change);
  // The log has the owner anyway.
  const unsaved = fields.find(
    (field) =>
      (cellOf(cells, field) ?? '').length > maxCellChars ||
      (field.sql !== described?.table.columns.owner?.sql && isSecretCell(roles, field, cells)),
  );
  if (unsaved !== undefined)
    return no(`column ${unsaved.name} is too long for the log, or may hold a secret`);
  if (!deletes)
    return change.view.keys.some((key) => change.assigned.has(key))
      ? no('the row has no key')
      : { can: true };
  if (fields.some(({ words }) => words.includes('fenc')))
    return no('the fencing token is deleted with the row');
  // The row of a new holder would have another serial number.
  const namesLock = (field: TableField | undefined): boolean =>
    described ? described.table.keys.some(({ sql }) => sql === field?.sql) : field?.kind === 'text';
  return roles.shape.indexes.some((index) => index.isUnique && index.fields.some(namesLock))
    ? { can: true }
    : no('no unique index would detect the row of a new holder');
}

/** See `ReleaseResult`. */
export interface WrittenRow {
  readonly changedRows: number;
  readonly undo?: object | undefined;
  readonly stored?: readonly Text[];
  readonly altered?: readonly string[];
}

/** Executes the release. */
export async function writeRowChange(context: SqlContext, change: RowChange): Promise<WrittenRow> {
  const { view, statement, deletes, assigned } = change;
  const { shape } = view.roles;
  if (deletes) {
    const { changedRows } = await context.connection.write(statement, context.signal);
    return { changedRows, undo: savedValues(change, [], undefined) };
  }
  const autoUpdated = await autoUpdatedFields(context, shape);
  const hasKey = rowCondition(context.dialect.syntax, view);
  const { changedRows, image } = await writeAndReadImage(context, statement, shape, hasKey);
  if (image === undefined) return { changedRows };
  const changed = shape.fields.filter(
    (field) => assigned.has(field) || cellOf(image.cells, field) !== cellOf(view.cells, field),
  );
  return {
    changedRows,
    undo: savedValues(change, autoUpdated, image.digest),
    stored: changed.map((field) => shownPair(view.roles, field, image.cells)),
    altered: alteredValues(change, image.cells),
  };
}

async function autoUpdatedFields(
  context: SqlContext,
  shape: TableShape,
): Promise<readonly TableField[]> {
  const columns = valueOf(await behaviorOf(context, shape))?.columns ?? [];
  return shape.fields.filter((field) =>
    columns.some(({ sql, isAutoUpdated }) => isAutoUpdated === true && sql === field.sql),
  );
}

/** The columns that an undo of this change would write. */
export async function undoneFields(
  context: SqlContext,
  change: RowChange,
): Promise<readonly TableField[]> {
  const autoUpdated = change.deletes
    ? []
    : await autoUpdatedFields(context, change.view.roles.shape);
  return [...new Set([...restoredFields(change), ...autoUpdated])];
}

/** `rowRestoration` reads this from the log. */
function savedValues(
  change: RowChange,
  autoUpdated: readonly TableField[],
  digest: string | undefined,
): object | undefined {
  if (!rowUndoAbility(change).can) return undefined;
  const { roles, keys, cells, expiresAtMs } = change.view;
  const pairs = (fields: readonly TableField[]): unknown =>
    [...new Set(fields)].map((field) => [field.name, cellOf(cells, field)]);
  const values = pairs([...restoredFields(change), ...autoUpdated]);
  return { format: 2, table: roles.shape.name, key: pairs(keys), values, digest, expiresAtMs };
}
