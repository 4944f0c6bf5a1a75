/** Cleanup of the state that dead holders and waiters leave behind. */
import type { LockDetail } from './lock.ts';
import type { ReleaseResult, Preflight } from './release.ts';

/** Whether a lock service can have leftovers, and how to clean them. */
export type Cleaning =
  | { readonly can: false; readonly reason: string; readonly remedy?: string }
  | {
      readonly can: true;
      /** Checks, without changing anything, that the server would accept `clean`. */
      preflight(seen: LockDetail, signal: AbortSignal): Promise<Preflight>;
      /**
       * Atomically compares and removes `seen.leftovers`. Removes nothing if any entry differs or
       * has not expired. The outcome `released` means cleaned. The request is never retried.
       * @throws {TargetError} the server is unreachable; nothing was sent
       */
      clean(
        seen: LockDetail,
        how: { readonly timeoutMs: number },
        signal: AbortSignal,
      ): Promise<ReleaseResult>;
    };
