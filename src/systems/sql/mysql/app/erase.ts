/** Returns a temporary MySQL or MariaDB server to its initial state. */
import type { SendSql } from '../../app/read-tables.ts';
import { syntax } from '../backend/syntax.ts';
import { labDatabase } from '../target.ts';
import { copyPrefix, isOwn, quoted, source } from './catalog.ts';

/** The accounts that the server's installation creates. */
const isBuiltIn = `(User IN ('', 'PUBLIC', 'mysql') OR User REGEXP '^(mysql|mariadb)[.]'
  OR (User = 'root' AND LOCATE('%', Host) = 0) OR CONCAT(User, '@', Host) = CURRENT_USER())`;

/** Each query returns statements. It runs after the statements of the one before. */
const steps: readonly string[] = [
  `SELECT CONCAT('DROP DATABASE ', ${quoted('SCHEMA_NAME')}) FROM information_schema.SCHEMATA WHERE ${isOwn('SCHEMA_NAME')}`,
  `SELECT CONCAT('DROP TABLE ', ${source}) FROM information_schema.TABLES
    WHERE TABLE_SCHEMA = 'mysql' AND TABLE_NAME LIKE '${copyPrefix}%'`,
  // A role of MariaDB has no host. One of MySQL is a user.
  `SELECT IF(Host = '', CONCAT('DROP ROLE ', ${quoted('User')}), CONCAT('DROP USER ', ${quoted('User')}, '@', ${quoted('Host')}))
    FROM mysql.user WHERE NOT ${isBuiltIn}`,
  `SELECT CONCAT('DROP SERVER ', ${quoted('Server_name')}) FROM mysql.servers`,
  `SELECT CONCAT('DROP FUNCTION ', ${quoted('name')}) FROM mysql.func`,
  `SELECT CONCAT('UNINSTALL PLUGIN ', ${quoted('name')}) FROM mysql.plugin`,
];

/** @param database is created again */
export async function eraseMysql(send: SendSql, database: string): Promise<void> {
  // A foreign key may refer to another database.
  await send("SET foreign_key_checks = 0, sql_mode = ''");
  for (const step of steps)
    for (const row of await send(step)) await send(Object.values(row).join(''));
  for (const name of new Set([labDatabase, database]))
    await send(`CREATE DATABASE ${syntax.quote(name)}`);
}
