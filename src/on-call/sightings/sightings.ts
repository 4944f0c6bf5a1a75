/**
 * Keeps what `ls`, `show` and `release` saw of each grant for the next command: a renewal, a period
 * of silence, and the idle time that our own read has reset. The file holds only digests and times.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Environment } from '../../base/domain/env.ts';
import { parseJson } from '../../base/domain/json.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import { lockNow } from '../../locks/model/lock-now.ts';
import type { MarkerCandidate, MarkerFamilies } from '../../locks/markers.ts';
import type { LockDetail, LockSnapshot } from '../../locks/model/lock.ts';
import {
  continuedSample,
  sightingOf,
  readErrorMs,
  withSighting,
  withWatch,
  type Sighting,
} from './sighting.ts';
import { auditLogFile } from '../release-log/audit-log-file.ts';

export const maxSightings = 1000;
const maxPassed = 1000;
const maxMarkers = 500;
const maxAgeMs = 86_400_000;

export class Sightings {
  readonly #file: string;
  readonly #known: Map<string, Sighting>;
  readonly #noted = new Map<string, Sighting>();
  #listed = 0;
  #passed = 0;
  #markers = 0;

  constructor(env: Environment) {
    this.#file = join(dirname(auditLogFile(env)), 'sightings.json');
    this.#known = parseSightings(readIfPossible(this.#file));
  }

  /** Adds what earlier commands saw to a lock that has just been read. */
  recall<L extends LockSnapshot>(lock: L): L {
    const sighting = this.#find(lock);
    return sighting === undefined ? lock : withSighting(lock, sighting, Date.now());
  }

  /** Like `recall`, for the first locks of a listing. Also keeps an idle time that the read may have reset. */
  listed(read: LockSnapshot): LockSnapshot {
    return this.#listed++ < maxSightings ? this.#keepAge(read) : read;
  }

  /** Like `listed`, for a lock that a search has read and does not print. */
  readonly passed = (read: LockSnapshot): void => {
    if (this.#passed++ < maxPassed) this.#keepAge(read);
  };

  /** Like `listed`, for a record that `show` can read as a lock. */
  markerIdleMs({ read }: MarkerCandidate): number | undefined {
    if (read === undefined || this.#markers++ >= maxMarkers) return undefined;
    const lock = lockNow(read.asLock(), undefined, read.atMs, performance.now());
    return this.#keepAge(lock).bounds?.held?.minMs;
  }

  noteMarkers(markers: MarkerFamilies | undefined): void {
    for (const marker of markers?.candidates() ?? []) this.markerIdleMs(marker);
  }

  #keepAge(read: LockSnapshot): LockSnapshot {
    const lock = this.recall(read);
    const { minMs, maxMs } = lock.bounds?.held ?? {};
    if (minMs === undefined || maxMs !== undefined) return lock;
    const knownSinceMs = this.#find(lock)?.heldSinceMs ?? Infinity;
    const isNew = Math.abs(Date.now() - minMs - knownSinceMs) > readErrorMs;
    // Without a deadline, the next command needs the time of this read.
    if (isNew || lock.lease.kind === 'never') this.note(lock);
    return lock;
  }

  continuedSample(lock: LockSnapshot): RenewalSample | undefined {
    const sighting = this.#find(lock);
    return sighting && continuedSample(sighting, lock, Date.now());
  }

  /** @param lock a result of `recall`, brought up to date after the observation */
  note(lock: LockSnapshot): void {
    this.#set(lock, sightingOf(lock, Date.now()));
  }

  /** Like `note`, for an observation that `release` need not repeat. */
  noteWatch(lock: LockDetail, sample: RenewalSample | undefined): void {
    const sighting = sightingOf(lock, Date.now());
    this.#set(lock, sample === undefined ? sighting : withWatch(sighting, lock, sample));
  }

  /** A failure is ignored: the next command then knows only what it sees itself. */
  async save(): Promise<void> {
    if (this.#noted.size === 0) return;
    const { replaceFile } = await import('../../base/platform/files/replace-file.ts');
    await replaceFile(this.#file, (before) => {
      const newest = [...new Map([...parseSightings(before ?? ''), ...this.#noted])]
        .sort(([, a], [, b]) => b.atMs - a.atMs)
        .slice(0, maxSightings + maxPassed + maxMarkers);
      return JSON.stringify(Object.fromEntries(newest));
    }).catch(() => undefined);
  }

  #find(lock: LockSnapshot): Sighting | undefined {
    return this.#known.size === 0 ? undefined : this.#known.get(grantKey(lock));
  }

  #set(lock: LockSnapshot, sighting: Sighting): void {
    if (lock.identity === undefined) return;
    const key = grantKey(lock);
    this.#known.set(key, sighting);
    this.#noted.set(key, sighting);
  }
}

/** TTLs are not comparable across an election, which resets them, or between a primary and a replica. */
function grantKey({ ref, identity, lease, server }: LockSnapshot): string {
  const epoch = lease.kind === 'ttl' && lease.epoch;
  const parts = [
    server.endpoint,
    server.replicaOf === undefined,
    ref.name,
    identity?.expect,
    epoch,
  ];
  return createHash('sha256').update(JSON.stringify(parts)).digest('base64url');
}

function readIfPossible(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}

function parseSightings(text: string): Map<string, Sighting> {
  const sightings = new Map<string, Sighting>();
  for (const [key, value] of Object.entries(parseJson(text) ?? {})) {
    if (!isSighting(value)) continue;
    const ageMs = Date.now() - value.atMs;
    if (ageMs >= 0 && ageMs <= maxAgeMs) sightings.set(key, value);
  }
  return sightings;
}

/** Loading a schema library would take longer than a short listing. */
function isSighting(value: unknown): value is Sighting {
  if (typeof value !== 'object' || value === null) return false;
  const hasRequired = ['atMs', 'heldSinceMs', 'silentSinceMs'].every((name) => name in value);
  return hasRequired && Object.values(value).every(Number.isFinite);
}
