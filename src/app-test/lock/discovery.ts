/** Identifies the lock among the records that a program wrote, by how the program used them. */
import { globMatcher, isWholeName } from '../../domain/glob.ts';
import { parseText, stringToText } from '../../domain/text.ts';
import { maskName } from '../../proxy/mask.ts';
import type { LockStore } from '../services.ts';
import { lockInUse, type Grant, type LockScope } from './tracker.ts';
import { hasLockWord } from '../../locks/conventions/lock-names.ts';

/** Only a hint: a record must also expire or be released. */
const hasLockName = (record: string): boolean =>
  hasLockWord(stringToText(record), true) || /semaphore/i.test(record);

export interface IdentifiedLock {
  readonly scope: LockScope;
  readonly grants: readonly Grant[];
  /** Other records that the program used like a lock. */
  readonly otherNames: readonly string[];
}

export class LockDiscovery {
  readonly #store: LockStore;
  readonly #pattern: string | undefined;
  readonly #matches: (record: string) => boolean;
  #records: readonly string[] = [];

  /** @param pattern `lock.name` */
  constructor(store: LockStore, pattern: string | undefined) {
    this.#store = store;
    this.#pattern = pattern;
    const glob = globMatcher([pattern ?? '*'], 'exact');
    this.#matches = (record) =>
      ['', '/'].some((end) => glob(parseText(store.nameOf(record) + end)));
  }

  /** The scope of the first execution. @throws {GuardRefused} another client holds the lock */
  async initialScope(): Promise<LockScope> {
    const pattern = this.#pattern;
    const exact = pattern !== undefined && isWholeName(pattern);
    // A queue's parent node has the lock's name, but is no lock.
    const isExact = (record: string): boolean => exact && !this.#records.includes(`${record}/`);
    const isLock = (record: string, expires: boolean): boolean =>
      this.#matches(record) && (expires || isExact(record));
    const found =
      pattern === undefined ? [] : (await this.#store.find(pattern)).filter(this.#matches);
    if (exact) this.#records = found;
    for (const record of found) {
      const entries = await this.#store.read(record);
      if (entries.some(({ expiry }) => isLock(record, expiry !== 'never')))
        throw lockInUse(this.#store.nameOf(record));
    }
    return { records: this.#records, includes: () => true, isLock };
  }

  /**
   * Selects the records that look most like a lock. This excludes a fencing counter or a cache entry
   * even if it matches the glob.
   */
  identify(all: readonly Grant[]): IdentifiedLock {
    const candidates = all.filter(
      (grant) => this.#matches(grant.record) && (this.#pattern !== undefined || isLockLike(grant)),
    );
    const best = candidates.reduce((max, grant) => Math.max(max, score(grant)), -Infinity);
    const chosen = shapesOf(candidates.filter((grant) => score(grant) === best));
    const includes = (record: string): boolean =>
      this.#matches(record) && chosen.has(maskName(record));
    const grants = all.filter(({ record }) => includes(record));
    // A lock can have several records, such as a ZooKeeper parent node and its children.
    const names = new Set(grants.map(({ record }) => this.#store.nameOf(record)));
    const others = all.filter(
      (grant) => !names.has(this.#store.nameOf(grant.record)) && isLockLike(grant),
    );
    return {
      scope: { records: this.#records.filter(includes), includes, isLock: includes },
      grants,
      otherNames: this.namesOf(others),
    };
  }

  namesOf(grants: readonly Grant[]): readonly string[] {
    return [...new Set(grants.map(({ record }) => this.#store.nameOf(record)))].slice(0, 10);
  }
}

function shapesOf(grants: readonly Grant[]): ReadonlySet<string> {
  return new Set(grants.map(({ record }) => maskName(record)));
}

/** It expires or is released, and has another of the signs that `score` counts. */
function isLockLike(grant: Grant): boolean {
  return (grant.leaseMs !== undefined || grant.releasedBy !== undefined) && score(grant) > 4;
}

function score({ record, releasedBy, leaseMs, acquiredBy }: Grant): number {
  return (
    (releasedBy === undefined ? 0 : 2.5) +
    (leaseMs === undefined ? 0 : 2) +
    (hasLockName(record) ? 2 : 0) +
    (acquiredBy?.request.unconditional === true ? 0 : 3)
  );
}
