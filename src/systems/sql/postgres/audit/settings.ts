import { known, mapKnown, partial, unknown, type Known } from '../../../../base/domain/known.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import type { ReadSettings } from '../../audit/facts.ts';
import { orUnknown, type Row } from '../../client/connection.ts';

const setting = (name: string): string =>
  `(SELECT setting FROM pg_settings WHERE name = '${name}')`;

/** A logical consumer is connected to a database. Neither it nor a backup can be promoted. */
const senders = `(SELECT r.sync_state, a.datid IS NULL AND r.application_name !~ '^(pg_basebackup|pg_receivewal|barman)' AS is_standby
  FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid)) s`;

export const readSettings: ReadSettings = async ({ connection, database, signal }) => {
  // A hardened server can withhold each of the views.
  const read = (statement: string): Promise<Known<Row>> =>
    orUnknown(connection.readRow(statement, signal));
  const [account, mayWrite] = await connection.readRow(
    `SELECT current_user,
      pg_has_role('pg_signal_backend', 'USAGE') OR EXISTS (SELECT FROM pg_class WHERE relkind IN ('r', 'p')
        AND (has_table_privilege(oid, 'DELETE, TRUNCATE') OR has_any_column_privilege(oid, 'INSERT, UPDATE')))`,
    signal,
  );
  const timeouts = await read(
    `SELECT ${setting('idle_in_transaction_session_timeout')}, ${setting('tcp_keepalives_idle')}`,
  );
  const replication = await read(
    `SELECT CASE WHEN ${setting('synchronous_standby_names')} <> '' AND ${setting('synchronous_commit')} NOT IN ('off', 'local')
          AND NOT EXISTS (SELECT FROM ${senders} WHERE NOT is_standby AND sync_state IN ('sync', 'quorum')) THEN 'synchronous'
        WHEN EXISTS (SELECT FROM ${senders} WHERE is_standby) THEN 'asynchronous' END`,
  );
  const oldest = await read(
    `SELECT max(date_part('epoch', clock_timestamp() - a.xact_start)) * 1000, bool_or(a.xact_start IS NULL)
      FROM pg_locks l JOIN pg_stat_activity a ON a.pid = l.pid WHERE NOT l.granted AND a.backend_xmin IS NOT NULL`,
  );
  return {
    account: known(stringToText(account ?? '')),
    mayWrite: known(mayWrite === 't'),
    timeoutsMs: mapKnown(timeouts, ([idleMs, keepaliveS]) => ({
      idle_in_transaction_session_timeout: Number(idleMs),
      tcp_keepalives_idle: Number(keepaliveS) * 1000,
    })),
    replication: database.readOnly
      ? unknown('this server is a standby', 'audit the primary')
      : mapKnown(replication, ([mode]) =>
          mode === 'synchronous' || mode === 'asynchronous' ? mode : 'none',
        ),
    oldestWaiterMs: oldest.kind === 'unknown' ? oldest : oldestWaiterMs(oldest.value),
  };
};

function oldestWaiterMs([ageMs, isHidden]: Row): Known<number> {
  return isHidden === 't'
    ? partial(Number(ageMs), "other users' sessions are hidden", 'grant pg_read_all_stats')
    : known(Number(ageMs));
}
