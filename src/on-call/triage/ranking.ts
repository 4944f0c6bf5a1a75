/** The order of the rows of `ls --stuck`. Pure. */
import { isContested } from '../../locks/model/requests.ts';
import { firstWorker, ownerTurns } from './by-owner.ts';
import type { Subject } from './observe.ts';
import {
  hasOwnDemand,
  peerTtlsOf,
  suspicionOf,
  suspicionOfMarkers,
  tierOf,
  tierOfMarker,
} from './suspicion.ts';
import { verdictOf } from './verdict.ts';

/** Each lock is compared with this many others. */
const maxPeers = 200;
const verdictTiers = { stuck: 20, suspect: 10 } as const;

type Place = Readonly<Record<'tier' | 'score', number>>;

function byPlace(a: Place, b: Place): number {
  return b.tier - a.tier || b.score - a.score;
}

/** A record that clients fail to take is a lock, whatever its format. */
function mayBeData({ marker, lock }: Subject): boolean {
  return marker !== undefined && !isContested(lock);
}

/** Stuck and then suspect locks come first, in their order. The others follow by tier, and then by suspicion. */
export function ranked<S extends Subject>(subjects: readonly S[]): readonly S[] {
  const peers = peerTtlsOf(subjects.slice(-maxPeers));
  const markers = suspicionOfMarkers(subjects.filter(mayBeData));
  const placeOf = (subject: Subject): Place => {
    if (subject.marker !== undefined)
      return { tier: tierOfMarker(subject), score: markers.get(subject) ?? suspicionOf(subject) };
    const { verdict } = verdictOf(subject);
    if (verdict !== 'undecided') return { tier: verdictTiers[verdict], score: 0 };
    // Locks that differ only by the moment of their read keep their order.
    return { tier: tierOf(subject), score: Math.round(20 * suspicionOf(subject, peers)) / 20 };
  };
  const inTurn = ownerTurns();
  return subjects
    .map((subject) => ({ subject, ...placeOf(subject) }))
    .sort(byPlace)
    .map((one) =>
      one.tier >= verdictTiers.suspect
        ? one
        : { ...one, score: inTurn(firstWorker(one.subject.lock), one.score) },
    )
    .sort(byPlace)
    .map(({ subject }) => subject);
}

/** The first locks of a ranking. Below the leading ones, a lock that clients wait for displaces one that nobody wants. */
export function firstRanked(ranking: readonly Subject[], count: number): readonly Subject[] {
  const claims = ranking.filter(
    (one, at) => at < count / 2 || hasOwnDemand(one.lock) || verdictOf(one).verdict !== 'undecided',
  );
  const kept = new Set([...new Set([...claims, ...ranking])].slice(0, count));
  return ranking.filter((one) => kept.has(one));
}
