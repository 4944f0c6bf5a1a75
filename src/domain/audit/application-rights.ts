/** What the account of an application may do with its locks, by the server's own rules. */
import type { Text } from '../text.ts';

/** A step of its library that the server would refuse. */
export interface DeniedStep {
  readonly lock: Text;
  readonly step: 'take' | 'renew' | 'release';
  /** What would be sent: the command, with its key or node. */
  readonly command: Text;
  readonly why: Text;
}

export interface ApplicationRights {
  readonly user: Text;
  /** Locks that it was tried on, as far as they seem to be its own. */
  readonly locks: number;
  readonly denied: readonly DeniedStep[];
  /** What it may do beside, that ends locks of others, in words. */
  readonly harm: readonly string[];
}

/** One lock, tried. */
export interface LockTrial {
  /** Whether the account may change anything of it: else it is that of another application. */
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
