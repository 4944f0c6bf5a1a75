/** What the snapshots of all SQL servers share. */
import type { RestoreData } from '../../../chaos/services/server-data.ts';
import { TargetError } from '../../../base/domain/errors.ts';

/** A constraint, a trigger or a missing feature can make the server refuse the saved rows. */
export function unlessRefused(restore: RestoreData): RestoreData {
  return () =>
    restore().catch((error: unknown) => {
      if (error instanceof TargetError && error.code === 'sql-failed') return false;
      throw error;
    });
}
