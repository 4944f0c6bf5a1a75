/** Access to every database of a temporary PostgreSQL server. */
import type { DataRow } from '../../../../chaos/services/server-data.ts';
import type { PostgresConnection, PostgresWork } from '../client/connection.ts';

/** Undefined names the database of the URL. */
export type DatabaseName = string | undefined;
export type UseDatabase = <T>(database: DatabaseName, work: PostgresWork<T>) => Promise<T>;

/** Objects that initdb did not create. */
export const isOwn = (oid: string): string => `${oid} >= 16384`;

/** A snapshot copies the tables into this one. Programs do not list the tables of its schema. */
export const savedPages = 'information_schema.fencepost_pages';

/** Names the file of a row of pg_class as the write-ahead log does. */
export const fileOf = (relation: string): string => `CASE WHEN ${relation}.relisshared THEN 0
  ELSE (SELECT oid FROM pg_database WHERE datname = current_database()) END || '/' || pg_relation_filenode(${relation}.oid)`;

/** The name of a row of pg_class in a statement, whatever the search path. */
export const sourceOf = (relation: string): string =>
  `${relation}.relnamespace::regnamespace || '.' || quote_ident(${relation}.relname)`;

/** Overrides the settings of a database or role that would hinder fencepost's own statements. */
export const unrestricted =
  'SET ROLE NONE; SET default_transaction_read_only = off; SET statement_timeout = 0; SET lock_timeout = 0';

const otherDatabases = `SELECT datname AS name FROM pg_database
  WHERE datname <> current_database() AND datallowconn AND datname <> 'template1' ORDER BY 1`;

export function withDatabase(url: URL, database: string): URL {
  return Object.assign(new URL(url), { pathname: `/${encodeURI(database)}` });
}

export async function rowsOf(
  client: PostgresConnection,
  text: string,
): Promise<readonly DataRow[]> {
  return (await client.query<DataRow>(text)).rows;
}

/** Begins with the database of the URL. */
export async function inEachDatabase<T>(
  use: UseDatabase,
  work: (client: PostgresConnection, database: DatabaseName) => Promise<T>,
): Promise<readonly T[]> {
  const others = await use(undefined, (client) => rowsOf(client, otherDatabases));
  const results: T[] = [];
  for (const database of [undefined, ...others.map(({ name }) => name ?? '')])
    results.push(await use(database, (client) => work(client, database)));
  return results;
}
