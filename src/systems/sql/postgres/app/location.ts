/** Makes sessions use the schema that a URL selects, and asks the server whether they do. */
import { UsageError } from '../../../../base/domain/errors.ts';
import {
  isSameSearchPath,
  searchPathOf,
  withoutDriverSchema,
  withSearchPath,
} from '../../../../base/domain/postgres-location.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import type { DataRow } from '../../../../chaos/services/server-data.ts';
import type { PostgresConnection } from '../client/connection.ts';
import { rowsOf } from './databases.ts';

/** `schemas` has only those of the search path that exist, and that the account may use. */
const locationQuery = `SELECT current_database() AS database, current_schema() AS schema,
  current_setting('search_path') AS setting,
  array_to_string(ARRAY(SELECT quote_ident(name) FROM unnest(current_schemas(false)) AS name), ', ') AS schemas`;

/**
 * A URL whose sessions have the search path that `given` asks for. A pooler may reject or drop
 * libpq's `options`, so they are added only if needed, and their effect is checked.
 * @param query runs one statement in a new session
 * @throws {UsageError} `bad-resource`
 */
export async function urlInSchema(
  given: URL,
  query: (url: URL, statement: string) => Promise<readonly DataRow[]>,
): Promise<URL> {
  const requested = searchPathOf(given);
  if (requested === undefined) return given;
  const refusal = (reason: string, cause?: unknown): UsageError =>
    new UsageError(
      `cannot select the schema ${stringToText(requested)} of a PostgreSQL URL: ${reason}; nothing was changed`,
      {
        code: 'bad-resource',
        hint: 'Connect without the pooler, or run: ALTER ROLE name SET search_path = schema',
        cause,
      },
    );
  const obeys = ([row]: readonly DataRow[]): boolean =>
    [row?.['setting'], row?.['schemas']].some((path) => isSameSearchPath(path ?? '', requested));
  const plain = withoutDriverSchema(given);
  if (obeys(await query(plain, locationQuery))) return plain;
  const explicit = withSearchPath(given);
  const rows = await query(explicit, locationQuery).catch((cause: unknown) => {
    throw refusal('the server rejects a session with that search_path', cause);
  });
  if (obeys(rows)) return explicit;
  throw refusal(`the server keeps the search_path ${stringToText(rows[0]?.['setting'] ?? '')}`);
}

export async function describeLocation(client: PostgresConnection): Promise<string> {
  const [{ database, schema, schemas, setting } = {}] = await rowsOf(client, locationQuery);
  const place = `database ${JSON.stringify(database)}`;
  if (typeof schema !== 'string')
    return `${place}, where no schema of the search path ${setting ?? ''} exists yet`;
  const others = schemas?.includes(', ') === true ? ` (search path: ${schemas})` : '';
  return `${place}, schema ${JSON.stringify(schema)}${others}`;
}
