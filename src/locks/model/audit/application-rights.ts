/** The permissions that the server grants an application's account on its locks. */
import type { Text } from '../../../base/domain/text.ts';

/** A lock operation that the server would deny. */
export interface DeniedStep {
  readonly lock: Text;
  readonly step: 'take' | 'renew' | 'release';
  /** The command, with its key or node. */
  readonly command: Text;
  readonly why: Text;
}

export interface ApplicationRights {
  readonly user: Text;
  /** The number of checked locks that appear to belong to this application. */
  readonly locks: number;
  readonly denied: readonly DeniedStep[];
  /** Descriptions of extra permissions that can end other clients' locks. */
  readonly harm: readonly string[];
}

/** The result for one lock. */
export interface LockTrial {
  /** Whether the account may modify the lock. If not, it belongs to another application. */
  readonly own: boolean;
  readonly denied: readonly DeniedStep[];
}

/** Ignores the locks of other applications, unless this application has none. */
export function onOwnLocks(
  trials: readonly LockTrial[],
): Pick<ApplicationRights, 'locks' | 'denied'> {
  const own = trials.filter((trial) => trial.own);
  const counted = own.length > 0 ? own : trials;
  return { locks: counted.length, denied: counted.flatMap(({ denied }) => denied) };
}
