import { known, unknown, valueOf } from '../../../../base/domain/known.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import type { ReadSettings, ServerSettings } from '../../audit/facts.ts';
import type { Reader } from '../../backend/dialect.ts';
import { orUnknown } from '../../client/connection.ts';
import { readPrivileges } from '../backend/grants.ts';

export const readSettings: ReadSettings = async (context) => {
  const has = await readPrivileges(context);
  const [account, waitS] = await context.connection.readRow(
    'SELECT CURRENT_USER(), @@GLOBAL.wait_timeout',
    context.signal,
  );
  return {
    account: known(stringToText(account ?? '')),
    mayWrite: known(
      has('anywhere', 'INSERT', 'UPDATE', 'DELETE', 'DROP', 'SUPER', 'CONNECTION ADMIN'),
    ),
    timeoutsMs: known({ wait_timeout: Number(waitS) * 1000 }),
    replication: await readReplication(context, has('global', 'PROCESS')),
  };
};

async function readReplication(
  { connection, database, signal }: Reader,
  seesSessions: boolean,
): Promise<ServerSettings['replication']> {
  if (database.readOnly) return unknown('this server is read-only', 'audit the primary');
  const status = await connection.read(
    "SHOW GLOBAL STATUS WHERE Variable_name IN ('Rpl_semi_sync_master_status', 'Rpl_semi_sync_source_status', 'wsrep_connected')",
    signal,
  );
  if (status.some(([, value]) => value === 'ON')) return known('synchronous');
  if (!seesSessions) return unknown('this account cannot see replica connections', 'grant PROCESS');
  const [replicas] = await connection.readRow(
    "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'",
    signal,
  );
  if (replicas === '0') return known('none');
  // A replica registers with its source. Change data capture and binlog backups only read the log.
  const statement = /^MariaDB|^MySQL (?:5|8\.0)\./.test(database.version)
    ? 'SHOW SLAVE HOSTS'
    : 'SHOW REPLICAS';
  const registered = valueOf(await orUnknown(connection.read(statement, signal)));
  return known(registered?.length === 0 ? 'none' : 'asynchronous');
}
