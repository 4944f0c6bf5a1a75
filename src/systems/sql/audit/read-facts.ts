import { known, mapKnown, partial, valueOf } from '../../../base/domain/known.ts';
import { isPooled, type SqlContext } from '../backend/context.ts';
import { rowSnapshot } from '../backend/row-snapshot.ts';
import { isClaimed } from '../backend/row-statements.ts';
import { readRows } from '../backend/rows.ts';
import type { LeaseTable } from '../backend/tables.ts';
import { orUnknown } from '../client/connection.ts';
import type { ReadSettings, SqlFacts, TableFacts } from './facts.ts';

const maxRows = 10_000;

export async function readFacts(
  context: SqlContext,
  readSettings: ReadSettings,
): Promise<SqlFacts> {
  const { connection, database, catalogue, dialect } = context;
  const tables: TableFacts[] = [];
  for (const table of catalogue.tables.filter(
    ({ description }) => description.isFailureFlag !== true,
  ))
    tables.push({ table, held: await readHeld(context, table) });
  const [gap] = catalogue.gaps;
  return {
    kind: dialect.system,
    server: connection.endpoint,
    at: new Date().toISOString(),
    tables: gap === undefined ? known(tables) : partial(tables, gap.reason, gap.remedy),
    pooled: isPooled(connection, database),
    ...(await readSettings(context)),
  };
}

async function readHeld(context: SqlContext, table: LeaseTable): Promise<TableFacts['held']> {
  const rows = await orUnknown(readRows(context, table, isClaimed(table), maxRows));
  const held = mapKnown(rows, (all) =>
    all.map((row) => rowSnapshot(table, row, context)).filter(({ state }) => state !== 'free'),
  );
  return valueOf(rows)?.length === maxRows
    ? partial(
        valueOf(held) ?? [],
        `only ${maxRows} rows were read`,
        'check the others with `fencepost ls`',
      )
    : held;
}
