/** The steps around the work for each fault, as they would appear in a file. Pure. */
import type { AimedRole } from '../../chaos/fault-table/server-command.ts';
import type { CoreFault } from '../../chaos/model/core.ts';
import type { HolderRelation } from '../../chaos/model/sql-work.ts';
import {
  isCustomFault,
  statementTraitsOf,
  traitsOf,
  type FaultWith,
} from '../../chaos/fault-table/table.ts';

export type WrittenSteps = readonly Readonly<Record<string, unknown>>[];

/** The workers in the order of their grants, and their `work` steps. */
export interface WorkSteps {
  readonly A: string;
  readonly B: string;
  /** A third holder, which gets the lock from B in `second` or `rest`. */
  readonly C?: string | undefined;
  /** Of A, before the fault. */
  readonly first: WrittenSteps;
  /** Of B, before A goes on. */
  readonly second: WrittenSteps;
  readonly rest: WrittenSteps;
}

/** One way in which a fault meets the two holders, such as "A is paused". Most faults have one. */
export interface Situation {
  readonly fault: string | undefined;
  /** The suffix of the generated scenario's name, as `pause` in `wallet.pause`. */
  readonly id: string;
  readonly title: string;
  /** What happens, such as "A is paused". The title of each order begins with it. */
  readonly event: string;
  /** How the work of A and B can interleave, provided that B gets the lock. */
  readonly relation: HolderRelation;
  /** The orders that have a cell of their own. See named-orders.ts. */
  readonly named?: 'every' | 'latest';
  /** It waits for A's lease, which therefore need not outlast a server fault. */
  readonly awaitsExpiry?: true;
  readonly stopsRenewal?: true;
  /** A stays paused throughout a server fault, which can take much longer than its lease. */
  readonly pausesForServers?: true;
  /** Without a lock service, it ends the database session in which A holds an advisory lock. */
  readonly endsSession?: true;
  readonly steps: (parts: WorkSteps) => WrittenSteps;
}

/** The event defaults to that in the table of faults, the title to the event, and the ID to the fault. */
type SituationDraft = Pick<Situation, 'steps'> & Partial<Situation>;

export const inTurnSituation: Situation = {
  fault: undefined,
  id: 'in-turn',
  title: 'A and B work in turn',
  event: 'A and B work in turn',
  relation: 'turns',
  steps: ({ A, B, first, second }) => [
    { [A]: 'acquire' },
    ...first,
    { [A]: 'release' },
    { [B]: 'acquire' },
    ...second,
    { [B]: 'release' },
  ],
};

function takeover({ B, second }: WorkSteps): WrittenSteps {
  return [
    { wait: { lock: 'absent', within: '3x lease' } },
    { [B]: { do: 'acquire', wait: '2x lease' } },
    ...second,
  ];
}

export function handOver(from: string, to: string): WrittenSteps {
  return [{ [from]: 'release', expect: {} }, { [to]: { do: 'acquire', wait: '2x lease' } }];
}

function begin({ A, first }: WorkSteps): WrittenSteps {
  return [{ [A]: 'acquire' }, ...first];
}

/** A's release may have any result, because it may have lost the lock or its connection. */
function finish({ A, B, C = B, rest }: WorkSteps, lastStep = {}): WrittenSteps {
  return [...rest, { [A]: 'release', expect: {} }, { [C]: 'release', ...lastStep }];
}

/** If the lock survives the fault, B is refused, and does no work. Otherwise both hold the lock. */
function serverFault(fault: string, options?: object): Situation['steps'] {
  return (parts) => [
    ...begin(parts),
    { [fault]: options ? { worker: parts.A, ...options } : parts.A },
    { [parts.B]: { do: 'acquire', optional: true } },
    ...parts.second,
    ...finish(parts, { expect: {} }),
  ];
}

/** A holds the lock when its member loses the quorum. The rest let its lease expire, and B takes over. */
function stranded(server: AimedRole): Situation['steps'] {
  return (parts) => [
    ...begin(parts),
    { partition: { worker: parts.A, server, lifetime: '6x lease' } },
    { wait: { lock: 'absent', within: '4x lease', cause: 'any' } },
    ...takeover(parts).slice(1),
    ...finish(parts),
    { end: `${parts.A}-partition` },
  ];
}

/** A cannot renew while the fault lasts. */
function outlasted(fault: string): SituationDraft {
  return {
    awaitsExpiry: true,
    steps: (parts) => [
      ...begin(parts),
      { [fault]: { worker: parts.A, lifetime: '6x lease' } },
      ...takeover(parts),
      { end: `${parts.A}-${fault}` },
      ...finish(parts),
    ],
  };
}

/** A gives up renewing after one renewal without an answer, and works on. */
function lostRenewal(fault: string): SituationDraft {
  return {
    awaitsExpiry: true,
    stopsRenewal: true,
    steps: (parts) => [
      ...begin(parts),
      { [fault]: { worker: parts.A, of: 'renew', lifetime: '6x lease' } },
      { [parts.A]: 'renew', expect: {} },
      { end: `${parts.A}-${fault}` },
      ...takeover(parts),
      ...finish(parts),
    ],
  };
}

