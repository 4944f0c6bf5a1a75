/** The whole row behind a lock. It stays in this process, because it may contain secrets. */
import type { LockDetail, LockIdentity, LockSnapshot } from '../../../../locks/model/lock.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import type { SqlContext } from '../context.ts';
import type { Syntax } from '../dialect.ts';
import { hasGrant, type LeaseRow } from '../row-statements.ts';
import type { LeaseTable } from '../tables.ts';
import { cellOf, type Cells } from './marks.ts';
import { rolesOf, type ClaimRoles } from './roles.ts';
import { keyCondition, readImages, shownCell, type RowImage } from './row-image.ts';
import { readPeers } from './samples.ts';
import { shapeNamed, uniqueKeyOf, type TableField, type TableShape } from './shapes.ts';

export interface RowView extends RowImage {
  readonly roles: ClaimRoles;
  readonly keys: readonly TableField[];
  readonly peers: readonly Cells[];
  /** A convention says what a free row is. */
  readonly isDescribed?: true;
  /** The end of a lease that was still running, by the database's clock. */
  readonly expiresAtMs?: number | undefined;
}

const views = new WeakMap<LockIdentity, RowView>();

export function withRowView(lock: LockDetail, view: RowView, clockMs: number): LockDetail {
  const { identity, lease } = lock;
  const expiresAtMs =
    lease.kind === 'ttl' && lease.ttlMs > 0 ? Math.floor(clockMs + lease.ttlMs) : undefined;
  if (identity !== undefined) views.set(identity, { ...view, expiresAtMs });
  const { roles, cells } = view;
  return {
    ...lock,
    row: Object.fromEntries(
      roles.shape.fields.map((field) => [stringToText(field.name), shownCell(roles, field, cells)]),
    ),
  };
}

export function rowViewOf({ identity }: LockSnapshot): RowView | undefined {
  return identity && views.get(identity);
}

export function rowCondition(
  syntax: Syntax,
  { keys, cells }: Pick<RowView, 'keys' | 'cells'>,
): string {
  return keyCondition(
    syntax,
    keys,
    keys.map((field) => cellOf(cells, field)),
  );
}

const shapes = new WeakMap<LeaseTable, TableShape | undefined>();

/** For a table that has a convention. Undefined if the row has changed hands, or is not fully readable. */
export async function readRowView(
  context: SqlContext,
  table: LeaseTable,
  row: LeaseRow,
): Promise<RowView | undefined> {
  if (!shapes.has(table)) shapes.set(table, await shapeNamed(context, table.name));
  const shape = shapes.get(table);
  if (shape === undefined) return undefined;
  const [image, other] = await readImages(context, shape, hasGrant(table, row));
  if (image === undefined || other !== undefined) return undefined;
  // The convention says that the rows are locks, whatever the table is called.
  const roles = { ...rolesOf(shape), isBusiness: false, isWork: true, rowIsLock: false };
  const keys =
    uniqueKeyOf(shape) ??
    shape.fields.filter(({ sql }) => table.keys.some((key) => key.sql === sql));
  const peers =
    roles.states.length > 0 && table.recovery.length === 0 ? await readPeers(context, roles) : [];
  return { roles, keys, peers, isDescribed: true, ...image };
}
