/** The privileges of this account and its active roles. */
import { globMatcher } from '../../../../base/domain/glob.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import type { Reader } from '../../backend/dialect.ts';

/** `database`: on every table of the current database. `anywhere`: on at least one object. */
export type HasPrivilege = (
  scope: 'global' | 'database' | 'table' | 'anywhere',
  ...anyOf: readonly string[]
) => boolean;

/**
 * The output of SHOW GRANTS contains password hashes, and must not leave this function.
 * @param tableSql the table of the scope `table`, quoted and with its schema
 */
export async function readPrivileges(
  { connection, database, signal }: Reader,
  tableSql?: string,
): Promise<HasPrivilege> {
  const grants = (await connection.read('SHOW GRANTS', signal)).map(([line]) => {
    const [, list = '', object = ''] = /^GRANT (.+?) ON (.+?) TO /s.exec(line ?? '') ?? [];
    const schema = /^[`"](.*)[`"]\.\*$/s.exec(object)?.[1];
    const glob = schema?.replaceAll(/\\.|[%_]/g, (part) => ({ '%': '*', _: '?' })[part] ?? part);
    const global = object === '*.*';
    const coversDatabase =
      global || (glob !== undefined && globMatcher([glob], 'exact')(stringToText(database.name)));
    return {
      names: list
        .replaceAll(/ \(.*?\)/g, '')
        .replaceAll('_', ' ')
        .split(/, ?/),
      global,
      database: coversDatabase,
      table: coversDatabase || object === tableSql,
      anywhere: true,
    };
  });
  return (scope, ...anyOf) =>
    grants.some(
      (grant) =>
        grant[scope] &&
        grant.names.some((name) => name === 'ALL PRIVILEGES' || anyOf.includes(name)),
    );
}
