/** Writes the steps of each situation for the user's statements, as they would appear in a file. Pure. */
import type { SituationFault } from '../../domain/run/sql-work.ts';
import type { CompiledWork } from '../work/compile.ts';
import { endOfWork, overlapsOf, placesOf, type Overlap, type WorkPlace } from '../work/overlaps.ts';
import type { AimedRole } from '../../domain/run/server-command.ts';

type Steps = readonly Readonly<Record<string, unknown>>[];

export interface GeneratedScript {
  /** Unique among the scripts of one fault. */
  readonly id: string;
  readonly title: string;
  readonly steps: Steps;
  /** It waits for A's lease, which therefore need not outlast its server fault. */
  readonly awaitsExpiry?: true;
}

export const inTurnScript: GeneratedScript = {
  id: 'in-turn',
  title: 'A and B work in turn',
  steps: [
    { A: 'acquire' },
    { A: 'work', expect: { accepted: true } },
    { A: 'release' },
    { B: 'acquire' },
    { B: 'work' },
    { B: 'release' },
  ],
};

const takeover: Steps = [
  { wait: { lock: 'absent', within: '3x lease' } },
  { B: { do: 'acquire', wait: '2x lease' } },
];

/** A fault of the context may do anything, so it gets every order. */
export function customScripts(fault: string, work: CompiledWork): readonly GeneratedScript[] {
  return overlapsOf(placesOf(work)).map((overlap) =>
    serverScript(fault, overlap, named(`${fault} begins`, overlap)),
  );
}

/** @param needsQuorum the servers grant a lock only with a majority */
export function scriptsFor(
  fault: SituationFault,
  work: CompiledWork,
  needsQuorum: boolean,
): readonly GeneratedScript[] {
  const places = placesOf(work);
  const every = overlapsOf(places);
  // A has done the most that it can do without finishing.
  const latest = every.filter(({ a }) => a === places.at(-1));
  const one = latest.slice(-1);
  switch (fault) {
    case 'pause':
      return every.map(pauseScript);
    case 'expiry':
      return one.map(expiryScript);
    case 'crash':
      return work.items.map((_, index) => crashScript(index + 1));
    case 'lose-primary':
      return every.map(lostPrimaryScript);
    case 'partition':
      return needsQuorum ? strandedScripts(every, one) : every.map(splitBrainScript);
    case 'lose-replica':
      return [lostReplicaScript];
    // These faults may lose the lock.
    case 'crash-primary':
      return latest.map((overlap) =>
        serverScript(fault, overlap, named('the primary crashes', overlap)),
      );
    case 'freeze-primary':
      return latest.map((overlap) =>
        serverScript(fault, overlap, named('the primary freezes', overlap)),
      );
    // These keep the lock, so B is refused wherever it would stop.
    case 'failover':
      return one.map((overlap) =>
        serverScript(fault, overlap, { id: '', title: 'a replica is promoted while A works' }),
      );
    case 'change-leader':
      return one.map((overlap) =>
        serverScript(fault, overlap, { id: '', title: 'the leader changes while A works' }),
      );
  }
}

function named(event: string, { a, b }: Overlap): Omit<GeneratedScript, 'steps'> {
  const resumes =
    b.next === undefined ? 'after B' : `before B's ${b.next.replace('statement ', '')}`;
  return { id: `${a.id}-${b.id}`, title: `${event} before ${a.next ?? ''}, A resumes ${resumes}` };
}

function workTo(worker: string, place: WorkPlace): Steps {
  if (place.stop === undefined) return [];
  return [{ [worker]: place === endOfWork ? 'work' : { work: Number(place.stop) || place.stop } }];
}

/** Both finish. A's release may have any result, because it may have lost the lock or its connection. */
function finish({ b }: Overlap): Steps {
  return [{ A: 'work' }, ...(b === endOfWork ? [] : [{ B: 'work' }]), { A: 'release', expect: {} }];
}

