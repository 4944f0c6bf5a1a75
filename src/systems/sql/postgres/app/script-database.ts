/** Gives a temporary PostgreSQL server the database that its scripts connect to. */
import { scriptDatabase } from '../../app/script-database.ts';
import { statementFailed } from '../../client/failures.ts';
import { escapeIdentifier, PostgresPool } from '../client/connection.ts';
import { withDatabase } from './databases.ts';
import { statementsOf } from './run-script.ts';

export async function urlForScripts(url: string, scripts: readonly string[]): Promise<string> {
  const name = scriptDatabase(url, scripts.map(statementsOf), /^template[01]$/);
  if (name === undefined) return url;
  const pool = new PostgresPool({ connectionString: url, ssl: false });
  try {
    const { rowCount } = await pool.query('SELECT FROM pg_database WHERE datname = $1', [name]);
    if (rowCount === 0) await pool.query(`CREATE DATABASE ${escapeIdentifier(name)}`);
  } catch (cause) {
    throw statementFailed(cause);
  } finally {
    await pool.end();
  }
  return withDatabase(new URL(url), name).href;
}
