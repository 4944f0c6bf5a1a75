/**
 * Collects the records that outlast a worker and hold only a token, a flag or a time. A killed holder
 * leaves such a marker under any name. Data looks the same, but has many keys with similar names.
 */
import type { LockSnapshot, Marker } from './model/lock.ts';
import { namesAccount, namesData, namesWork } from './conventions/lock-names.ts';

const maxFamilies = 5000;
const maxLikeliest = 10;
/** The members that are searched for waiters: of one family, and in all. */
const usualLimits = { members: 10, candidates: 200 };
const namedLimits = { members: 200, candidates: 1000 };

/** The record as `show` would read it, at a monotonic time. */
export interface MarkerRead {
  readonly asLock: () => LockSnapshot;
  readonly atMs: number;
}

export interface MarkerCandidate extends Marker {
  /** The pattern that the names of its family share. */
  readonly family: string;
  /** `oldest` stands for the members that have no row of their own. */
  readonly role: 'oldest' | 'member';
  /** Its family is among the likeliest to be locks. */
  readonly isLikely: boolean;
  /** The user has searched for such names, so it gets a row even if it looks like data. */
  readonly isNamed: boolean;
  readonly read?: MarkerRead | undefined;
}

interface Member {
  readonly marker: Omit<Marker, 'count'>;
  readonly read: MarkerRead | undefined;
}

interface Family {
  readonly pattern: string;
  count: number;
  oldest: Member;
  /** Those that were accessed last, because a waiter may have done that. */
  readonly accessed: Member[];
}

export class MarkerFamilies {
  readonly #families = new Map<string, Family>();
  readonly #isNamed: boolean;
  readonly #limits: typeof usualLimits;
  /** Includes the markers that are not named. */
  count = 0;

  /** @param isNamed a pattern or a word has selected the markers */
  constructor(isNamed = false) {
    this.#isNamed = isNamed;
    this.#limits = isNamed ? namedLimits : usualLimits;
  }

  add(marker: Omit<Marker, 'count'>, read?: MarkerRead): void {
    this.count += 1;
    const pattern = marker.name.replace(/[^:/.]+/g, (part) => (/\d/.test(part) ? '*' : part));
    const member = { marker, read };
    const family = this.#families.get(pattern) ?? {
      pattern,
      count: 0,
      oldest: member,
      accessed: [],
    };
    if (family.count === 0 && this.#families.size >= maxFamilies) return;
    this.#families.set(pattern, family);
    family.count += 1;
    if (isOlder(marker, family.oldest.marker)) family.oldest = member;
    family.accessed.push(member);
    if (family.accessed.length >= 2 * this.#limits.members) this.#trim(family);
  }

  /** The markers whose waiters are worth a search. A session or a cache entry is read without any. */
  candidates(): readonly MarkerCandidate[] {
    return this.#byDoubt()
      .flatMap((family, at) => {
        if (!this.#isNamed && namesData(family.oldest.marker.name)) return [];
        return this.#membersOf(family, at < maxLikeliest).map((one, place) => ({ one, place }));
      })
      .sort((a, b) => a.place - b.place || accessOrder(a.one, b.one))
      .slice(0, this.#limits.candidates)
      .map(({ one }) => one);
  }

  /** One marker of each family, the most likely lock first. */
  likeliest(): readonly Marker[] {
    return this.#byDoubt().slice(0, maxLikeliest).map(oldestOf);
  }

  #membersOf(family: Family, isLikely: boolean): readonly MarkerCandidate[] {
    this.#trim(family);
    const { oldest, accessed, count, pattern } = family;
    const isNamed = this.#isNamed;
    const members = new Set(isLikely || isNamed ? [oldest, ...accessed] : accessed);
    return [...members].map((member) => {
      const role = member === oldest ? 'oldest' : 'member';
      return {
        ...member.marker,
        count,
        family: pattern,
        role,
        isLikely,
        isNamed,
        read: member.read,
      };
    });
  }

  #trim({ accessed }: Family): void {
    const order = ({ marker: a }: Member, { marker: b }: Member): number =>
      (a.idleMs ?? 0) - (b.idleMs ?? 0) || (a.ttlMs ?? 0) - (b.ttlMs ?? 0);
    accessed.sort(order).splice(this.#limits.members);
  }

  #byDoubt(): readonly Family[] {
    return [...this.#families.values()]
      .map((family) => ({
        family,
        doubt: doubtOf(oldestOf(family)),
        name: family.oldest.marker.name,
      }))
      .sort((a, b) => a.doubt - b.doubt || (a.name < b.name ? -1 : 1))
      .map(({ family }) => family);
  }
}

/** Of the families that look like data, those that have just been accessed come first. */
function accessOrder(a: MarkerCandidate, b: MarkerCandidate): number {
  const idleMsOf = ({ isLikely, idleMs = 0 }: MarkerCandidate): number => (isLikely ? 0 : idleMs);
  return idleMsOf(a) - idleMsOf(b);
}

function oldestOf({ oldest, count }: Family): Marker {
  return { ...oldest.marker, count };
}

/** Counts the signs that a marker is data. */
export function doubtOf({ name, holds, count }: Marker): number {
  const signsOfData = [namesData(name), namesAccount(name), !namesWork(name), holds !== 'owner'];
  return Math.log10(count) + signsOfData.filter(Boolean).length;
}

/** A client that polls a key resets its idle time, but not its TTL. */
function isOlder(
  { ttlMs, idleMs = 0 }: Omit<Marker, 'count'>,
  other: Omit<Marker, 'count'>,
): boolean {
  return ttlMs === undefined ? idleMs > (other.idleMs ?? 0) : ttlMs < (other.ttlMs ?? Infinity);
}
