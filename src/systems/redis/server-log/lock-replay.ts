/** Replays the transactions of a log, and follows one lock in every database. */
import { getOrInsert } from '../../../base/domain/get-or-insert.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Fence } from '../../../locks/model/fence.ts';
import { GrantQueue } from '../../../locks/server-log/grant-queue.ts';
import { validTime } from '../../../locks/server-log/server-log.ts';
import { fencedEntryFields, parseFencedKey } from '../conventions/fenced-layout.ts';
import { parseToken } from '../conventions/parts.ts';
import type { RedisConventions } from '../conventions/recognize.ts';
import type { LoggedCommand } from './aof-reader.ts';
import { KeyGrants, type Moment } from './key-grants.ts';
import { Keyspace, type Database } from './keyspace.ts';
import { readStoredLock, type LockPlace, type LoggedLock } from './stored-holders.ts';
import { WatchedKeys, type WatchedPlace } from './watched-keys.ts';
import { applyCommand, counterOf } from './write-commands.ts';

export interface ReplayPlan {
  readonly places: readonly LockPlace[];
  readonly conventions: RedisConventions;
  /** Counters that an earlier replay found to issue the lock's tokens. */
  readonly counters: readonly WatchedPlace[];
  readonly hasStart: boolean;
}

interface FollowedKey {
  readonly place: LockPlace;
  readonly database: Database;
  readonly grants: KeyGrants;
}

const fenceWords = /fenc|token|epoch/i;

export class LockReplay {
  readonly queue = new GrantQueue();
  readonly watched: WatchedKeys;
  readonly keyspace: Keyspace;
  /** A counter that issued a token, but whose earlier writes were skipped. */
  unwatchedCounter: WatchedPlace | undefined;
  /** The counters whose values were taken as tokens, although no convention names them. */
  readonly assumedCounters = new Set<string>();
  /** Commands on the lock whose effect is not followed. */
  readonly unreadCommands = new Set<string>();
  readonly #plan: ReplayPlan;
  readonly #followed = new Map<Database, readonly FollowedKey[]>();
  /** The lock keys that the current transaction has written, and not deleted since. */
  readonly #written = new Set<FollowedKey>();

  constructor(plan: ReplayPlan) {
    const siblings = plan.places.flatMap((place) => place.siblings.map((key) => ({ key })));
    this.#plan = plan;
    this.watched = new WatchedKeys([...plan.places, ...siblings, ...plan.counters]);
    this.keyspace = new Keyspace(this.watched, plan.hasStart);
  }

