import { z } from 'zod';
import type { ConventionCatalog } from '../../../locks/conventions/catalog.ts';
import { commonFields } from '../../../locks/conventions/custom/entry.ts';
import { singleOrList } from '../../../base/platform/files/json-schema.ts';
import { durationShape } from '../../../base/platform/files/shapes.ts';
import { builtInConventions } from './built-in.ts';
import { deletesRow, tableConvention } from './lease-table.ts';
import { isZoneSetting } from './time-zones.ts';

const identifier = z.string().min(1).max(200);
const identifiers = z
  .preprocess(
    (value) => (typeof value === 'string' ? [value] : value),
    z.array(identifier).min(1).max(3),
  )
  .register(singleOrList);
const statusValue = z.union([identifier, z.int().transform(String)]);
const column = identifier.optional();
const filterValue = z.union([z.string().max(200), z.int().transform(String)]);
const filter = z.union(
  [
    filterValue.transform((value) => [value]),
    z.array(filterValue).min(1).max(100),
    z.strictObject({ prefix: identifier }),
    z.boolean(),
    z.null(),
  ],
  'a filter must be a string, an integer, a list of them, true, false, null or { prefix: TEXT }',
);

const entryShape = z
  .strictObject(commonFields)
  .omit({ key: true, owner: true, confidence: true })
  .extend({
    table: identifiers,
    columns: z.strictObject({
      name: identifiers,
      owner: column,
      held: column,
      expiry: column,
      acquired: column,
      heartbeat: column,
      lease: column,
      fence: column,
      version: column,
    }),
    where: z
      .record(
        identifier,
        filter,
        '"where" must map columns to values, such as { name: deploy }; SQL is not accepted',
      )
      .optional(),
    'row-is-lock': z.boolean().optional(),
    queue: z.boolean().optional(),
    lease: durationShape.optional(),
    'lease-unit': z.enum(['s', 'ms']).optional(),
    owners: z.strictObject({ table: identifier, owner: identifier }).optional(),
    'time-zone': z
      .string()
      .toLowerCase()
      .refine(
        isZoneSetting,
        'time-zone must be utc, database, unknown, or a name such as America/New_York',
      )
      .optional(),
    values: z
      .strictObject({ held: statusValue, free: statusValue })
      .refine(({ held, free }) => held !== free, 'values.held and values.free must differ')
      .optional(),
    clock: z.enum(['client', 'database']).optional(),
    release: z.enum(['clear', 'expire', 'delete']).optional(),
    'unique-owner': z.boolean().optional(),
    migration: z.boolean().optional(),
  })
  .refine(({ values, columns }) => values === undefined || columns.held !== undefined, {
    path: ['values'],
    error: '"values" requires columns.held',
  })
  .refine(
    ({ lease, columns }) =>
      (lease ?? columns.lease) === undefined ||
      (columns.expiry === undefined && (columns.heartbeat ?? columns.acquired) !== undefined),
    {
      path: ['columns'],
      error: 'a lease requires columns.acquired or columns.heartbeat, instead of columns.expiry',
    },
  )
  .refine(({ owners, columns }) => !owners || (columns.owner && columns.heartbeat), {
    path: ['owners'],
    error: '"owners" requires columns.owner and columns.heartbeat',
  })
  .refine(
    (entry) =>
      entry['row-is-lock'] !== true ||
      (entry.columns.held === undefined && (entry.release ?? 'delete') === 'delete'),
    {
      path: ['row-is-lock'],
      error: '"row-is-lock" releases by deleting the row: remove columns.held and "release"',
    },
  )
  .refine((entry) => !deletesRow(entry) || (entry.queue !== true && entry.owners === undefined), {
    error:
      'a release must not delete a job: with "queue" or "owners", remove "release: delete" and "row-is-lock"',
  });

export function sqlCatalog(system: string): ConventionCatalog {
  return {
    builtIn: builtInConventions(system),
    entryShape,
    parseCustom(value, entry) {
      const description = entry.check(entryShape, value);
      if (description === undefined) return undefined;
      const { columns, release } = description;
      // The single row of a migration table needs no column of its own as a name.
      const names = Object.values(
        description.migration === true ? { ...columns, name: [] } : columns,
      ).flat();
      if (new Set(names).size < names.length) {
        entry.report(
          ['columns'],
          'the same column is used twice in "columns"',
          'use a different column for each role',
        );
      }
      const markers = [
        columns.owner,
        columns.held,
        columns.expiry,
        columns.acquired,
        description['row-is-lock'],
      ];
      if (!markers.some(Boolean)) {
        entry.report(
          ['columns'],
          'no column shows whether a row is held',
          'set columns.owner, columns.held, columns.expiry or columns.acquired, or row-is-lock: true',
        );
      }
      if (release === 'expire' && (columns.expiry === undefined || columns.held !== undefined)) {
        entry.report(
          ['release'],
          '"release: expire" requires columns.expiry, and cannot be used with columns.held',
          'use release: clear',
        );
      }
      if (deletesRow(description) && columns.fence !== undefined) {
        entry.report(
          ['release'],
          '"release: delete" would reset the row\'s fencing token',
          'use release: clear',
        );
      }
      // Only a known library is known to recover the rows of a stopped owner by itself.
      return tableConvention(
        system,
        description.owners ? { ...description, release: release ?? 'clear' } : description,
      );
    },
  };
}
