/**
 * Collects the records that never expire and hold only a token, a flag or a time. A killed holder
 * leaves such a marker under any name. Data looks the same, but has many keys with similar names.
 */
import type { Marker } from '../domain/lock/lock.ts';
import type { Text } from '../domain/text.ts';
import { namesAccount, namesData, namesWork } from './conventions/lock-names.ts';

const maxFamilies = 5000;
const maxNamed = 10;

export class MarkerFamilies {
  readonly #families = new Map<string, Omit<Marker, 'count'> & { count: number }>();
  /** Includes the markers that are not named. */
  count = 0;

  add(name: Text, holds: Marker['holds'], idleMs?: number): void {
    this.count += 1;
    const pattern = name.replace(/[^:/.]+/g, (part) => (/\d/.test(part) ? '*' : part));
    const family = this.#families.get(pattern);
    if (family !== undefined) family.count += 1;
    else if (this.#families.size < maxFamilies)
      this.#families.set(pattern, { name, holds, count: 1, idleMs });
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
