/** Follows locks with client tracking, which names each written key, and rereads those keys. */
import { groupBy } from '../../../base/domain/group-by.ts';
import type { LockRef, LockSnapshot } from '../../../locks/model/lock.ts';
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';
import type {
  FollowerEvents,
  LockFollower,
  LockQuery,
  ReportedByServer,
  RereadNotes,
} from '../../../locks/backend.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import type { RedisConnection } from '../client/connection.ts';
import { tolerated } from '../client/errors.ts';
import { keysFor, rereadLocks, type ListContext, type RereadKey } from './list.ts';
import type { RedisConventions } from '../conventions/recognize.ts';
import { withCachedSubscribers } from './tracking/cached-subscribers.ts';
import { KeyTracker, maxWritesPerSecond } from './tracking/key-tracker.ts';
import { KnownKeys } from './tracking/known-keys.ts';
import { TrackedPrefixes } from './tracking/prefixes.ts';
import type { Primaries } from './tracking/primaries.ts';

interface Request {
  readonly name: Text;
  readonly record: RereadKey;
  readonly primary: RedisConnection;
}

export function followLocks(
  primaries: Primaries,
  conventions: RedisConventions,
  query: LockQuery,
): LockFollower {
  return new RedisFollower(primaries, conventions, query);
}

class RedisFollower implements LockFollower {
  readonly maxPerSecond = maxWritesPerSecond;
  readonly #primaries: Primaries;
  readonly #conventions: RedisConventions;
  readonly #query: LockQuery;
  readonly #prefixes: TrackedPrefixes;
  readonly #keys: KnownKeys;
  readonly #isLockName: (name: Text) => boolean;
  /** While a tracking socket is open, its server has not restarted, so INFO is read only once. */
  readonly #contexts = new Map<RedisConnection, ListContext>();
  #tracker: KeyTracker | undefined;

  constructor(primaries: Primaries, conventions: RedisConventions, query: LockQuery) {
    this.#primaries = primaries;
    this.#conventions = conventions;
    this.#query = query;
    this.#prefixes = new TrackedPrefixes(query, conventions);
    this.#keys = new KnownKeys(conventions);
    this.#isLockName = conventions.lockNames(query.lockPatterns);
  }

  get #isTracking(): boolean {
    return this.#tracker?.isActive === true;
  }

  /** Promises nothing, because tracking can be suspended at any time. `on.tracking` reports that. */
  async listen(on: FollowerEvents, signal: AbortSignal): Promise<ReportedByServer> {
    this.#tracker = new KeyTracker(
      this.#primaries,
      this.#prefixes,
      {
        written: (key, mayRepeat) => {
          this.#report(key, mayRepeat, on);
        },
        status: (status, lostSinceMs) => {
          this.#contexts.clear();
          on.tracking?.(status, lostSinceMs);
        },
      },
      signal,
    );
    await this.#tracker.start();
    const isCovered = this.#isTracking && this.#prefixes.status.complete;
    if (!isCovered && this.#tracker.maySubscribe) await this.#listenToKeyspace(on, signal);
    return 'nothing';
  }

  listed(locks: readonly LockSnapshot[]): void {
    for (const lock of locks) {
      const key = this.#keys.addLock(lock);
      // With `all`, the prefixes of the records found would add up to the whole keyspace.
      if (key !== undefined && !this.#query.all) this.#prefixes.include(key, lock.ref.name);
    }
    this.#tracker?.refresh();
  }

  async reread(
    refs: readonly LockRef[],
    signal: AbortSignal,
    notes: RereadNotes = { absent: new Map(), unread: new Set() },
  ): Promise<readonly LockSnapshot[]> {
    const requests: Request[] = [];
    for (const ref of refs) {
      for (const record of this.#keys.keysOf(ref, this.#isTracking)) {
        const primary = this.#primaries.only ?? (await this.#primaries.ownerOf(record.key, signal));
        requests.push({ name: ref.name, record, primary });
      }
    }
    const groups = groupBy(requests, ({ primary }) => primary);
    const reads = [...groups].map(([primary, group]) =>
      this.#readFrom(primary, group, notes, signal).catch((error: unknown) => {
        this.#contexts.clear();
        if (this.#isTracking || this.#primaries.only !== undefined) throw error;
        // The other nodes of a Cluster are still polled.
        tolerated(error);
        for (const { name } of group) notes.unread.add(name);
        return [];
      }),
    );
    const locks = (await Promise.all(reads)).flat();
    for (const { ref } of locks) notes.absent.delete(ref.name);
    await this.#tracker?.catchUp(groups.keys());
    return locks;
  }

  async #readFrom(
    primary: RedisConnection,
    requests: readonly Request[],
    notes: RereadNotes,
    signal: AbortSignal,
  ): Promise<readonly LockSnapshot[]> {
    const context = await this.#contextOf(primary, signal);
    const records = requests.map(({ record }) => record);
    const { locks, present } = await rereadLocks(context, this.#query, records, signal);
    const lockKeys = new Set(locks.map((lock) => this.#keys.addLock(lock)));
    for (const { name, record } of requests) {
      const { key } = record;
      if (lockKeys.has(key)) continue;
      if (present.has(key)) this.#keys.addData(key);
      else if (!this.#keys.removeData(key)) {
        notes.absent.set(name, { isLock: this.#keys.removeLock(key) || this.#isLockName(key) });
      }
    }
    return locks;
  }

  async #contextOf(primary: RedisConnection, signal: AbortSignal): Promise<ListContext> {
    const cached = this.#contexts.get(primary);
    if (cached !== undefined) return cached;
    const fresh = this.#primaries.contextOf(primary, signal);
    const server = await fresh.context();
    const context = {
      ...fresh,
      sender: withCachedSubscribers(fresh.sender),
      context: () => Promise.resolve(server),
    };
    if (this.#isTracking) this.#contexts.set(primary, context);
    return context;
  }

  #report(key: Buffer, mayRepeat: boolean, { touched, written = touched }: FollowerEvents): void {
    if (!this.#prefixes.matches(key)) return;
    const affected = this.#keys.affectedBy(bytesToText(key));
    if (affected === undefined) return;
    if (affected.isRecord && !mayRepeat) written(affected.ref);
    else touched(affected.ref);
  }

  /** Keyspace events, if the server has them enabled, find untracked locks before the next poll. */
  async #listenToKeyspace(on: FollowerEvents, signal: AbortSignal): Promise<void> {
    const connection = this.#primaries.only;
    if (connection === undefined) return;
    const channel = `__keyspace@${connection.database}__:`;
    const patterns = patternsFor(this.#query, this.#conventions).map(
      (pattern) => channel + textToBuffer(pattern).toString(),
    );
    const message = (bytes: Buffer): void => {
      this.#report(bytes.subarray(channel.length), true, on);
    };
    // They are optional, and the next poll reports a connection error.
    await connection.listen(patterns, { message, lost: on.lost }, signal).catch(tolerated);
  }
}

function patternsFor(
  { pattern, lockPatterns }: LockQuery,
  conventions: RedisConventions,
): readonly Text[] {
  if (pattern !== undefined && pattern !== '*') return keysFor(pattern, conventions);
  return (lockPatterns ?? conventions.lockPatterns).map(stringToText);
}
