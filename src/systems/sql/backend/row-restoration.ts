/** Puts back the values that the release of a row has saved. */
import { LockChanged } from '../../../base/domain/errors.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { Preflight } from '../../../locks/model/release.ts';
import { parseText, stringToText } from '../../../base/domain/text.ts';
import { holderChanged } from '../../../locks/release-results.ts';
import {
  deniedUndo,
  leaseRanOut,
  parseUndo,
  restoredResult,
  takenSince,
  undoProblemOf,
  type Restoration,
  type UndoResult,
} from '../../../locks/restoration.ts';
import { lazySchema } from '../../../base/platform/lazy-schema.ts';
import { Rejected } from '../client/connection.ts';
import { readRowClock } from './claims/ages.ts';
import { cellOf, type Cells } from './claims/marks.ts';
import { rolesOf } from './claims/roles.ts';
import { hasDigest, readImages, shownPair, writeAndReadImage } from './claims/row-image.ts';
import { rowCondition } from './claims/row-view.ts';
import {
  fieldValue,
  shapeNamed,
  uniqueKeyOf,
  type TableField,
  type TableShape,
} from './claims/shapes.ts';
import type { SqlContext } from './context.ts';
import { behaviorOf, countQuery } from './effects/reads.ts';
import { indexedColumns } from './effects/release-effects.ts';
import { writeEffects } from './effects/write-effects.ts';
import type { RowChange } from './claims/row-change.ts';
import { preflightRow } from './release.ts';
import { rowUndoAbility, undoneFields } from './undo.ts';

const savedRow = lazySchema((z) => {
  const cells = z.array(z.tuple([z.string(), z.string().nullable()]));
  return z.object({
    format: z.literal(2).optional(),
    table: z.string(),
    key: cells,
    values: cells.min(1),
    /** Of the row as the release left it. Absent if the row was deleted. */
    digest: z.string().optional(),
    /** By the database's clock. */
    expiresAtMs: z.number().optional(),
  });
});

interface SavedRow {
  readonly shape: TableShape;
  readonly fields: readonly TableField[];
  readonly cells: Cells;
  readonly condition: string;
  readonly digest: string | undefined;
  readonly expiresAtMs: number;
}

const severalRows = holderChanged(
  'several rows have the key of the released row',
  'nothing was written',
);

export async function rowRestoration(context: SqlContext, saved: unknown): Promise<Restoration> {
  const row = await bindSavedRow(context, saved);
  const { shape, fields, cells, condition, digest } = row;
  const inserts = digest === undefined;
  const statement = await restoringStatement(context, row);
  const findObstacle = async (): Promise<Restoration['obstacle']> => {
    const [now, other] = await readImages(context, shape, condition);
    if (other !== undefined) return severalRows;
    if (now?.digest !== digest) return takenSince;
    return (await readRowClock(context)).epochMs >= row.expiresAtMs ? leaseRanOut : undefined;
  };
  const shown = fields.map((field) => shownPair(rolesOf(shape), field, cells)).join(', ');
  return {
    change: inserts
      ? `insert ${shown} into ${shape.name}, if no row has its key`
      : `write ${shown} to the row of ${shape.name}, if it is as the release left it`,
    obstacle:
      (await findObstacle()) ?? deniedUndo(await preflightUndo(context, statement, inserts)),
    effects: await writeEffects(context, {
      table: shape,
      event: inserts ? 'INSERT' : 'UPDATE',
      condition,
      columns: inserts ? [] : fields.map(({ sql }) => sql),
      indexed: indexedColumns(shape),
    }),
    async apply() {
      try {
        const { changedRows, image } = await writeAndReadImage(
          context,
          statement,
          shape,
          condition,
        );
        if (changedRows > 0) return compareRestored(row, image?.cells);
      } catch (error) {
        if (!(error instanceof Rejected) || error.serverCode !== context.dialect.duplicateKey)
          throw error;
      }
      return (await findObstacle()) ?? takenSince;
    },
  };
}

