import { valueOf } from '../../../../base/domain/known.ts';
import type { OpenBackend } from '../../../../locks/backend.ts';
import type { Dialect } from '../../backend/dialect.ts';
import { SqlBackend } from '../../backend/sql-backend.ts';
import { orUnknown } from '../../client/connection.ts';
import { driver } from '../client/driver.ts';
import { activityRemedy, readActivity } from './activity.ts';
import { readColumns } from './columns.ts';
import { namedLocks } from './named-locks.ts';
import { mysqlRequests } from './requests.ts';
import { syntax } from './syntax.ts';
import { readBehavior } from './table-behavior.ts';
import { mysqlTableSearch } from './table-search.ts';
import { readWaits } from './waits.ts';

export const dialect: Dialect = {
  system: 'mysql',
  readRemedy: 'grant SELECT on it',
  activityRemedy,
  driver,
  syntax,
  sessions: namedLocks,
  search: mysqlTableSearch,
  requests: mysqlRequests,
  readActivity,
  readWaits,
  // InnoDB refreshes its tables only after 100 ms without a read.
  waitsCacheMs: 110,
  idleResolutionMs: 1000,
  readBehavior,
  writeAndRead: ({ connection, signal }, statement, query) =>
    connection.writeAndRead(statement, query, signal),
  identityOverride: '',
  duplicateKey: '1062',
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
  readColumns,
};

export const openMysqlBackend: OpenBackend<SqlBackend> = (target, options) =>
  new SqlBackend(dialect, target, options);
