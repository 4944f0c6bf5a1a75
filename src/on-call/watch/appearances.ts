/** Bounds the time for which a new grant can have existed before its first read. */
import { remember } from '../../base/domain/remember.ts';
import type { Text } from '../../base/domain/text.ts';
import { compacted } from './compacted.ts';
import type { Observation } from './observation.ts';

const maxNotified = 10_000;

export class Appearances {
  /** The start of the last listing, if every lock that existed then is followed. */
  #listedMs = -Infinity;
  /** For locks that have changed since their last read: a time before that change. */
  #absentMs = new Map<Text, number>();

  /** @param isFirstWrite no earlier write since the last listing can have gone unreported */
  notified(name: Text, isFirstWrite: boolean): void {
    this.#add(
      name,
      isFirstWrite && this.#listedMs > -Infinity ? performance.now() : this.#listedMs,
    );
  }

  /** Call it with the names that a listing has found for the first time. */
  listed(names: readonly Text[], listing: Pick<Observation, 'startedMs' | 'complete'>): void {
    for (const name of names) this.#add(name, this.#listedMs);
    this.#listedMs = listing.complete ? listing.startedMs : -Infinity;
  }

  /** A lock was ignored, so its next write is not its first. */
  overflow(): void {
    this.#listedMs = -Infinity;
  }

  /** Returns `Observation.appeared` for a read of these names. */
  take(names: readonly Text[], startedMs: number): ReadonlyMap<Text, number> {
    const appeared = new Map<Text, number>();
    for (const name of names) {
      const absentMs = this.#absentMs.get(name);
      if (absentMs !== undefined) appeared.set(name, startedMs - absentMs);
      this.#absentMs.delete(name);
    }
    this.#absentMs = compacted(this.#absentMs, appeared.size);
    return appeared;
  }

  #add(name: Text, absentMs: number): void {
    if (!this.#absentMs.has(name)) remember(this.#absentMs, name, absentMs, maxNotified);
  }
}
