import type { OpenBackend } from '../../../../locks/backend.ts';
import type { SqlColumn, Dialect, Gap, Syntax } from '../../backend/dialect.ts';
import { plusInterval } from '../../backend/row-statements.ts';
import { SqlBackend } from '../../backend/sql-backend.ts';
import { orUnknown, type Rejected } from '../../client/connection.ts';
import { escapeIdentifier, escapeLiteral } from '../client/connection.ts';
import { driver } from '../client/driver.ts';
import { activityRemedy, msSince, readActivity } from './activity.ts';
import { advisoryLocks } from './advisory-locks.ts';
import { postgresRequests } from './requests.ts';
import { readBehavior } from './table-behavior.ts';
import { postgresTableSearch } from './table-search.ts';
import { readWaits } from './waits.ts';

const kinds = new Map<string, SqlColumn['kind']>([
  ['timestamptz', 'instant'],
  ['timestamp', 'local-time'],
  ['interval', 'interval'],
  ['bool', 'boolean'],
  ...['int2', 'int4', 'int8', 'numeric', 'float8'].map((type) => [type, 'number'] as const),
  ...['text', 'varchar', 'bpchar', 'citext'].map((type) => [type, 'text'] as const),
]);

const syntax: Syntax = {
  quote: escapeIdentifier,
  literal: escapeLiteral,
  kindOf: (type) => kinds.get(type) ?? 'other',
  text: ({ sql, kind }) =>
    kind === 'instant' ? `(${sql} AT TIME ZONE 'UTC')::text` : `${sql}::text`,
  value: ({ kind }, text) =>
    kind === 'instant'
      ? `(${escapeLiteral(text)}::timestamp AT TIME ZONE 'UTC')`
      : escapeLiteral(text),
  acceptsText: () => true,
  equals: (column, text) => `${syntax.text(column)} = ${escapeLiteral(text)} COLLATE "C"`,
  now({ kind }, offsetMs) {
    if (kind === 'instant') return 'now()';
    if (offsetMs === undefined) return 'LOCALTIMESTAMP';
    return `(now() AT TIME ZONE 'UTC'${plusInterval(offsetMs)})`;
  },
  // Unlike a subtraction of timestamps, this accepts `infinity`.
  msBetween: (from, to) =>
    `round((date_part('epoch', ${to}) - (SELECT date_part('epoch', ${from}))) * 1000)`,
  digest: (texts) =>
    `encode(sha256(convert_to(ARRAY[${texts.map((text) => `${text} COLLATE "C"`).join(', ')}]::text, 'UTF8')), 'hex')`,
  display: (expression) => expression,
  checksum: (text) => `hashtext(${text})`,
  epochMs: "(date_part('epoch', now()) * 1000)",
};

function idProblemOf({ kind }: Rejected): Gap {
  return kind === 'denied'
    ? { reason: 'pg_control_system() was refused', remedy: 'grant EXECUTE on pg_control_system()' }
    : {
        reason: 'the server has no pg_control_system()',
        remedy: 'confirm that this is the intended server',
      };
}

export const dialect: Dialect = {
  system: 'postgres',
  readRemedy:
    'grant USAGE on its schema and SELECT on it; with row-level security, the account also needs BYPASSRLS',
  activityRemedy,
  driver,
  syntax,
  sessions: advisoryLocks,
  search: postgresTableSearch,
  requests: postgresRequests,
  readActivity,
  readWaits,
  waitsCacheMs: 0,
  idleResolutionMs: 1,
  readBehavior,
  // One message is one transaction. Unlike RETURNING, the query sees what AFTER triggers wrote.
  writeAndRead: ({ connection, signal }, statement, query) =>
    connection.write(`${statement}; ${query}`, signal),
  identityOverride: 'OVERRIDING SYSTEM VALUE',
  duplicateKey: '23505',
  async describe(connection, signal) {
    const { row, rejection } = await connection.readRowWith(
      `split_part(current_setting('server_version'), ' ', 1), current_database(), current_schema(), pg_is_in_recovery(),
        ${syntax.epochMs}, pg_backend_pid(), ${msSince('pg_postmaster_start_time()')}`,
      '(SELECT system_identifier FROM pg_control_system())',
      signal,
    );
    const [
      version = '',
      name = '',
      schema = '',
      inRecovery,
      clockMs,
      sessionId = '',
      uptimeMs,
      systemId = '',
    ] = row.map((value) => value ?? '');
    return {
      version: `PostgreSQL ${version}`,
      name,
      schema,
      sessionId,
      clusterId: `${systemId}/${name}`,
      idProblem: rejection && idProblemOf(rejection),
      readOnly: inRecovery === 't',
      clockMs: Number(clockMs),
      uptimeMs: Number(uptimeMs),
    };
  },
  // Unlike information_schema, pg_catalog also shows the tables that this account may not read.
  readColumns: ({ connection, signal }, names, pattern) =>
    orUnknown(
      connection.read(
        `SELECT n.nspname, c.relname, a.attname, COALESCE(b.typname, t.typname), CASE WHEN NOT a.attnotnull THEN 'YES' END
      FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid JOIN pg_namespace n ON n.oid = c.relnamespace
      JOIN pg_type t ON t.oid = a.atttypid LEFT JOIN pg_type b ON b.oid = t.typbasetype
      WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND c.relpersistence <> 't' AND a.attnum > 0 AND NOT a.attisdropped
        AND n.nspname NOT IN ('pg_catalog', 'information_schema')
        AND (c.relname ~* '${pattern}' OR c.oid IN (SELECT attrelid FROM pg_attribute WHERE lower(attname) IN (${names}) OR attname ~* '${pattern}'))
      ORDER BY 1, 2, a.attnum`,
        signal,
      ),
    ),
};

export const openPostgresBackend: OpenBackend<SqlBackend> = (target, options) =>
  new SqlBackend(dialect, target, options);
