/** The rows of the faults that act on the lock servers. `test` runs them in this order. */
import { stepOnly } from './client-faults.ts';
import type { FaultTraits, LiveNeed, LivePlace, ServerTraits, TestTraits } from './traits.ts';

/** A primary with two replicas, or an ensemble that keeps its quorum without one member. */
export const minServers = 3;

/** It sends requests to the servers, and takes none of them down. */
const byRequest: ServerTraits = {
  kind: 'instant',
  runsInLab: true,
  live: () => [],
  needsServers: undefined,
  needsReplica: false,
  needsMovableClocks: false,
  preparedBy: undefined,
  replacesPrimary: false,
  endsLeases: false,
  losesQuorum: false,
};

const endingStep = { ...stepOnly, mayEndLock: true } as const;

function labOnly(reason: string): ServerTraits {
  return { ...byRequest, needsServers: 1, live: () => reason };
}

function serverTrials(heading: string): TestTraits {
  return {
    heading,
    need: 'failover',
    isDefault: false,
    needsLock: true,
    aborts: undefined,
    testsClient: false,
    formOf: undefined,
    fitsOnlySome: false,
  };
}

function promotion({ lacksElection }: LivePlace): readonly LiveNeed[] {
  return lacksElection ? ['promote'] : [];
}

export const serverFaultRows = {
  'lose-replica': {
    servers: {
      kind: 'lasting',
      runsInLab: true,
      live: () => ['kill', 'start'],
      needsServers: minServers,
      needsReplica: true,
      needsMovableClocks: false,
      preparedBy: undefined,
      replacesPrimary: false,
      endsLeases: false,
      losesQuorum: false,
    },
    isStep: true,
    mayEndLock: true,
    statements: { event: 'a replica is lost', position: 4, isDefault: true },
    test: {
      ...serverTrials('Replica lost, and A paused before'),
      formOf: 'pause',
      sharesOutage: true,
    },
    standsFor: ['replica loss'],
    points: [],
  },
  'lose-primary': {
    servers: {
      kind: 'instant',
      runsInLab: true,
      live: (place) => ['destructive', 'kill', 'start', 'freeze', 'thaw', ...promotion(place)],
      needsServers: minServers,
      needsReplica: true,
      needsMovableClocks: false,
      preparedBy: 'hold-replication',
      replacesPrimary: true,
      endsLeases: false,
      losesQuorum: false,
    },
    isStep: true,
    mayEndLock: true,
    statements: { event: 'the primary is lost', position: 9, isDefault: true },
    test: serverTrials('Primary lost before'),
    standsFor: ['failover'],
    points: ['failover'],
  },
  'lose-server': {
    servers: {
      ...labOnly(
        "a live server could restart without its latest writes, and give another client's lock a second holder",
      ),
      kind: 'lasting',
      needsServers: minServers,
    },
    isStep: true,
    mayEndLock: true,
    statements: { event: 'a server is lost', position: 22, isDefault: true },
    test: { ...serverTrials('Server lost, and A paused before'), formOf: 'pause' },
    standsFor: ['replica loss'],
    points: [],
  },
  'lose-vote': {
    servers: {
      ...labOnly("on live servers, this fault would also delete other clients' data"),
      needsServers: minServers,
    },
    isStep: true,
    mayEndLock: true,
    statements: {
      event: 'a server of a bare majority restarts empty',
      position: 23,
      isDefault: true,
    },
    test: serverTrials('Server of a bare majority restarted empty before'),
    standsFor: ['failover'],
    points: ['failover'],
  },
  // The next three keep a lock that was replicated, so a pass does not stand for a failover.
  'crash-primary': {
    servers: {
      kind: 'instant',
      runsInLab: true,
      live: () => ['kill'],
      needsServers: minServers,
      needsReplica: false,
      needsMovableClocks: false,
      preparedBy: undefined,
      replacesPrimary: true,
      endsLeases: false,
      losesQuorum: false,
    },
    isStep: true,
    mayEndLock: true,
    statements: { event: 'the primary crashes', position: 7, isDefault: true },
    test: serverTrials('Primary crashed before'),
    standsFor: [],
    points: ['failover'],
  },
  'freeze-primary': {
    servers: {
      kind: 'instant',
      runsInLab: true,
      live: (place) => ['destructive', 'freeze', 'thaw', ...promotion(place)],
      needsServers: minServers,
      needsReplica: true,
      needsMovableClocks: false,
      preparedBy: undefined,
      replacesPrimary: true,
      endsLeases: false,
      losesQuorum: false,
    },
    isStep: true,
    mayEndLock: true,
    statements: { event: 'the primary freezes', position: 8, isDefault: true },
    test: serverTrials('Primary frozen before'),
    standsFor: [],
    points: ['failover'],
  },
  failover: {
    servers: {
      kind: 'instant',
      runsInLab: true,
      live({ lacksElection, switchesWithoutLoss, hasFailoverCommand }) {
        if (lacksElection === true || hasFailoverCommand) return ['destructive', 'failover'];
        return switchesWithoutLoss ? [] : ['destructive'];
      },
      needsServers: minServers,
      needsReplica: false,
      needsMovableClocks: false,
      preparedBy: undefined,
      replacesPrimary: true,
      endsLeases: false,
      losesQuorum: false,
    },
    isStep: true,
    mayEndLock: true,
    statements: { event: 'a replica is promoted', position: 5, isDefault: true },
    test: serverTrials('Planned switchover before'),
    standsFor: [],
    points: ['failover'],
  },
  'change-leader': {
    servers: {
      kind: 'instant',
      runsInLab: true,
      live: ({ movesLeaderByRequest }) => (movesLeaderByRequest ? [] : ['kill', 'start']),
      needsServers: minServers,
      needsReplica: false,
      needsMovableClocks: false,
      preparedBy: undefined,
      replacesPrimary: false,
      endsLeases: false,
      losesQuorum: false,
    },
    isStep: true,
    mayEndLock: true,
    statements: { event: 'the leader changes', position: 6, isDefault: true },
    test: { ...serverTrials('Leader changed, and A paused before'), formOf: 'pause' },
    standsFor: ['failover'],
    points: ['failover'],
  },
  partition: {
    servers: {
      kind: 'lasting',
      runsInLab: false,
      live: () => ['destructive', 'isolate', 'rejoin'],
      needsServers: minServers,
      needsReplica: true,
      needsMovableClocks: false,
      preparedBy: undefined,
      replacesPrimary: true,
      endsLeases: true,
      losesQuorum: false,
    },
    isStep: true,
    mayEndLock: true,
    statements: { event: 'the isolated primary is replaced', position: 10, isDefault: true },
    test: serverTrials('Cluster partitioned before'),
    standsFor: ['failover'],
    points: ['failover'],
  },
  'hold-replication': {
    ...endingStep,
    servers: {
      kind: 'lasting',
      runsInLab: true,
      live: () => ['destructive', 'freeze', 'thaw'],
      needsServers: minServers,
      needsReplica: true,
      needsMovableClocks: false,
      preparedBy: undefined,
      replacesPrimary: false,
      endsLeases: false,
      losesQuorum: false,
    },
  },
  'lose-quorum': {
    ...endingStep,
    servers: {
      kind: 'instant',
      runsInLab: true,
      live: () => ['kill', 'start'],
      needsServers: minServers,
      needsReplica: false,
      needsMovableClocks: false,
      preparedBy: undefined,
      replacesPrimary: false,
      endsLeases: false,
      losesQuorum: true,
    },
  },
  'remove-record': {
    ...endingStep,
    statements: { event: 'the lock is deleted', position: 19, isDefault: false },
    servers: byRequest,
  },
  'revoke-lease': {
    ...endingStep,
    statements: { event: "A's lease is revoked", position: 18, isDefault: false },
    servers: byRequest,
  },
  'expire-session': {
    ...endingStep,
    statements: { event: "A's session expires", position: 17, isDefault: false },
    servers: byRequest,
  },
  'kill-connections': { ...stepOnly, servers: byRequest },
  'retry-herd': { ...stepOnly, servers: { ...byRequest, kind: 'lasting' } },
  'pause-writes': {
    ...stepOnly,
    servers: {
      ...byRequest,
      needsServers: 1,
      live: ({ replacesPausedPrimary }) => (replacesPausedPrimary ? ['destructive'] : []),
    },
  },
  'migrate-slot': {
    ...stepOnly,
    servers: {
      ...byRequest,
      kind: 'lasting',
      needsServers: minServers,
      live: () => ['destructive'],
    },
  },
  'restart-empty': {
    ...endingStep,
    statements: { event: 'the server restarts without data', position: 21, isDefault: false },
    servers: labOnly("on a live server, this fault would also delete other clients' data"),
  },
  'keep-data': {
    ...stepOnly,
    servers: labOnly(
      "this step prepares restart-older, which would lose other clients' writes on a live server",
    ),
  },
  'restart-older': {
    ...endingStep,
    servers: labOnly("on a live server, this fault would also lose other clients' writes"),
  },
  evict: {
    ...endingStep,
    statements: { event: 'the lock is evicted', position: 16, isDefault: false },
    servers: labOnly("on a live server, this fault would also evict other clients' locks"),
  },
  'fill-memory': {
    ...stepOnly,
    servers: {
      ...labOnly("on a live server, this fault would also reject other clients' writes"),
      kind: 'lasting',
    },
  },
  'server-clock-jump': {
    ...endingStep,
    statements: { event: "the server's clock jumps", position: 20, isDefault: false },
    servers: {
      ...labOnly("on a live server, this fault would also expire other clients' keys"),
      needsMovableClocks: true,
    },
  },
} as const satisfies Record<string, FaultTraits & { readonly servers: ServerTraits }>;

type CompleteRow = { readonly [Column in keyof FaultTraits]: NonNullable<FaultTraits[Column]> };

/** The row of a fault that a context defines. Its effect is unknown, so it stands for no situation. */
export function customFaultRow(name: string): CompleteRow {
  return {
    servers: {
      kind: 'lasting',
      runsInLab: false,
      live: () => ['destructive'],
      needsServers: 1,
      needsReplica: false,
      needsMovableClocks: false,
      preparedBy: undefined,
      replacesPrimary: false,
      endsLeases: true,
      losesQuorum: false,
    },
    isStep: true,
    mayEndLock: true,
    statements: { event: `${name} begins`, position: Infinity, isDefault: true },
    test: serverTrials(`${name} began before`),
    standsFor: [],
    points: [],
  };
}
