/** Gives a temporary MySQL or MariaDB server the database that its scripts select. */
import { parseTargetUrl } from '../../../../base/domain/parse-target.ts';
import { scriptDatabase } from '../../app/script-database.ts';
import { syntax } from '../backend/syntax.ts';
import { openSessions } from '../client/sessions.ts';
import { mysqlScheme } from '../target.ts';
import { reservedDatabase } from './catalog.ts';
import { statementsOf } from './run-script.ts';

export async function urlForScripts(url: string, scripts: readonly string[]): Promise<string> {
  const name = scriptDatabase(url, scripts.map(statementsOf), reservedDatabase);
  if (name === undefined) return url;
  const { withSession } = await openSessions(parseTargetUrl(url, [mysqlScheme]));
  await withSession((send) => send(`CREATE DATABASE IF NOT EXISTS ${syntax.quote(name)}`));
  return Object.assign(new URL(url), { pathname: `/${encodeURIComponent(name)}` }).href;
}
