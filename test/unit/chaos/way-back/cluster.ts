/**
 * A cluster on a virtual clock. A Redis server that restarts is empty, whatever it reports,
 * and its replicas copy that. Only `fixed` and `ensemble` have disks. It catches up with the clock whenever it is used.
 */
import { stringToText } from '../../../../src/base/domain/text.ts';
import { slotOf } from '../../../../src/systems/redis/client/hash-slot.ts';

/** `moving` has an address that `promote` moves. `fixed` has no `promote`, but append-only files. */
export const topologies = ['sentinel', 'cluster', 'moving', 'fixed', 'ensemble'] as const;
export type Topology = (typeof topologies)[number];

export const addressPort = 100;
export const sentinelPorts = [201, 202, 203];
export const lastSlot = 16_383;
const tickMs = 100;
const syncMs = 300;
/** Sentinel demotes an old primary long after it has repointed the replicas. */
const repointMs = { replica: 500, primary: 2500 };

export type Data = ReadonlyMap<string, { readonly value: string; readonly expiresMs: number }>;

let lastId = 0;
const newId = () => String((lastId += 1)).padStart(40, 'a');

export class Server {
  readonly nodeId = newId();
  runId = newId();
  replicationId = newId();
  before: { replicationId: string; offset: number } | undefined;
  offset = 0;
  data: Data = new Map();
  follows: Server | undefined;
  /** Whom it follows after a restart. */
  savedFollows: Server | undefined;
  isLinked = false;
  /** Since when it could have followed, or since when it has followed the wrong server. */
  linkableSinceMs = 0;
  astraySinceMs = 0;
  startedMs = -3_600_000;
  pausedUntilMs = 0;
  answeredMs = performance.now();
  /** When it last had everything that its primary had. */
  syncedMs = performance.now();
  isDead = false;
  isFrozen = false;
  isIsolated = false;
  hasOwnFault = false;
  /** What its primary could not send it, because it is frozen. */
  unsentBytes = 0;
  readonly name: string;
  readonly port: number;

  constructor(port: number) {
    this.name = `r${port}`;
    this.port = port;
  }

  get answers() {
    return !this.isDead && !this.isFrozen;
  }

  get reachesPeers() {
    return this.answers && !this.isIsolated;
  }

  follow(primary: Server | undefined) {
    if (primary === this.follows) return;
    if (primary === undefined) {
      this.before = { replicationId: this.replicationId, offset: this.offset };
      this.replicationId = newId();
    }
    this.follows = primary;
    this.isLinked = false;
    this.linkableSinceMs = performance.now();
  }
}

export interface Shard {
  readonly members: readonly Server[];
  /** The server to which clients are led. */
  primary: Server;
  missedSinceMs: number;
}

export class SimulatedCluster {
  readonly topology: Topology;
  readonly servers: readonly Server[];
  readonly shards: readonly Shard[];
  readonly changedSettings: string[] = [];
  /** The lines of INFO for links whose replica is gone. */
  staleLinks: readonly string[] = [];
  readonly movedSlots = new Map<number, Shard>();
  migration:
    | { slot: number; leaving?: Server | undefined; arriving?: Server | undefined }
    | undefined;
  /** False: the cluster elects nobody by itself, and a `promote` command fails. */
  failsOver = true;
  obeysForcedFailover = true;
  sentinelsAnswer = true;
  detectionMs = 1000;
  /** `freeze` also pauses a sentinel, and none then acts until 30 s after the `thaw`. */
  pausesSentinels = false;
  tiltedUntilMs = 0;
  /** A supervisor restarts a server that has been dead for this long. */
  restartsDeadAfterMs = Infinity;
  /** A health check restarts a server that has been frozen for this long. */
  restartsFrozenAfterMs = Infinity;
  /** A server that restarts has its data. */
  hasDisks: boolean;
  /** As after CONFIG SET, which a restart undoes. */
  reportsLogs: boolean;
  /** The longest time for which a primary accepted writes that its successor lacks. */
  lostWritesMs = 0;
  #nowMs = performance.now();

  constructor(topology: Topology) {
    this.topology = topology;
    this.hasDisks = this.reportsLogs = topology === 'fixed' || topology === 'ensemble';
    const [count, size] = topology === 'cluster' ? [3, 2] : [1, 3];
    this.servers = Array.from({ length: count * size }, (_, at) => new Server(at + 1));
    this.shards = Array.from({ length: count }, (_, at) => {
      const members = this.servers.slice(at * size, (at + 1) * size);
      const [primary = new Server(0), ...replicas] = members;
      for (const one of replicas)
        Object.assign(one, { follows: primary, savedFollows: primary, isLinked: true });
      return { members, primary, missedSinceMs: 0 };
    });
    for (const { primary } of this.shards) this.write(primary, `canary of ${primary.name}`, 'x');
  }

  get isEnsemble() {
    return this.topology === 'ensemble';
  }

  shardOf(server: Server): Shard {
    return found(this.shards.find(({ members }) => members.includes(server)));
  }

  slotOf(key: string): number {
    return slotOf(stringToText(key));
  }

  shardOfSlot(slot: number): Shard {
    const home = Math.floor((slot * this.shards.length) / (lastSlot + 1));
    return this.movedSlots.get(slot) ?? found(this.shards[home]);
  }

  /** The server that takes a client's request for this key now, if any. */
  primaryFor(key: string): Server | undefined {
    this.catchUp();
    const { primary } = this.shardOfSlot(this.slotOf(key));
    const serves = this.isEnsemble ? this.hasQuorum(primary) : primary.follows === undefined;
    return primary.answers && serves ? primary : undefined;
  }

  hasQuorum(server: Server): boolean {
    return server.reachesPeers && this.servers.filter((one) => one.reachesPeers).length >= 2;
  }

