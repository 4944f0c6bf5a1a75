/** Identifies the lock among the records that a program wrote, by how the program used them. */
import { groupBy } from '../../base/domain/group-by.ts';
import { globMatcher, isWholeName } from '../../base/domain/glob.ts';
import { parseText, stringToText } from '../../base/domain/text.ts';
import { hasLockWord } from '../../locks/conventions/lock-names.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import type { LockStore, RecordKind } from '../../chaos/services/services.ts';
import { type InstanceGrant, type LockScope, expires, guardsOwnWork } from './grant.ts';
import { mayBeDataOfQueue, requireNoOtherClient } from './other-clients.ts';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';

export interface IdentifiedLock {
  readonly scope: LockScope;
  readonly grants: readonly InstanceGrant[];
  /** Other records that the program used like a lock. */
  readonly otherNames: readonly string[];
}

/** The records that look most like the lock. */
export interface Choice {
  readonly grants: readonly InstanceGrant[];
  readonly guessed: boolean;
  /** They are data, even if their names differ from that of the lock only in an ID. */
  readonly dataRecords: ReadonlySet<string>;
}

/**
 * How well the use of a record shows that it is a lock.
 * - `clear`: it has a lock's name or format, or both expires and is released
 * - `likely`: it was created only if absent, as an idempotency key is too
 * - `guess`: it could as well be a list of active jobs, a cache entry or a rate limit
 */
const certainties = ['none', 'guess', 'likely', 'clear'] as const;
type Certainty = (typeof certainties)[number];

/** `named`: only its name suggests a lock. */
type Label = NonNullable<RecordKind> | 'named' | 'other';

export class LockDiscovery {
  readonly #store: LockStore;
  readonly #patterns: readonly string[];
  readonly #matches: (record: string) => boolean;
  /** The scope keeps this object for the whole test, and each write of the first run is a grant. */
  readonly #labels = new WeakMap<InstanceGrant, Label>();
  #records: readonly string[] = [];

