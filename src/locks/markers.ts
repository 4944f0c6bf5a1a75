/**
 * Collects the records that outlast a worker and hold only a token, a flag or a time. A killed holder
 * leaves such a marker under any name. Data looks the same, but has many keys with similar names.
 */
import type { Marker } from '../domain/lock/lock.ts';
import { namesAccount, namesData, namesWork } from './conventions/lock-names.ts';

const maxFamilies = 5000;
const maxNamed = 10;
const maxSpare = 100;

export class MarkerFamilies {
  readonly #families = new Map<string, Marker>();
  /** Of each family, the oldest member that has just been accessed. */
  readonly #accessed = new Map<string, Omit<Marker, 'count'>>();
  /** Includes the markers that are not named. */
  count = 0;

  /** The oldest member stands for its family. */
  add(marker: Omit<Marker, 'count'>): void {
    this.count += 1;
    const pattern = marker.name.replace(/[^:/.]+/g, (part) => (/\d/.test(part) ? '*' : part));
    const family = this.#families.get(pattern);
    if (family === undefined && this.#families.size >= maxFamilies) return;
    const oldest = family === undefined || isOlder(marker, family) ? marker : family;
    this.#families.set(pattern, { ...oldest, count: (family?.count ?? 0) + 1 });
    const accessed = this.#accessed.get(pattern);
    if (marker.idleMs === undefined && (accessed === undefined || isOlder(marker, accessed)))
      this.#accessed.set(pattern, marker);
  }

  /** The markers whose waiters are worth a search. A session or a cache entry is read without any. */
  candidates(): readonly Marker[] {
    const likeliest = this.likeliest();
    const spare = [...this.#accessed]
      .filter(([, { name }]) => !namesData(name) && !likeliest.some((one) => one.name === name))
      .slice(0, maxSpare)
      .map(([pattern, marker]): Marker => {
        return { ...marker, count: this.#families.get(pattern)?.count ?? 1, isSpare: true };
      });
    return [...likeliest.filter(({ name }) => !namesData(name)), ...spare];
  }

  /** One marker of each family, the most likely lock first. */
  likeliest(): readonly Marker[] {
    return [...this.#families.values()]
      .map((marker) => ({ marker, doubt: doubtOf(marker) }))
      .sort((a, b) => a.doubt - b.doubt || (a.marker.name < b.marker.name ? -1 : 1))
      .slice(0, maxNamed)
      .map(({ marker }) => marker);
  }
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
