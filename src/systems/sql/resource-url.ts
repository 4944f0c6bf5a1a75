/** The databases that `--resource` can name. */
import { UsageError } from '../../base/domain/errors.ts';
import { checkLocation } from '../../base/domain/postgres-location.ts';
import { redactUrl } from '../../base/domain/redact.ts';
import type { WorkDatabaseKind } from '../../chaos/model/sql-work.ts';

export function databaseOfUrl(url: string): WorkDatabaseKind | undefined {
  const scheme = URL.canParse(url) ? new URL(url).protocol : '';
  if (/^postgres(?:ql)?:$/.test(scheme)) return 'postgres';
  return /^(?:mysql|mariadb):$/.test(scheme) ? 'mysql' : undefined;
}

/**
 * Requires a PostgreSQL URL, unless MySQL is allowed too. The error message never contains the password.
 * @throws {UsageError} `bad-resource`
 */
export function checkResourceUrl(url: string, allowsMysql = false): void {
  const database = databaseOfUrl(url);
  if (database === 'postgres') checkLocation(new URL(url));
  if (database === 'postgres' || (database === 'mysql' && allowsMysql)) return;
  const products = allowsMysql ? 'PostgreSQL or MySQL' : 'PostgreSQL';
  throw new UsageError(`"${redactUrl(url)}" is not the URL of a ${products} database`, {
    code: 'bad-resource',
    hint: 'write postgres://USER@host:5432/database; in a user name or password write / ? # @ % as %2F %3F %23 %40 %25',
  });
}
