/** The URL of the user's business database. Display it with `redactUrl`. */
import { withoutOptions } from '../../base/domain/postgres-location.ts';

const secretParameters = ['password', 'sslpassword'];

/**
 * Removes the password but keeps the username. Connecting with the result requires PGPASSWORD or
 * ~/.pgpass.
 */
export function withoutPassword(url: string): string {
  const parsed = withoutOptions(new URL(url), (name) => secretParameters.includes(name));
  parsed.password = '';
  return parsed.href;
}
