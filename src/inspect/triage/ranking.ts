/** The order of the rows of `ls --stuck`. Pure. */
import { unrecognized, type Marker, type ServerView } from '../../domain/lock/lock.ts';
import { atLeast } from '../../domain/lock/times.ts';
import { doubtOf } from '../../locks/markers.ts';
import type { Subject } from './observe.ts';
import { peerTtlsOf, suspicionOf, suspicionOfMarker, tierOf, tierOfMarker } from './suspicion.ts';
import { verdictOf } from './verdict.ts';
import { warning } from '../../domain/lock/diagnosis.ts';

/** Each lock is compared with this many others. */
const maxPeers = 200;

/** Stuck locks keep their order, and come first. The others follow by tier, and then by suspicion. */
export function ranked<S extends Subject>(subjects: readonly S[]): readonly S[] {
  const peers = peerTtlsOf(subjects.slice(-maxPeers));
  const markers = subjects.filter(({ marker }) => marker !== undefined);
  const placeOf = (subject: Subject): { tier: number; score: number } => {
    if (subject.marker !== undefined)
      return { tier: tierOfMarker(subject), score: suspicionOfMarker(subject, markers) };
    if (verdictOf(subject).verdict === 'stuck') return { tier: Number.MAX_VALUE, score: 0 };
    // Locks that differ only by the moment of their read keep their order.
    return { tier: tierOf(subject), score: Math.round(20 * suspicionOf(subject, peers)) / 20 };
  };
  return subjects
    .map((subject) => ({ subject, ...placeOf(subject) }))
    .sort((a, b) => b.tier - a.tier || b.score - a.score)
    .map(({ subject }) => subject);
}

const maxSignsOfData = 2.5;

/** Call it after the search for waiters. Other markers are only named below the table. */
export function deservesRow(subject: Subject): boolean {
  const { marker } = subject;
  return (
    marker === undefined ||
    tierOfMarker(subject) > 0 ||
    (!marker.isSpare && doubtOf(marker) <= maxSignsOfData)
  );
}

/** The value of a marker may be a credential, so its row has no owner. */
export function markerSubject(marker: Marker, server: ServerView, target: number): Subject {
  const gap = { kind: 'unknown', reason: 'not recognized as a lock' } as const;
  const title = 'not recognized, but may be a lock';
  const { ttlMs } = marker;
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
      holders: gap,
      lease: ttlMs === undefined ? { kind: 'never' } : { kind: 'ttl', ttlMs, grantedMs: gap },
      waiters: gap,
      fence: gap,
      heldForMs: gap,
      bounds: { held: atLeast(marker.idleMs) },
      helpers: [],
      notes: [warning(ttlMs === undefined ? 'no-ttl' : 'long-ttl', text)],
      identity: undefined,
      server,
    },
  };
}