  /** @param patterns `lock.name` */
  constructor(store: LockStore, patterns: readonly string[] = []) {
    this.#store = store;
    this.#patterns = patterns;
    const glob = globMatcher(this.#patterns, 'exact');
    this.#matches = (record) =>
      patterns.length === 0 || ['', '/'].some((end) => glob(parseText(store.nameOf(record) + end)));
  }

  /**
   * The scope of a first run.
   * @param live false for a temporary server. A lock there is left from an earlier run, and is erased before this one.
   * @param knownNames the locks of an earlier test. They are read around every request, and prove nothing.
   * @throws {GuardRefused} another client holds the lock
   */
  async initialScope(live: boolean, knownNames: readonly string[] = []): Promise<LockScope> {
    const exact = this.#patterns.length > 0 && this.#patterns.every(isWholeName);
    // A queue's parent node has the lock's name, but is no lock.
    const isExact = (record: string): boolean => exact && !this.#records.includes(`${record}/`);
    const isLock = (record: string, canExpire: boolean): boolean =>
      this.#matches(record) && (canExpire || isExact(record));
    const found: string[] = [];
    for (const pattern of this.#patterns)
      found.push(...(await this.#store.find(pattern)).filter(this.#matches));
    if (exact) this.#records = found;
    for (const name of exact ? [] : knownNames)
      this.#records = [...this.#records, ...(await this.#store.find(name)).filter(this.#matches)];
    for (const record of live ? found : []) {
      const entries = await this.#store.read(record);
      const held = entries.filter(
        (entry) =>
          isLock(record, entry.expiry !== 'never') && !mayBeDataOfQueue(this.#store, record, entry),
      );
      await requireNoOtherClient(this.#store, record, held);
    }
    return {
      records: this.#records,
      includes: () => true,
      isLock,
      undeclared: true,
      provisional: true,
    };
  }

  /** The grants so far that rank highest. This excludes a fencing counter even if it matches the glob. */
  choose(all: readonly InstanceGrant[], ofEveryJob = false): Choice {
    const unreleased = groupBy(all, ({ record, releasedBy }) => (releasedBy ? undefined : record));
    const candidates = all.filter(
      (grant) =>
        this.#matches(grant.record) && this.#isCandidate(grant, unreleased.get(grant.record)),
    );
    const best = candidates.reduce((max, grant) => Math.max(max, this.#rank(grant)), -Infinity);
    const highest = candidates.filter((grant) => this.#rank(grant) === best);
    const isOfAnotherJob = (grant: InstanceGrant): boolean =>
      this.#certainty(grant) === 'clear' && guardsOwnWork(grant, highest);
    const first = ofEveryJob ? [...highest, ...candidates.filter(isOfAnotherJob)] : highest;
    const shapes = shapesOf(first);
    const guessed =
      this.#patterns.length === 0 && first.every((grant) => this.#certainty(grant) === 'guess');
    const isUnsure = guessed && (shapes.size > 1 || !first.some(({ guardsWork }) => guardsWork));
    const dataRecords = dataBeside(first, all);
    const isChosen = ({ record }: InstanceGrant): boolean =>
      this.#matches(record) && shapes.has(maskName(record)) && !dataRecords.has(record);
    return { grants: isUnsure ? [] : all.filter(isChosen), guessed, dataRecords };
  }

  /** @param ofEveryJob includes the locks that rank lower, if they guard work of their own */
  identify(all: readonly InstanceGrant[], ofEveryJob = false): IdentifiedLock {
    const { grants, guessed, dataRecords } = this.choose(all, ofEveryJob);
    const shapes = shapesOf(grants);
    const includes = (record: string): boolean =>
      this.#matches(record) && shapes.has(maskName(record)) && !dataRecords.has(record);
    // A lock can have several records, such as a ZooKeeper parent node and its children.
    const names = new Set(grants.map(({ record }) => this.#store.nameOf(record)));
    const minimum = certainties.indexOf(guessed || grants.length === 0 ? 'guess' : 'likely');
    const others = all.filter(
      (grant) =>
        !names.has(this.#store.nameOf(grant.record)) &&
        certainties.indexOf(this.#certainty(grant)) >= minimum,
    );
    const undeclared = grants.some(
      ({ record, acquiredBy }) =>
        acquiredBy?.request.condition === 'hidden' && !acquiredBy.request.records?.includes(record),
    );
    const records = this.#records.filter(includes);
    const hasQueueUnder = (prefix: string): boolean =>
      prefix.endsWith('/') &&
      [...shapes].some((shape) => shape.endsWith('/') && shape.startsWith(maskName(prefix)));
    return {
      scope: { records, includes, hasQueueUnder, isLock: includes, undeclared, guessed },
      grants,
      otherNames: this.namesOf(others),
    };
  }

  namesOf(grants: readonly InstanceGrant[]): readonly string[] {
    return [...new Set(grants.map(({ record }) => this.#store.nameOf(record)))].slice(0, 10);
  }

  /** @param unreleased the grants of its record that no request ended */
  #isCandidate(grant: InstanceGrant, unreleased: readonly InstanceGrant[] = []): boolean {
    if (this.#patterns.length > 0) return true;
    const certainty = this.#certainty(grant);
    if (certainty !== 'guess' || grant.releasedBy !== undefined) return certainty !== 'none';
    // A key that is left to expire, and is then written again, only throttles a timer.
    return unreleased.every((one) => one === grant);
  }

  /** By certainty, then by whether the work happens under it, then by the number of signs. */
  #rank(grant: InstanceGrant): number {
    const { releasedBy, entry, acquiredBy, guardsWork } = grant;
    const signs =
      (releasedBy === undefined ? 0 : 2.5) +
      (entry.expiry === 'never' ? 0 : 2) +
      (['lock', 'named'].includes(this.#labelOf(grant)) ? 2 : 0) +
      (acquiredBy?.request.condition === 'none' ? 0 : 3);
    return certainties.indexOf(this.#certainty(grant)) * 100 + (guardsWork ? 10 : 0) + signs;
  }

  #certainty(grant: InstanceGrant): Certainty {
    const signs = Number(hasExpiry(grant)) + Number(grant.releasedBy !== undefined);
    const label = this.#labelOf(grant);
    if (label === 'auxiliary' || signs === 0) return 'none';
    if (label === 'lock') return 'clear';
    const condition = grant.acquiredBy?.request.condition;
    if (condition === 'none') return certaintyOfPlainWrite(grant, label === 'named');
    if (label === 'named' || signs === 2) return 'clear';
    return condition === 'hidden' ? 'guess' : 'likely';
  }

  /** What its name and the inspector's conventions say. */
  #labelOf(grant: InstanceGrant): Label {
    const { record, entry } = grant;
    const guess = (): Label =>
      hasLockWord(stringToText(record), true) || /semaphore/i.test(record) ? 'named' : 'other';
    return getOrInsert(this.#labels, grant, () => this.#store.kindOf?.(record, entry) ?? guess());
  }
}

/** A conditional write may get its expiry from a second request. A counter gets one in that way too. */
function hasExpiry(grant: InstanceGrant): boolean {
  const isConditional = grant.acquiredBy?.request.condition === undefined;
  return isConditional ? expires(grant) : grant.entry.expiry !== 'never';
}

/** A lock that is taken by a read and then a plain write is faulty, but it is a lock. */
function certaintyOfPlainWrite({ releasedBy }: InstanceGrant, isNamed: boolean): Certainty {
  const signs = Number(releasedBy !== undefined) + Number(isNamed);
  return (['none', 'guess', 'clear'] as const)[signs] ?? 'none';
}

function shapesOf(grants: readonly InstanceGrant[]): ReadonlySet<string> {
  return new Set(grants.map(({ record }) => maskName(record)));
}

/** The records that are never released, and lack the condition or the expiry that each lock has. */
function dataBeside(
  locks: readonly InstanceGrant[],
  all: readonly InstanceGrant[],
): ReadonlySet<string> {
  const isConditional = ({ acquiredBy }: InstanceGrant): boolean =>
    acquiredBy?.request.condition !== 'none';
  const signs = [isConditional, expires].filter((has) => locks.every(has));
  const records = new Set(all.map(({ record }) => record));
  for (const grant of all)
    if (grant.releasedBy !== undefined || signs.every((has) => has(grant)))
      records.delete(grant.record);
  return records;
}
