/** Infers how grants ended from the polls of one lock record. */
import type { OwnerToken } from '../../../locks/model/holder.ts';
import type { RecordPoll } from '../lock-reader.ts';

interface Seen {
  first: RecordPoll;
  last: RecordPoll;
  /** Whether the TTL decreased between two polls, or was below the stored lease length. */
  fell: boolean;
  /** First poll that no longer showed this owner. */
  goneAtMs: number | undefined;
}

function hasFallen(poll: RecordPoll, fromMs: number | undefined): boolean {
  return poll.ttlMs !== undefined && poll.ttlMs < (fromMs ?? -Infinity);
}

/** Tracks the poll results of one lock for each owner. */
export class LockTrack {
  readonly #seen = new Map<OwnerToken, Seen>();

  add(poll: RecordPoll): void {
    for (const [owner, seen] of this.#seen) {
      if (owner !== poll.owner) seen.goneAtMs ??= poll.atMs;
    }
    if (poll.owner === undefined) return;
    const seen = this.#seen.get(poll.owner);
    if (seen === undefined) {
      const fell = hasFallen(poll, poll.leaseMs);
      this.#seen.set(poll.owner, { first: poll, last: poll, fell, goneAtMs: undefined });
      return;
    }
    seen.fell ||= hasFallen(poll, poll.leaseMs) || hasFallen(poll, seen.last.ttlMs);
    seen.last = poll;
    seen.goneAtMs = undefined;
  }

  /** Owners in the order in which they were first seen. */
  owners(): readonly OwnerToken[] {
    return [...this.#seen.keys()];
  }

  /** Infers from polls how the grant of `owner` ended. Releases are not distinguished. */
  end(owner: OwnerToken): {
    readonly cause: 'expired' | 'removed-early' | 'unknown';
    readonly witness: string;
  } {
    const seen = this.#seen.get(owner);
    if (seen === undefined) return { cause: 'unknown', witness: 'this owner was never seen' };
    const { last, goneAtMs, fell } = seen;
    if (goneAtMs === undefined) return { cause: 'unknown', witness: 'the record is still there' };
    if (last.ttlMs === undefined) {
      return { cause: 'removed-early', witness: 'the record had no TTL and is gone' };
    }
    const deadlineMs = last.atMs + last.ttlMs;
    const lateMs = goneAtMs - deadlineMs;
    if (lateMs < 0) {
      return {
        cause: 'removed-early',
        witness: `gone ${-lateMs} ms before its deadline by the server's clock`,
      };
    }
    const witness = `TTL ${seen.first.ttlMs ?? 'none'} → ${last.ttlMs} ms; gone when polled ${lateMs} ms after its deadline by the server's clock`;
    return { cause: fell ? 'expired' : 'unknown', witness };
  }
}
