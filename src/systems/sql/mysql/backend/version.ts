/** Tells MariaDB from MySQL. */
import type { Database } from '../../backend/dialect.ts';

export function isMariaDb({ version }: Database): boolean {
  return version.startsWith('MariaDB');
}
