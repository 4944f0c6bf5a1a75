/** The URL of the user's business database. Display it with `redactUrl`. */
import { UsageError } from '../../domain/errors.ts';
import { redactUrl } from '../../domain/redact.ts';

/**
 * Requires a PostgreSQL URL. The error message never contains the password.
 * @throws {UsageError} `bad-resource`
 */
export function checkResourceUrl(url: string): void {
  const parsed = URL.canParse(url) ? new URL(url) : undefined;
  if (parsed?.protocol === 'postgres:' || parsed?.protocol === 'postgresql:') return;
  throw new UsageError(`"${redactUrl(url)}" is not the URL of a PostgreSQL database`, {
    code: 'bad-resource',
    hint: 'write postgres://USER@host:5432/database; in a user name or password write / ? # @ % as %2F %3F %23 %40 %25',
  });
}

const secretParameters = ['password', 'sslpassword'];

/**
 * Removes the password but keeps the username. Connecting with the result requires PGPASSWORD or
 * ~/.pgpass.
 */
export function withoutPassword(url: string): string {
  const parsed = new URL(url);
  parsed.password = '';
  for (const name of secretParameters) parsed.searchParams.delete(name);
  return parsed.href;
}