  read(server: Server, key: string): string | undefined {
    const entry = server.data.get(key);
    return entry && entry.expiresMs > performance.now() ? entry.value : undefined;
  }

  /** @param value undefined deletes the key */
  write(server: Server, key: string, value: string | undefined, ttlMs = Infinity, bytes = 1) {
    const data = new Map(server.data);
    if (value === undefined) data.delete(key);
    else data.set(key, { value, expiresMs: performance.now() + ttlMs });
    server.data = data;
    server.offset += bytes;
    for (const one of this.replicasOf(server)) {
      if (one.reachesPeers && server.reachesPeers) copy(server, one);
      else one.unsentBytes += bytes;
    }
  }

  /** A primary lists a replica that is frozen or cut off. */
  replicasOf(server: Server): Server[] {
    return this.servers.filter((one) => one.follows === server && one.isLinked && !one.isDead);
  }

  start(server: Server) {
    if (!server.isDead) return;
    // A member of an ensemble that has lost its log wins no election.
    const shard = this.shardOf(server);
    if (this.isEnsemble && !this.hasDisks && shard.primary === server)
      this.promote(found(this.successorIn(shard)));
    Object.assign(server, {
      isDead: false,
      isFrozen: false,
      runId: newId(),
      replicationId: newId(),
      before: undefined,
      offset: 0,
      data: this.hasDisks ? server.data : new Map(),
      follows: server.savedFollows,
      isLinked: false,
      linkableSinceMs: performance.now(),
      astraySinceMs: performance.now(),
      startedMs: performance.now(),
    });
  }

  promote(server: Server) {
    server.follow(undefined);
    const shard = this.shardOf(server);
    if (shard.primary !== server)
      this.lostWritesMs = Math.max(this.lostWritesMs, shard.primary.answeredMs - server.syncedMs);
    shard.primary = server;
    if (this.#elects) server.savedFollows = undefined;
  }

  /** The replica that an election would choose. */
  successorIn({ members, primary }: Shard): Server | undefined {
    return members
      .filter((one) => one !== primary && one.reachesPeers && one.follows !== undefined)
      .toSorted((a, b) => b.offset - a.offset)[0];
  }

  catchUp() {
    while (this.#nowMs + tickMs <= performance.now()) {
      this.#nowMs += tickMs;
      for (const server of this.servers) this.#supervise(server);
      for (const shard of this.shards) this.#elect(shard);
      for (const server of this.servers) this.#replicate(server);
    }
  }

  isWhole(): boolean {
    this.catchUp();
    const isHealthy = (one: Server) => {
      const { primary } = this.shardOf(one);
      const hasRole =
        one === primary
          ? !one.follows
          : one.isLinked && one.replicationId === primary.replicationId;
      return hasRole && one.reachesPeers && !one.hasOwnFault;
    };
    return this.servers.every(isHealthy) && !this.migration?.leaving && !this.migration?.arriving;
  }

  hasCanary(): boolean {
    const isWhole = this.isWhole();
    return this.shards.every(({ members }) => {
      const has = (one: Server) =>
        (this.hasDisks || !one.isDead) && one.data.has(`canary of ${members[0]?.name}`);
      return isWhole ? members.every(has) : members.some(has);
    });
  }

  get #elects() {
    return this.topology !== 'moving' && this.topology !== 'fixed';
  }

  #supervise(server: Server) {
    if (server.answers) server.answeredMs = this.#nowMs;
    const limitMs = server.isDead ? this.restartsDeadAfterMs : this.restartsFrozenAfterMs;
    if (server.answers || this.#nowMs - server.answeredMs < limitMs) return;
    server.isDead = true;
    this.start(server);
    server.startedMs = this.#nowMs;
  }

  #elect(shard: Shard) {
    if (!this.#elects) return;
    if (shard.primary.reachesPeers) shard.missedSinceMs = this.#nowMs;
    const successor = this.successorIn(shard);
    const isActive = this.failsOver && this.#nowMs >= this.tiltedUntilMs;
    const isDue = isActive && this.#nowMs - shard.missedSinceMs > this.detectionMs;
    if (isDue && successor && (!this.isEnsemble || this.hasQuorum(successor)))
      this.promote(successor);
    this.#repoint(shard);
  }

  #repoint(shard: Shard) {
    for (const one of shard.members) {
      const isAstray = one !== shard.primary && one.follows !== shard.primary;
      if (!isAstray || !one.reachesPeers || !shard.primary.reachesPeers)
        one.astraySinceMs = this.#nowMs;
      if (this.#nowMs - one.astraySinceMs > repointMs[one.follows ? 'replica' : 'primary']) {
        one.follow(shard.primary);
        one.savedFollows = shard.primary;
      }
    }
  }

  #replicate(server: Server) {
    const primary = server.follows;
    if (primary === undefined || !server.answers) return;
    const hasSource = !primary.isDead && (primary.follows === undefined || primary.isLinked);
    if (!hasSource) server.isLinked = false;
    if (!hasSource || !primary.reachesPeers || server.isIsolated) {
      server.linkableSinceMs = this.#nowMs;
      return;
    }
    // A primary that has restarted since the last tick has closed the link.
    if (primary.startedMs > server.linkableSinceMs) {
      server.isLinked = false;
      server.linkableSinceMs = primary.startedMs;
    }
    server.isLinked ||= this.#nowMs - server.linkableSinceMs >= syncMs;
    if (!server.isLinked) return;
    copy(primary, server);
    server.syncedMs = this.#nowMs;
  }
}

function copy({ data, offset, replicationId }: Server, replica: Server) {
  Object.assign(replica, { data, offset, replicationId, unsentBytes: 0 });
}

export function found<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('the simulation lacks a server');
  return value;
}
