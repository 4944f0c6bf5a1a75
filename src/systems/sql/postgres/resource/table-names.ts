/** Decides whether a table in an invariant's query is the run's or the user's. */
import { parse } from 'libpg-query';
import { runSchemaAlias } from '../../../../chaos/services/resource/database.ts';
import type { PostgresConnection } from '../client/connection.ts';

interface QualifiedTable {
  readonly relname: string;
  readonly schemaname?: string;
  /** The offset in bytes. */
  readonly location: number;
}

interface ParseNode {
  readonly RangeVar?: QualifiedTable;
  readonly withClause?: {
    readonly recursive?: boolean;
    readonly ctes: readonly { readonly CommonTableExpr: { readonly ctename: string } }[];
  };
}

/** The user's tables and views that have the name of a table in schema $1. */
const namesakesQuery = `SELECT theirs.relname AS name, quote_ident(nspname) AS schema
  FROM pg_class ours JOIN pg_class theirs USING (relname)
  JOIN pg_namespace ON pg_namespace.oid = theirs.relnamespace
  WHERE ours.relnamespace = $1::regnamespace AND theirs.relnamespace <> ours.relnamespace
    AND theirs.relkind IN ('r', 'p', 'v', 'm', 'f')
    AND nspname !~ '^(pg_|fencepost_)' ORDER BY 2`;

/**
 * Replaces the alias of the run's schema with its name.
 * @throws {Error} if a name without a schema matches a table of the run and one of the user
 */
export async function resolveTableNames(
  client: PostgresConnection,
  query: string,
  runSchema: string,
): Promise<string> {
  const { rows } = await client.query<{ name: string; schema: string }>(namesakesQuery, [
    runSchema,
  ]);
  const tables = tablesIn(await parse(query), []).sort((a, b) => b.location - a.location);
  let resolved = query;
  for (const { relname, schemaname, location } of tables) {
    const schemas = rows.filter(({ name }) => name === relname).map(({ schema }) => schema);
    if (schemaname === undefined && schemas.length > 0) {
      const yours = schemas.map((schema) => `${schema}.${relname}`).join(' or ');
      throw new Error(
        `the table name "${relname}" is ambiguous: write ${yours} for your table, or ${runSchemaAlias}.${relname} for the one that the scenario's workers write to`,
      );
    }
    if (schemaname !== runSchemaAlias || (await exists(client, relname))) continue;
    const head = Buffer.from(query).subarray(0, location).toString();
    resolved = head + resolved.slice(head.length).replace(/^[^.]+/, runSchema);
  }
  return resolved;
}

/** A real schema takes precedence over the alias. */
async function exists(client: PostgresConnection, table: string): Promise<boolean> {
  const { rowCount } = await client.query(
    "SELECT WHERE to_regclass(format('%I.%I', $1::text, $2::text)) IS NOT NULL",
    [runSchemaAlias, table],
  );
  return rowCount === 1;
}

/** @param hidden the names that an enclosing WITH defines */
function tablesIn(node: unknown, hidden: readonly string[]): QualifiedTable[] {
  if (typeof node !== 'object' || node === null) return [];
  const { RangeVar: table, withClause, ...children }: ParseNode = node;
  if (table !== undefined)
    return table.schemaname === undefined && hidden.includes(table.relname) ? [] : [table];
  const { ctes = [], recursive = false } = withClause ?? {};
  const names = ctes.map(({ CommonTableExpr }) => CommonTableExpr.ctename);
  return [
    ...ctes.flatMap((cte, at) =>
      tablesIn(cte, [...hidden, ...(recursive ? names : names.slice(0, at))]),
    ),
    ...Object.values(children).flatMap((child) => tablesIn(child, [...hidden, ...names])),
  ];
}
