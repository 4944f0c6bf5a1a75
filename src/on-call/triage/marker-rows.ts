/** The rows of `ls --stuck` for records that are not recognized as locks. Pure. */
import { groupBy } from '../../base/domain/group-by.ts';
import { known } from '../../base/domain/known.ts';
import { warning } from '../../locks/model/diagnosis.ts';
import { unrecognized, type LockSnapshot, type ServerView } from '../../locks/model/lock.ts';
import { isContested, withRequests } from '../../locks/model/requests.ts';
import type { WantedRecord } from '../../locks/request-sampler.ts';
import { atLeast } from '../../locks/model/times.ts';
import { doubtOf, type MarkerCandidate } from '../../locks/markers.ts';
import type { Subject } from './observe.ts';
import { hasOwnDemand, tierOfMarker } from './suspicion.ts';

const maxSignsOfData = 2.5;

/**
 * Call it after the search for waiters.
 * @returns the markers that get a row, each with the number of similar ones that the row stands for
 */
export function markerRows(subjects: readonly Subject[]): ReadonlyMap<Subject, number> {
  const rows = new Map<Subject, number>();
  for (const family of groupBy(subjects.filter(deservesRow), familyOf).values()) {
    const first = family.find(({ marker }) => marker?.role === 'oldest');
    for (const subject of family)
      rows.set(subject, subject === first ? (subject.marker?.count ?? 0) - family.length : 0);
  }
  return rows;
}

function familyOf({ target, marker }: Subject): string {
  return JSON.stringify([target, marker?.ttlMs === undefined, marker?.family]);
}

function deservesRow(subject: Subject): boolean {
  const { marker, lock } = subject;
  if (marker === undefined || marker.isNamed || tierOfMarker(subject) > 0) return true;
  const mayBeLock = marker.isLikely && doubtOf(marker) <= maxSignsOfData;
  return mayBeLock && (marker.role === 'oldest' || hasOwnDemand(lock));
}

/** A record that a word has selected, and that is not counted as a lock. It is never folded. */
export function possibleSubject(lock: LockSnapshot, target: number): Subject {
  const { name } = lock.ref;
  const marker: MarkerCandidate = {
    name,
    holds: 'owner',
    ttlMs: undefined,
    idleMs: undefined,
    count: 1,
    family: name,
    role: 'member',
    isLikely: false,
    isNamed: true,
  };
  return { target, lock, marker, readAtMs: performance.now(), undecided: undefined };
}

/** The value of a marker may be a credential, so its row shows only the process that it names. */
export function markerSubject(
  marker: MarkerCandidate,
  server: ServerView,
  target: number,
): Subject {
  const gap = { kind: 'unknown', reason: 'not recognized as a lock' } as const;
  const title = 'not recognized, but may be a lock';
  const { ttlMs, process } = marker;
  const text = `has ${ttlMs === undefined ? 'no' : 'a long'} TTL, and a value that a lock could have`;
  return {
    target,
    marker,
    readAtMs: performance.now(),
    undecided: undefined,
    lock: {
      ref: { name: marker.name },
      state: ttlMs === undefined ? 'no-ttl' : 'held',
      recognition: {
        convention: unrecognized,
        title,
        confidence: 'low',
        candidates: [],
        forced: false,
      },
      mode: 'exclusive',
      holders: process === undefined ? gap : known([{ owner: process, place: gap, holds: 1 }]),
      lease: ttlMs === undefined ? { kind: 'never' } : { kind: 'ttl', ttlMs, grantedMs: gap },
      waiters: gap,
      fence: gap,
      heldForMs: gap,
      bounds: { held: atLeast(marker.idleMs) },
      helpers: [],
      notes: [marker.note ?? warning(ttlMs === undefined ? 'no-ttl' : 'long-ttl', text)],
      identity: undefined,
      server,
    },
  };
}

/** A record that only a sample has found. */
export function wantedSubject(
  { name, ttlMs, requests }: WantedRecord,
  server: ServerView,
  target: number,
): Subject {
  const text = isContested({ requests })
    ? 'clients keep failing to take it'
    : 'clients keep checking it';
  const marker = {
    name,
    ttlMs,
    holds: 'owner',
    note: warning(ttlMs === undefined ? 'no-ttl' : 'long-ttl', text),
    count: 1,
    family: name,
    role: 'member',
    isLikely: false,
    isNamed: true,
  } as const;
  const subject = markerSubject(marker, server, target);
  return { ...subject, lock: withRequests(subject.lock, requests) };
}
