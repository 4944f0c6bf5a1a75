/** Advisory locks, from pg_locks and pg_stat_activity. Their keys are per database. */
import { stringToText, type Text } from '../../../../base/domain/text.ts';
import {
  preparedTransaction,
  type SessionClaim,
  type Reader,
  type SessionLocks,
} from '../../backend/dialect.ts';
import { golangMigrateKey, railsKey } from '../../backend/known-keys.ts';
import type { Row } from '../../client/connection.ts';
import { escapeLiteral } from '../client/connection.ts';
import { sessionColumns, sessionStart, toSession, waitStart } from './activity.ts';
import { pgpoolEffects, pgpoolWarning } from './pgpool.ts';

/** The bytes of "Flyway", to which Flyway adds a 32-bit hash. */
const flywayBase = 0x46_6c_79_77_61_79;

/** One bigint, or two integers. The two forms are separate key spaces. */
export const advisoryLockKey = `CASE l.objsubid WHEN 1 THEN (l.classid::int8 << 32 | l.objid::int8)::text ELSE l.classid::int4 || ',' || l.objid::int4 END`;
const thisDatabase =
  'l.database = (SELECT oid FROM pg_database WHERE datname = current_database())';
const isAdvisory = `l.locktype = 'advisory' AND ${thisDatabase}`;

/** pg_locks is a copy of the server's fixed-size lock table. Paging would copy it once per page. */
function selectClaims(
  { connection, database, signal }: Reader,
  key: string,
  condition: string,
): Promise<readonly Row[]> {
  return connection.read(
    `SELECT ${key}, l.granted, l.locktype = 'advisory' AND l.mode = 'ShareLock', l.pid, ${sessionColumns}
      FROM pg_locks l LEFT JOIN pg_stat_activity a ON a.pid = l.pid WHERE ${condition} ORDER BY 1, ${waitStart(database)}, l.pid`,
    signal,
  );
}

function toClaim(row: Row, name: Text, condition: string): SessionClaim {
  const [, granted, shared, id = null, ...columns] = row;
  return {
    name,
    condition,
    granted: granted === 't',
    shared: shared === 't',
    session: id === null ? preparedTransaction : toSession(id, columns),
  };
}

export const advisoryLocks: SessionLocks = {
  title: 'advisory lock',
  knownKeys: ({ name, schema }) =>
    new Map([
      ['72707369', 'Prisma'],
      ['7241865325823964', 'node-pg-migrate'],
      [railsKey(name), 'Rails'],
      [golangMigrateKey(`${schema}\0schema_migrations\0${name}`), 'golang-migrate'],
      // Opened from a URL, golang-migrate takes the URL's path as the name of the database.
      [golangMigrateKey(`${schema}\0schema_migrations\0/${name}`), 'golang-migrate'],
    ]),
  isFlywayKey: (name) => Math.abs(Number(name) - flywayBase) <= 2 ** 31,
  normalize: (name) => stringToText(name.replaceAll(/[ ()]/g, '')),
  async read(reader, name) {
    const rows = await selectClaims(reader, advisoryLockKey, isAdvisory);
    const claims = rows.map((row) =>
      toClaim(
        row,
        stringToText(row[0] ?? ''),
        `${isAdvisory} AND ${advisoryLockKey} = ${escapeLiteral(row[0] ?? '')}`,
      ),
    );
    if (claims.length > 0 || name !== undefined) return { claims };
    const others = await reader.connection.read(
      `SELECT a.datname, bool_and(l.granted) FROM pg_locks l JOIN pg_stat_activity a USING (pid)
        WHERE (l.locktype = 'advisory' OR NOT l.granted) AND a.datname <> current_database() GROUP BY 1 LIMIT 10`,
      reader.signal,
    );
    return {
      claims,
      hints: others.map(([other, granted]) =>
        stringToText(
          `The database "${other ?? ''}" has ${granted === 't' ? 'advisory locks' : 'blocked sessions'}. Put its name at the end of the URL.`,
        ),
      ),
    };
  },
  async readUncommitted(reader, { name, sql, isHeld, isLock }) {
    // xmax names the transaction that changed or locked the row. The first waiter waits for that
    // transaction, and later ones wait for the tuple.
    const rows = await selectClaims(
      reader,
      'l.transactionid::text',
      `(l.transactionid IN (SELECT xmax FROM ${sql} WHERE ${isLock} AND (${isHeld}) IS NOT TRUE)
        OR (l.locktype = 'tuple' AND NOT l.granted AND ${thisDatabase} AND l.relation = ${escapeLiteral(sql)}::regclass))`,
    );
    return rows.map((row) =>
      toClaim(row, name, `l.transactionid::text = ${escapeLiteral(row[0] ?? '')}`),
    );
  },
  endWarning: pgpoolWarning,
  endEffects: ({ connection, signal }) => pgpoolEffects(connection, signal),
  async mayEnd({ connection, signal }, { id, incarnation }) {
    const [maySignal, needsSuperuser] = await connection.readRow(
      `SELECT pg_has_role(r.oid, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE'), r.rolsuper AND current_setting('is_superuser') = 'off'
        FROM pg_stat_activity a JOIN pg_roles r ON r.oid = a.usesysid WHERE a.pid = ${Number(id)}`,
      signal,
    );
    if (needsSuperuser === 't')
      return {
        result: 'denied',
        reason: `session ${id} belongs to a superuser`,
        remedy: 'release it as a superuser',
      };
    // Without the start time of the session, the condition of `end` would match nothing.
    const missing = [
      ...(incarnation === null ? ['pg_read_all_stats'] : []),
      ...(maySignal === 'f' ? ['pg_signal_backend'] : []),
    ];
    if (missing.length === 0) return { result: 'ok' };
    return {
      result: 'denied',
      reason: `this account is not allowed to end session ${id}`,
      remedy: `grant it ${missing.join(' and ')}`,
    };
  },
  async end({ connection, signal }, { id, incarnation }, condition) {
    // The call must stay out of WHERE: there the planner can apply it to every session.
    const { rows } = await connection.write(
      `SELECT pg_terminate_backend(a.pid) FROM pg_stat_activity a WHERE a.pid = ${Number(id)} AND ${sessionStart} = ${escapeLiteral(incarnation ?? '')}
        AND EXISTS (SELECT FROM pg_locks l WHERE l.pid = a.pid AND l.granted AND ${condition})`,
      signal,
    );
    return rows[0]?.[0] === 't';
  },
};
