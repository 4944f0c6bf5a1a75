/** Returns a temporary MySQL or MariaDB server to its initial state. */
import type { Target } from '../../../../domain/target.ts';
import type { SendSql } from '../../app/read-tables.ts';
import { syntax } from '../backend/syntax.ts';
import { isOwn } from './catalog.ts';

const databases = `SELECT SCHEMA_NAME AS name FROM information_schema.SCHEMATA WHERE ${isOwn('SCHEMA_NAME')}`;

export async function eraseMysql(send: SendSql, target: Target): Promise<void> {
  for (const { name } of await send(databases))
    await send(`DROP DATABASE ${syntax.quote(name ?? '')}`);
  await send(`CREATE DATABASE ${syntax.quote(target.path)}`);
}
