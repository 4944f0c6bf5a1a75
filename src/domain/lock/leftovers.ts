/** Cleaning of what a lock leaves behind when its holder or its waiters die. */
import type { LockDetail } from './lock.ts';
import type { ReleaseResult, Preflight } from './release.ts';

/** Whether a kind of lock service keeps anything that outlives its holder, and how it is cleaned. */
export type Cleaning =
  | { readonly can: false; readonly reason: string; readonly remedy?: string }
  | {
      readonly can: true;
      /** Checks, without changing anything, that the server would accept `clean`. */
      preflight(seen: LockDetail, signal: AbortSignal): Promise<Preflight>;
      /**
       * Removes exactly `seen.leftovers`, in one atomic step of the server that compares all of them
       * and removes nothing when one differs or its time has not passed. Outcomes are those of a
       * release: `released` means cleaned. Never sent twice.
       * @throws {TargetError} when the server cannot be reached: nothing was sent
       */
      clean(
        seen: LockDetail,
        how: { readonly timeoutMs: number },
        signal: AbortSignal,
      ): Promise<ReleaseResult>;
    };
