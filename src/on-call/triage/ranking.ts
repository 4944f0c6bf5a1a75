/** The order of the rows of `ls --stuck`. Pure. */
import type { Subject } from './observe.ts';
import { peerTtlsOf, suspicionOf, suspicionOfMarkers, tierOf, tierOfMarker } from './suspicion.ts';
import { verdictOf } from './verdict.ts';

/** Each lock is compared with this many others. */
const maxPeers = 200;

/** Stuck locks keep their order, and come first. The others follow by tier, and then by suspicion. */
export function ranked<S extends Subject>(subjects: readonly S[]): readonly S[] {
  const peers = peerTtlsOf(subjects.slice(-maxPeers));
  const markers = suspicionOfMarkers(subjects.filter(({ marker }) => marker !== undefined));
  const placeOf = (subject: Subject): { tier: number; score: number } => {
    if (subject.marker !== undefined)
      return { tier: tierOfMarker(subject), score: markers.get(subject) ?? 0 };
    if (verdictOf(subject).verdict === 'stuck') return { tier: Number.MAX_VALUE, score: 0 };
    // Locks that differ only by the moment of their read keep their order.
    return { tier: tierOf(subject), score: Math.round(20 * suspicionOf(subject, peers)) / 20 };
  };
  return subjects
    .map((subject) => ({ subject, ...placeOf(subject) }))
    .sort((a, b) => b.tier - a.tier || b.score - a.score)
    .map(({ subject }) => subject);
}