const quorumPartitions: readonly SituationDraft[] = [
  {
    event: 'the leader is isolated',
    named: 'every',
    awaitsExpiry: true,
    steps: stranded('primary'),
  },
  {
    id: 'partition-follower',
    title: 'a follower is isolated while A works',
    event: 'a follower is isolated',
    awaitsExpiry: true,
    steps: stranded('replica'),
  },
];

/** The lease of the paused A ends, and B works. Then A goes on. */
function takeoverAndResumption(parts: WorkSteps, cause: 'expired' | 'any'): WrittenSteps {
  return [
    { wait: { lock: 'absent', within: '6x lease', cause } },
    ...takeover(parts).slice(1),
    { resume: parts.A },
    ...finish(parts),
  ];
}

/**
 * The fault occurs while A is paused, as it does for a program. While a server is down or after an election, the
 * servers cannot always show why a lease has ended.
 */
function duringPause(fault: string): SituationDraft {
  const lasts = traitsOf(fault).servers?.kind === 'lasting';
  return {
    named: 'every',
    awaitsExpiry: true,
    pausesForServers: true,
    steps: (parts) => [
      ...begin(parts),
      { pause: { worker: parts.A, lifetime: '120s' } },
      { [fault]: lasts ? { worker: parts.A, lifetime: '120s' } : parts.A },
      ...takeoverAndResumption(parts, 'any'),
      ...(lasts ? [{ end: `${parts.A}-${fault}` }] : []),
    ],
  };
}

const coreDrafts: Readonly<Record<CoreFault, SituationDraft>> = {
  pause: {
    named: 'every',
    awaitsExpiry: true,
    steps: (parts) => [
      ...begin(parts),
      { pause: { worker: parts.A, lifetime: '10x lease' } },
      ...takeoverAndResumption(parts, 'expired'),
    ],
  },
  'lose-replica': duringPause('lose-replica'),
  'lose-server': duringPause('lose-server'),
  'change-leader': duringPause('change-leader'),
  'lose-primary': {
    named: 'every',
    steps: (parts) => [
      { 'hold-replication': parts.A },
      ...begin(parts),
      { 'lose-primary': parts.A },
      { [parts.B]: 'acquire' },
      ...parts.second,
      ...finish(parts),
    ],
  },
  'lose-vote': {
    named: 'every',
    steps: (parts) => [
      ...begin(parts),
      { 'lose-vote': parts.A },
      { [parts.B]: 'acquire' },
      ...parts.second,
      ...finish(parts),
    ],
  },
};

type ClientFault = FaultWith<{ statements: object; servers: undefined }>;

/** A server fault needs an entry only if it differs from the default in `situationsOf`. */
const drafts: Readonly<Record<ClientFault, SituationDraft> & Record<string, SituationDraft>> = {
  ...coreDrafts,
  expiry: {
    title: "A's lease expires while it works",
    stopsRenewal: true,
    endsSession: true,
    awaitsExpiry: true,
    steps: (parts) => [...begin(parts), ...takeover(parts), ...finish(parts)],
  },
  crash: {
    relation: 'crash',
    named: 'every',
    awaitsExpiry: true,
    steps: (parts) => [
      ...begin(parts),
      { crash: parts.A },
      ...takeover(parts),
      { [parts.C ?? parts.B]: 'release' },
    ],
  },
  cut: { ...outlasted('cut'), endsSession: true },
  starve: outlasted('starve'),
  'lose-reply': lostRenewal('lose-reply'),
  'lose-request': lostRenewal('lose-request'),
  'clock-jump': { steps: serverFault('clock-jump', { by: '1h', way: 'forward' }) },
  'server-clock-jump': { steps: serverFault('server-clock-jump', { by: '1h' }) },
  failover: {
    title: 'a replica is promoted while A works',
    steps: serverFault('failover'),
  },
  'crash-primary': {
    named: 'latest',
    steps: serverFault('crash-primary'),
  },
  'freeze-primary': {
    named: 'latest',
    steps: serverFault('freeze-primary'),
  },
  // The isolated primary grants the lock to A, and its successor to B.
  partition: {
    named: 'every',
    steps: (parts) => [
      { partition: parts.A },
      ...begin(parts),
      { [parts.B]: 'acquire' },
      ...parts.second,
      ...finish(parts),
      { end: `${parts.A}-partition` },
    ],
  },
};

/** @param needsQuorum the servers grant a lock only with a majority */
export function situationsOf(
  fault: string | undefined,
  needsQuorum: boolean,
): readonly Situation[] {
  if (fault === undefined) return [inTurnSituation];
  const { event } = statementTraitsOf(fault);
  const own = isCustomFault(fault) ? undefined : drafts[fault];
  const draft: SituationDraft = own ?? {
    ...(isCustomFault(fault) && { named: 'every' }),
    steps: serverFault(fault),
  };
  return (fault === 'partition' && needsQuorum ? quorumPartitions : [draft]).map((one) => ({
    fault,
    id: fault,
    event,
    title: one.event ?? event,
    relation: 'overlap',
    ...one,
  }));
}