function pauseScript(overlap: Overlap): GeneratedScript {
  return {
    ...named('A is paused', overlap),
    steps: [
      { A: 'acquire' },
      ...workTo('A', overlap.a),
      { pause: { worker: 'A', lifetime: '6x lease' } },
      ...takeover,
      ...workTo('B', overlap.b),
      { resume: 'A' },
      ...finish(overlap),
      { B: 'release' },
    ],
  };
}

function expiryScript(overlap: Overlap): GeneratedScript {
  return {
    id: '',
    title: "A's lease expires while it works",
    steps: [
      { A: 'acquire' },
      ...workTo('A', overlap.a),
      ...takeover,
      ...workTo('B', overlap.b),
      ...finish(overlap),
      { B: 'release' },
    ],
  };
}

function crashScript(item: number): GeneratedScript {
  return {
    id: String(item),
    title: `A crashes after statement ${item}`,
    steps: [
      { A: 'acquire' },
      { A: { work: item } },
      { crash: 'A' },
      ...takeover,
      { B: 'work' },
      { B: 'release' },
    ],
  };
}

function lostPrimaryScript(overlap: Overlap): GeneratedScript {
  return {
    ...named('the primary is lost', overlap),
    steps: [
      { 'hold-replication': 'A' },
      { A: 'acquire' },
      ...workTo('A', overlap.a),
      { 'lose-primary': 'A' },
      { B: 'acquire' },
      ...workTo('B', overlap.b),
      ...finish(overlap),
      { B: 'release' },
    ],
  };
}

/** The isolated primary grants the lock to A, and its successor to B. */
function splitBrainScript(overlap: Overlap): GeneratedScript {
  return {
    ...named('the isolated primary is replaced', overlap),
    steps: [
      { partition: 'A' },
      { A: 'acquire' },
      ...workTo('A', overlap.a),
      { B: 'acquire' },
      ...workTo('B', overlap.b),
      ...finish(overlap),
      { B: 'release' },
      { end: 'A-partition' },
    ],
  };
}

/** A holds the lock when its member loses the quorum. The rest let its lease expire, and B takes over. */
function strandedScripts(
  every: readonly Overlap[],
  one: readonly Overlap[],
): readonly GeneratedScript[] {
  const script = (server: AimedRole, overlap: Overlap): Omit<GeneratedScript, 'id' | 'title'> => ({
    awaitsExpiry: true,
    steps: [
      { A: 'acquire' },
      ...workTo('A', overlap.a),
      { partition: { worker: 'A', server, lifetime: '6x lease' } },
      { wait: { lock: 'absent', within: '4x lease', cause: 'any' } },
      { B: { do: 'acquire', wait: '2x lease' } },
      ...workTo('B', overlap.b),
      ...finish(overlap),
      { B: 'release' },
      { end: 'A-partition' },
    ],
  });
  return [
    ...every.map((overlap) => ({
      ...named('the leader is isolated', overlap),
      ...script('primary', overlap),
    })),
    ...one.map((overlap) => ({
      id: 'follower',
      title: 'a follower is isolated while A works',
      ...script('replica', overlap),
    })),
  ];
}

const lostReplicaScript: GeneratedScript = {
  id: '',
  title: 'a replica is lost',
  steps: [{ 'lose-replica': 'A' }, ...inTurnScript.steps, { end: 'A-lose-replica' }],
};

/** If the lock survives the fault, B is refused, and does no work. Otherwise both hold the lock. */
function serverScript(
  fault: string,
  overlap: Overlap,
  name: Omit<GeneratedScript, 'steps'>,
): GeneratedScript {
  return {
    ...name,
    steps: [
      { A: 'acquire' },
      ...workTo('A', overlap.a),
      { [fault]: 'A' },
      { B: { do: 'acquire', optional: true } },
      ...workTo('B', overlap.b),
      ...finish(overlap),
      { B: 'release', expect: {} },
    ],
  };
}
