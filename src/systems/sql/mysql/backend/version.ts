/** Tells MariaDB from MySQL. */
import type { DatabaseInfo } from '../../backend/dialect.ts';

export function isMariaDb({ version }: DatabaseInfo): boolean {
  return version.startsWith('MariaDB');
}
