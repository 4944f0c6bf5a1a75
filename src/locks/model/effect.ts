/** What a release does besides the planned change of its record. The promises of a plan follow from these. */
import type { Text } from '../../base/domain/text.ts';

/** The code of a note: a key that is not part of the lock keeps every client from acquiring it. */
export const blockingKeyNote = 'older-key-under-prefix';

export interface ReleaseEffect {
  /** docs/reference/releasing.md describes each kind. */
  readonly kind:
    | 'cascade'
    | 'restricted'
    | 'trigger'
    | 'rule'
    | 'computed-column'
    | 'partition'
    | 'inheritance'
    | 'versioning'
    | 'view'
    | 'shared-key'
    | 'inexact-value'
    | 'foreign-value'
    | 'shared-record'
    | 'session'
    | 'failover'
    | 'progress'
    | 'still-blocked'
    | 'unknown';
  /** The table, column, trigger or key that is concerned. */
  readonly object: Text;
  readonly text: string;
  /** The number of affected rows, if they were counted. Counting stops at a limit. */
  readonly rows?: number | undefined;
  /** An undo leaves nothing of it. */
  readonly isReversible: boolean;
  /** Set if the effect requires a confirmation or an override. */
  readonly harm?: 'loses-data' | 'loses-work' | 'strands-job' | 'detaches-server' | undefined;
}
