/** Returns a temporary PostgreSQL server to its initial state. */
import type { PostgresConnection } from '../client/connection.ts';
import { isOwn, rowsOf, savedPages, unrestricted, type UseDatabase } from './databases.ts';

const identified = (catalog: string): string =>
  `SELECT format('DROP %s IF EXISTS %s CASCADE', replace(type, '-', ' '), identity)
  FROM pg_${catalog}, pg_identify_object(tableoid, oid, 0) WHERE ${isOwn('oid')}`;
const ownRoles = `FROM pg_roles WHERE ${isOwn('oid')}`;
const ownDatabases = `FROM pg_database WHERE ${isOwn('oid')} AND datname <> current_database()`;

/** Each query returns statements. It runs after the statements of the one before. */
const steps: readonly string[] = [
  // An event trigger can refuse any later statement.
  identified('event_trigger'),
  `SELECT format('ROLLBACK PREPARED %L', gid) FROM pg_prepared_xacts WHERE database = current_database()`,
  `SELECT format('ALTER SUBSCRIPTION %1$I DISABLE; ALTER SUBSCRIPTION %1$I SET (slot_name = NONE); DROP SUBSCRIPTION %1$I', subname)
    FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database()`,
  `SELECT format('SELECT pg_drop_replication_slot(%L)', slot_name) FROM pg_replication_slots WHERE NOT active`,
  `SELECT format('SELECT pg_terminate_backend(%s)', pid) FROM pg_stat_activity
    WHERE pid <> pg_backend_pid() AND (${isOwn('usesysid')} OR datid IN (SELECT oid ${ownDatabases}))`,
  `SELECT format('ALTER DATABASE %I IS_TEMPLATE false', datname) ${ownDatabases} AND datistemplate`,
  `SELECT format('DROP DATABASE %I WITH (FORCE)', datname) ${ownDatabases}`,
  `SELECT 'DROP TABLE IF EXISTS ${savedPages}'`,
  identified('extension'),
  `SELECT format('DROP SCHEMA %I CASCADE', nspname) FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$)'`,
  ['publication', 'foreign_data_wrapper', 'language', 'am'].map(identified).join(' UNION ALL '),
  identified('cast'),
  // A superuser can create these in pg_catalog.
  ['collation', 'ts_config', 'ts_dict', 'proc']
    .map((catalog) => `${identified(catalog)} AND schema = 'pg_catalog'`)
    .join(' UNION ALL '),
  `SELECT 'SELECT lo_unlink(oid) FROM pg_largeobject_metadata' FROM pg_largeobject_metadata LIMIT 1`,
  `SELECT format('DROP TABLESPACE %I', spcname) FROM pg_tablespace WHERE ${isOwn('oid')}`,
  `SELECT format('REASSIGN OWNED BY %1$I TO CURRENT_USER; DROP OWNED BY %1$I CASCADE', rolname) ${ownRoles}`,
  `SELECT 'DROP ROLE ' || string_agg(quote_ident(rolname), ', ') ${ownRoles} HAVING count(*) > 0`,
  `SELECT unnest(ARRAY['ALTER SYSTEM RESET ALL', 'SELECT pg_reload_conf()'])
    WHERE EXISTS (SELECT FROM pg_file_settings WHERE sourcefile LIKE '%.auto.conf')`,
];

/** Before version 15, everybody may also create objects in the schema. */
const defaults = `DELETE FROM pg_default_acl; DELETE FROM pg_db_role_setting;
  UPDATE pg_database SET datacl = NULL, datconnlimit = -1
    WHERE datname = current_database() AND (datacl IS NOT NULL OR datconnlimit <> -1);
  CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC;
  DO $$ BEGIN IF current_setting('server_version_num')::int < 150000 THEN
    GRANT CREATE ON SCHEMA public TO PUBLIC; END IF; END $$`;

export function erasePostgres(use: UseDatabase): Promise<void> {
  return use(undefined, async (client) => {
    await client.query(unrestricted);
    for (const step of steps) await runEach(client, step);
    await client.query(defaults);
    // The session still has the settings that its database and role had.
    await client.end();
  });
}

async function runEach(client: PostgresConnection, step: string): Promise<void> {
  for (const row of await rowsOf(client, step)) await client.query(Object.values(row).join(''));
}
