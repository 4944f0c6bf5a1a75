/**
 * Determines how a Redlock grant ended. Each server is tracked separately, because their clocks and
 * read times are not comparable.
 */
import type { OwnerToken } from '../../../locks/model/holder.ts';
import { LockTrack } from './lock-track.ts';
import type { RecordPoll } from '../lock-reader.ts';

export class RedlockTrack {
  readonly #servers: readonly LockTrack[];
  readonly #majority: number;
  readonly #holders = new Set<OwnerToken>();

  constructor(servers: number, majority: number) {
    this.#servers = Array.from({ length: servers }, () => new LockTrack());
    this.#majority = majority;
  }

  /** One poll of one server, by that server's clock. */
  add(server: number, poll: RecordPoll): void {
    this.#servers[server]?.add(poll);
  }

  /** A poll found this owner on a majority. */
  held(owner: OwnerToken): void {
    this.#holders.add(owner);
  }

  /** Owners seen on a majority, in order of first appearance. */
  owners(): readonly OwnerToken[] {
    return [...this.#holders];
  }

  /**
   * Returns `removed-early` if early removals alone broke the majority, and `expired` if it lasted
   * until TTLs ran out.
   */
  end(owner: OwnerToken): ReturnType<LockTrack['end']> {
    const seen = this.#servers.filter((track) => track.owners().includes(owner));
    const ends = seen.map((track) => track.end(owner));
    const of = (cause: string): typeof ends => ends.filter((end) => end.cause === cause);
    const reported = (some: typeof ends): string =>
      `on ${some.length} of ${this.#servers.length} servers: ${some[0]?.witness ?? 'never seen'}`;
    const [early, expired] = [of('removed-early'), of('expired')];
    const outlived = seen.length - early.length;
    if (early.length > 0 && outlived < this.#majority) {
      return { cause: 'removed-early', witness: reported(early) };
    }
    if (expired.length > 0 && outlived - expired.length < this.#majority) {
      return { cause: 'expired', witness: reported(expired) };
    }
    return { cause: 'unknown', witness: reported(of('unknown')) };
  }
}