/** Before a release: why the database would reject its undo. */
export async function rowUndoProblem(
  context: SqlContext,
  change: RowChange | undefined,
): Promise<string | undefined> {
  if (change === undefined || !rowUndoAbility(change).can) return undefined;
  const { view, deletes } = change;
  const statement = await restoringStatement(context, {
    shape: view.roles.shape,
    fields: await undoneFields(context, change),
    cells: view.cells,
    condition: rowCondition(context.dialect.syntax, view),
    digest: deletes ? undefined : '',
    expiresAtMs: Number.MAX_SAFE_INTEGER,
  });
  return undoProblemOf(await preflightUndo(context, statement, deletes));
}

async function preflightUndo(
  context: SqlContext,
  statement: string,
  inserts: boolean,
): Promise<Preflight> {
  const check = await preflightRow(context, statement);
  const remedy = `an undo requires ${inserts ? 'INSERT' : 'UPDATE'} on the table`;
  return check.result === 'denied' ? { ...check, remedy } : check;
}

async function bindSavedRow(context: SqlContext, saved: unknown): Promise<SavedRow> {
  const {
    format,
    table,
    key,
    values,
    digest,
    expiresAtMs = Number.MAX_SAFE_INTEGER,
  } = parseUndo(savedRow(), saved);
  const current = await shapeNamed(context, table);
  const shape = current && format === undefined ? inFirstFormat(current) : current;
  const cells = new Map([...key, ...values]);
  const fieldsOf = (pairs: typeof key): readonly TableField[] =>
    shape?.fields.filter((field) => pairs.some(([name]) => name === field.name)) ?? [];
  const [keys, fields] = [fieldsOf(key), fieldsOf(values)];
  if (shape === undefined || keys.length + fields.length < key.length + values.length)
    throw new LockChanged(`table ${parseText(table)} was dropped or altered after the release`, {
      code: 'changed-hands',
      hint: 'nothing was changed',
    });
  const condition = rowCondition(context.dialect.syntax, { keys, cells });
  return { shape, fields, cells, condition, digest, expiresAtMs };
}

/** An entry without a format has the spatial values of MySQL as text, also in its digest. */
function inFirstFormat(shape: TableShape): TableShape {
  const fields = shape.fields.map((field): TableField =>
    field.kind === 'binary' && !/binary|blob/.test(field.type)
      ? { ...field, kind: 'other' }
      : field,
  );
  return { ...shape, fields };
}

async function restoringStatement(
  context: SqlContext,
  { shape, fields, cells, condition, digest, expiresAtMs }: SavedRow,
): Promise<string> {
  const { syntax, identityOverride } = context.dialect;
  const isInTime = `${syntax.epochMs} < ${expiresAtMs}`;
  const value = (field: TableField): string => fieldValue(syntax, field, cellOf(cells, field));
  if (digest === undefined)
    return `INSERT INTO ${shape.sql} (${fields.map(({ sql }) => sql).join(', ')}) ${identityOverride}
      SELECT ${fields.map(value).join(', ')} FROM (SELECT 1) one WHERE ${isInTime}`;
  const conditions = [condition, hasDigest(syntax, shape, digest), isInTime];
  // A primary key does not extend to the tables that inherit.
  const isInherited = valueOf(await behaviorOf(context, shape))?.type === 'inherited';
  if (uniqueKeyOf(shape) === undefined || isInherited)
    conditions.push(`(${countQuery(shape, condition, 2)}) = 1`);
  return `UPDATE ${shape.sql} SET ${fields.map((field) => `${field.sql} = ${value(field)}`).join(', ')}
    WHERE ${conditions.join(' AND ')}`;
}

function compareRestored({ fields, cells }: SavedRow, stored: Cells | undefined): UndoResult {
  if (stored === undefined)
    return {
      outcome: 'partly-restored',
      notRestored: ['the row was written, but no longer has its key'],
    };
  const isRestored = (field: TableField): boolean => {
    const [now, old] = [cellOf(stored, field), cellOf(cells, field)];
    return now === old || (field.type === 'float' && Number(now) === Math.fround(Number(old)));
  };
  const notRestored = fields
    .filter((field) => !isRestored(field))
    .map(({ name }) => `the database stored another value in ${stringToText(name)}`);
  return notRestored.length === 0 ? restoredResult : { outcome: 'partly-restored', notRestored };
}