  /** A key that a transaction deletes and writes again has a new grant, even to the same owner. */
  apply(commands: readonly LoggedCommand[], annotatedMs: number | undefined): void {
    const entries = historyEntries(commands);
    for (const command of commands) {
      const unread = applyCommand(this.keyspace, command);
      if (this.#plan.places.some(({ key }) => unread.includes(key)))
        this.unreadCommands.add(command.name);
      for (const one of this.#takeChanged()) {
        if (one.database.get(one.place.key) !== undefined) this.#written.add(one);
        else this.#endAll(one, command, { annotatedMs, entries });
      }
    }
    this.#readWritten({ annotatedMs, entries }, commands);
  }

  /** Reads the holders that a snapshot has put into the keyspace. */
  applySnapshot(takenAtMs: number | undefined): void {
    for (const one of this.#takeChanged()) this.#written.add(one);
    this.#readWritten({ annotatedMs: takenAtMs, isSnapshot: true }, []);
  }

  finish(annotatedMs: number | undefined, isLogWhole: boolean): void {
    for (const { grants } of [...this.#followed.values()].flat())
      grants.finish({ annotatedMs }, isLogWhole);
  }

  #endAll(followed: FollowedKey, { name }: LoggedCommand, moment: Moment): void {
    // An expired key is deleted before any write to it. Members and fields expire in other ways.
    const wasWritten = this.#written.delete(followed);
    const rulesOutExpiry = wasWritten && (name === 'DEL' || name === 'UNLINK');
    followed.grants.endAll({ ...moment, rulesOutExpiry });
  }

  #takeChanged(): readonly FollowedKey[] {
    const changed: FollowedKey[] = [];
    for (const [index, database] of this.keyspace.databases) {
      if (database.changed.size === 0) continue;
      const followed = getOrInsert(this.#followed, database, () =>
        this.#plan.places.map((place) => ({
          place,
          database,
          grants: new KeyGrants(this.queue, index),
        })),
      );
      changed.push(...followed.filter(({ place }) => database.changed.has(place.key)));
      database.changed.clear();
    }
    return changed;
  }

  #readWritten(moment: Moment, commands: readonly LoggedCommand[]): void {
    for (const followed of this.#written) {
      const { place, database, grants } = followed;
      const stored = database.get(place.key);
      if (stored === undefined) continue;
      const kept = grants.present?.stored === stored ? grants.present.lock : undefined;
      // A string changes in place only if it is renewed.
      const lock =
        kept !== undefined && stored.items === undefined
          ? kept
          : readStoredLock(place, database, this.#plan.conventions, kept?.convention);
      grants.update(lock, stored, moment, () =>
        moment.isSnapshot === true ? storedFence(lock) : this.#fenceOf(lock, followed, commands),
      );
    }
    this.#written.clear();
  }

  /** A counter gives the token of a grant only if it was raised in the same transaction. */
  #fenceOf(lock: LoggedLock, followed: FollowedKey, commands: readonly LoggedCommand[]): Fence {
    const { place, database } = followed;
    if (lock.fence.kind !== 'none' && !lock.isFenceApart) return lock.fence;
    const raised = commands
      .flatMap((command) => counterOf(command) ?? [])
      .filter(({ key }) => key !== place.key);
    if (lock.fence.kind !== 'none') {
      return raised.some(({ key }) => place.siblings.includes(key))
        ? lock.fence
        : { kind: 'unknown', reason: 'the counter was not raised together with the grant' };
    }
    if (raised.length === 0) return lock.fence;
    const counter = fencingCounter(raised, place.key);
    if (counter === undefined)
      return { kind: 'unknown', reason: 'several counters were raised together with the grant' };
    return this.#tokenIn(counter, database);
  }

  #tokenIn(counter: WatchedPlace, database: Database): Fence {
    if (!this.watched.has(counter)) this.unwatchedCounter = counter;
    const isReadable = counter.field === undefined || database.isWhole;
    const token = isReadable ? parseToken(database.valueAt(counter)) : undefined;
    if (token === undefined)
      return { kind: 'unknown', reason: `the earlier value of ${counter.key} is not known` };
    this.assumedCounters.add(nameOf(counter));
    return { kind: 'token', token, source: 'counter' };
  }
}

/** A snapshot does not show which counter a grant raised, unless its convention names one. */
function storedFence({ fence }: LoggedLock): Fence {
  return fence.kind === 'none'
    ? { kind: 'unknown', reason: 'the grant is older than the log' }
    : fence;
}

function nameOf({ key, field }: WatchedPlace): string {
  return field === undefined ? key : `${key} ${field}`;
}

/** Of several counters, the only one that is named as a token, or after the lock. */
function fencingCounter(raised: readonly WatchedPlace[], lockKey: Text): WatchedPlace | undefined {
  const resource = lockKey.split(/[:/]/).findLast((part) => !/^(?:locks?)?$/i.test(part));
  const tokens = raised.filter((one) => fenceWords.test(nameOf(one)));
  const own = tokens.filter((one) =>
    nameOf(one)
      .split(/[:/ ]/)
      .includes(resource ?? lockKey),
  );
  return [raised, tokens, own].find(({ length }) => length === 1)?.[0];
}

/** The times of a fenced lock's history entries, by their type. */
function historyEntries(commands: readonly LoggedCommand[]): Map<string, number | undefined> {
  const entries = new Map<string, number | undefined>();
  for (const { name, words } of commands) {
    if (name !== 'XADD' || parseFencedKey(words[0] ?? '')?.part !== 'history') continue;
    const valueOf = (field: string): string =>
      words[words.findIndex((word) => word === field) + 1] ?? '';
    entries.set(valueOf(fencedEntryFields.type), validTime(Number(valueOf(fencedEntryFields.at))));
  }
  return entries;
}
