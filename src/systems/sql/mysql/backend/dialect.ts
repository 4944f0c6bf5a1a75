import { partial, valueOf } from '../../../../domain/known.ts';
import type { OpenBackend } from '../../../../locks/backend.ts';
import type { Dialect } from '../../backend/dialect.ts';
import { SqlBackend } from '../../backend/sql-backend.ts';
import { orUnknown } from '../../client/connection.ts';
import { driver } from '../client/driver.ts';
import { activityRemedy, readActivity } from './activity.ts';
import { readPrivileges } from './grants.ts';
import { namedLocks } from './named-locks.ts';
import { syntax, systemSchemas } from './syntax.ts';
import { readWaits } from './waits.ts';

export const dialect: Dialect = {
  system: 'mysql',
  readRemedy: 'grant SELECT on it',
  activityRemedy,
  driver,
  syntax,
  sessions: namedLocks,
  readActivity,
  readWaits,
  // InnoDB refreshes its tables only after 100 ms without a read.
  waitsCacheMs: 110,
  async describe(connection, signal) {
    const row = await connection.readRow(
      `SELECT VERSION(), DATABASE(), CONCAT(@@read_only, @@innodb_read_only), ${syntax.epochMs}, CONNECTION_ID(), CONCAT(@@hostname, ':', @@port, '/', @@server_id)`,
      signal,
    );
    const [version = '', name = '', readOnly = '', clockMs, sessionId = '', server = ''] = row.map(
      (value) => value ?? '',
    );
    const [, uptimeS] =
      valueOf(await orUnknown(connection.readRow("SHOW GLOBAL STATUS LIKE 'Uptime'", signal))) ??
      [];
    return {
      uptimeMs: Number(uptimeS ?? Infinity) * 1000,
      version: `${version.includes('MariaDB') ? 'MariaDB' : 'MySQL'} ${version.replace(/-.*/, '')}`,
      name,
      schema: name,
      sessionId,
      clusterId: `${server}/${name}`,
      readOnly: !/^(?:0|OFF)+$/.test(readOnly),
      clockMs: Number(clockMs),
    };
  },
  async readColumns(reader, names, pattern) {
    const { connection, database, signal } = reader;
    const schemas = database.name === '' ? `NOT IN ${systemSchemas}` : '= DATABASE()';
    const columns = await orUnknown(
      connection.read(
        `SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, DATA_TYPE, IS_NULLABLE FROM information_schema.COLUMNS
        JOIN (SELECT DISTINCT TABLE_NAME FROM information_schema.COLUMNS WHERE TABLE_SCHEMA ${schemas} 
          AND (LOWER(COLUMN_NAME) IN (${names}) OR LOWER(CONCAT(TABLE_NAME, ' ', COLUMN_NAME)) REGEXP '${pattern}')) t USING (TABLE_NAME)
        WHERE TABLE_SCHEMA ${schemas} ORDER BY 1, 2, ORDINAL_POSITION`,
        signal,
      ),
    );
    if (
      columns.kind !== 'known' ||
      (await readPrivileges(reader))('database', 'SELECT', 'REFERENCES')
    )
      return columns;
    return partial(
      columns.value,
      'lease tables may be hidden from this account',
      'name the database in the URL, and grant SELECT on DATABASE.*',
    );
  },
};

export const openMysqlBackend: OpenBackend<SqlBackend> = (target, options) =>
  new SqlBackend(dialect, target, options);
