/**
 * Prometheus metrics for a watch. Labels are the target and lock group, never an owner. A value
 * that was not measured has no series instead of being 0.
 */
import { Counter, Gauge, type Registry } from 'prom-client';
import { groupBy } from '../../base/domain/group-by.ts';
import { valueOf } from '../../base/domain/known.ts';
import { isElection } from '../../locks/model/diagnosis.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { type Change, type ChangeKind, isHandOver, waiterCount } from '../watch/changes.ts';
import type { Memory, Observation, Track } from '../watch/observation.ts';
import type { SameOwner } from '../recordings/summary/holds.ts';
import type { LockGroups } from '../watch/lock-groups.ts';

const byGroup = ['target', 'group'] as const;
const byLock = ['target', 'lock'] as const;

/** An operator's release, from the local release log. */
export interface ForcedRelease {
  readonly target: string;
  readonly lock: LockSnapshot['ref']['name'];
}

export type RecordedOwner = (target: string, lock: LockSnapshot) => SameOwner | undefined;

export interface WatchMetricsOptions {
  /** What the recording knows, also from before this watch began. */
  readonly recordedOwner?: RecordedOwner | undefined;
  readonly groups: LockGroups;
  /** The number of busiest locks to export by name, per target. */
  readonly hottest: number;
  /** Returns undefined if there is no release log. */
  readonly forcedReleases: () => Promise<readonly ForcedRelease[] | undefined>;
}

interface Latest {
  readonly memory: Memory;
  readonly up: boolean;
  /** End of the last poll, on the monotonic clock. */
  readonly lookedMs: number;
}

export class WatchMetrics {
  readonly #options: WatchMetricsOptions;
  readonly #latest = new Map<string, Latest>();
  readonly #gauges: ReturnType<typeof gaugesIn>;
  readonly #counters: ReturnType<typeof countersIn>;

  constructor(registry: Registry, options: WatchMetricsOptions) {
    this.#options = options;
    this.#gauges = gaugesIn(registry);
    this.#counters = countersIn(registry);
  }

  /** Records the result of one poll. */
  take(
    poll: Pick<Observation, 'target' | 'endedMs' | 'locks'>,
    changes: readonly Change[],
    memory: Memory,
  ): void {
    const { target, endedMs } = poll;
    this.#latest.set(target, { memory, up: true, lookedMs: endedMs });
    for (const change of changes) this.#count(change);
    this.#begin(target, poll.locks);
  }

  /** Records whether the target is reachable. */
  reachable(target: string, up: boolean): void {
    const before = this.#latest.get(target);
    if (before !== undefined) this.#latest.set(target, { ...before, up });
  }

  /** Updates the gauges. Called before each scrape. */
  async refresh(nowMs: number): Promise<void> {
    for (const gauge of Object.values(this.#gauges)) gauge.reset();
    for (const [target, latest] of this.#latest) {
      this.#gauges.up.set({ target }, latest.up ? 1 : 0);
      this.#gauges.pollAge.set({ target }, seconds(nowMs - latest.lookedMs));
      // The state of an unreachable target is stale.
      if (latest.up) this.#describe(target, latest.memory, nowMs);
    }
    await this.#countForced();
  }

  /** Initializes the counters of every observed group. */
  #begin(target: string, locks: readonly LockSnapshot[]): void {
    for (const snapshot of locks) {
      const labels = { target, group: this.#options.groups.of(snapshot.ref.name) };
      this.#counters.handOvers.inc(labels, 0);
      if (snapshot.lease.kind === 'ttl') {
        this.#counters.renewals.inc(labels, 0);
        this.#counters.missed.inc(labels, 0);
      }
      if (snapshot.fence.kind !== 'token') continue;
      for (const kind of Object.values(anomalies)) {
        this.#counters.anomalies.inc({ ...labels, kind }, 0);
      }
    }
  }

  #count(change: Change): void {
    if (change.kind === 'gap') return;
    const { target, kind } = change;
    const labels = { target, group: this.#options.groups.of(change.lock) };
    const anomaly = anomalies[kind];
    if (anomaly !== undefined) this.#counters.anomalies.inc({ ...labels, kind: anomaly });
    if (kind === 'renewed') this.#counters.renewals.inc(labels);
    if (kind === 'renewal-missed') this.#counters.missed.inc(labels);
    if (kind === 'missed') this.#counters.missedHolders.inc(labels);
    if (isHandOver(change) || kind === 'retaken') this.#counters.handOvers.inc(labels);
  }

  #describe(target: string, memory: Memory, nowMs: number): void {
    const groups = groupBy(memory.tracks.values(), ({ snapshot }) =>
      this.#options.groups.of(snapshot.ref.name),
    );
    for (const [group, tracks] of groups) this.#describeGroup({ target, group }, tracks, nowMs);
    this.#describeHottest(target, [...memory.tracks.values()]);
  }

  #describeGroup(
    labels: { readonly target: string; readonly group: string },
    tracks: readonly Track[],
    nowMs: number,
  ): void {
    const { held, unobserved, ttlLeft, lowest, waiters, fence, locks, noTtl, orphans } =
      this.#gauges;
    const states = tracks.map(({ snapshot }) => snapshot.state);
    locks.set(labels, tracks.length);
    noTtl.set(labels, states.filter((state) => state === 'no-ttl').length);
    this.#gauges.elections.set(
      labels,
      tracks.filter(({ snapshot }) => isElection(snapshot)).length,
    );
    orphans.set(labels, states.filter((state) => state === 'orphan-waiters').length);
    const set = (
      gauge: Gauge,
      valueOfTrack: (track: Track) => number | undefined,
      combine: (a: number, b: number) => number,
    ): void => {
      const values = tracks.flatMap((track) => valueOfTrack(track) ?? []);
      if (values.length === 0) return;
      const combined = values.reduce((a, b) => combine(a, b));
      gauge.set(labels, combined);
    };
    const recorded = ({ snapshot }: Track): SameOwner | undefined =>
      snapshot.heldForMs.kind === 'known'
        ? undefined
        : this.#options.recordedOwner?.(labels.target, snapshot);
    set(held, (track) => heldS(track, recorded(track), nowMs), Math.max);
    set(unobserved, (track) => unobservedS(recorded(track)), Math.max);
    set(ttlLeft, (track) => ttlLeftS(track, nowMs), Math.min);
    set(lowest, lowestShare, Math.min);
    set(
      waiters,
      ({ snapshot }) => waiterCount(snapshot.waiters),
      (a, b) => a + b,
    );
    // A float is exact up to 2^53, and alert rules use only the direction of change.
    set(
      fence,
      ({ snapshot }) =>
        snapshot.fence.kind === 'token' ? Number(snapshot.fence.token) : undefined,
      Math.max,
    );
  }

  /** Ranks locks by waiters, then by handovers. Omits locks with neither. */
  #describeHottest(target: string, tracks: readonly Track[]): void {
    const hot = tracks
      .map(({ snapshot, handOvers }) => ({
        lock: snapshot.ref.name,
        handOvers,
        waiting: waiterCount(snapshot.waiters),
      }))
      .filter(({ waiting = 0, handOvers }) => waiting > 0 || handOvers > 0)
      .sort((a, b) => (b.waiting ?? 0) - (a.waiting ?? 0) || b.handOvers - a.handOvers)
      .slice(0, this.#options.hottest);
    for (const { lock, waiting, handOvers } of hot) {
      if (waiting !== undefined) this.#gauges.hotWaiters.set({ target, lock }, waiting);
      this.#gauges.hotHandOvers.set({ target, lock }, handOvers);
    }
  }

  async #countForced(): Promise<void> {
    const releases = await this.#options.forcedReleases();
    if (releases === undefined) return;
    this.#counters.forced.reset();
    for (const { target, lock } of releases) {
      if (!this.#latest.has(target)) continue;
      this.#counters.forced.inc({ target, group: this.#options.groups.of(lock) });
    }
  }
}

const anomalies: Partial<Readonly<Record<ChangeKind, string>>> = {
  'fence-fell': 'fell',
  'fence-repeated': 'repeated',
  'fence-jumped': 'jumped',
};

function gaugesIn(registry: Registry) {
  const registers = [registry];
  const gauge = (name: string, help: string, labelNames: readonly string[]): Gauge =>
    new Gauge({ name: `fencepost_${name}`, help, labelNames: [...labelNames], registers });
  return {
    up: gauge('target_up', 'Whether the last poll of the target succeeded.', ['target']),
    pollAge: gauge('look_age_seconds', 'Time since the last poll of the target.', ['target']),
    locks: gauge('locks', 'Number of watched locks.', byGroup),
    held: gauge(
      'lock_held_seconds',
      'Longest time for which a lock has been seen with its current owner.',
      byGroup,
    ),
    unobserved: gauge(
      'lock_held_unobserved_seconds',
      'Longest part of such a time in which the owner may have locked again without being recorded.',
      byGroup,
    ),
    ttlLeft: gauge('lock_ttl_left_seconds', 'Shortest remaining TTL of any lease.', byGroup),
    lowest: gauge(
      'lease_left_before_renewal_ratio',
      'Smallest fraction of a lease that remained before a renewal, among current holders.',
      byGroup,
    ),
    waiters: gauge('lock_waiters', 'Number of waiters, for conventions that record them.', byGroup),
    fence: gauge('lock_fence', 'Highest fencing token.', byGroup),
    elections: gauge(
      'locks_elections',
      'Locks that elect a leader, who is meant to keep them.',
      byGroup,
    ),
    noTtl: gauge('locks_no_ttl', 'Held locks that never expire.', byGroup),
    orphans: gauge('locks_orphaned', 'Locks that have waiters but no holder.', byGroup),
    hotWaiters: gauge(
      'hot_lock_waiters',
      'Number of waiters for each of the busiest locks.',
      byLock,
    ),
    hotHandOvers: gauge(
      'hot_lock_handovers',
      'Observed changes of holder for each of the busiest locks.',
      byLock,
    ),
  };
}

function countersIn(registry: Registry) {
  const registers = [registry];
  const counter = (name: string, help: string, labelNames: readonly string[]): Counter =>
    new Counter({ name: `fencepost_${name}`, help, labelNames: [...labelNames], registers });
  return {
    renewals: counter('renewals_seen_total', 'Observed lease renewals.', byGroup),
    missed: counter(
      'renewals_missed_total',
      'Lease renewals that were expected but not observed.',
      byGroup,
    ),
    handOvers: counter('handovers_total', 'Observed changes of lock holder.', byGroup),
    missedHolders: counter(
      'holders_missed_total',
      'Changes of a lock in which a holder may have been missed.',
      byGroup,
    ),
    anomalies: counter(
      'fence_anomalies_total',
      'Fencing tokens that decreased, were reused by another owner, or jumped.',
      [...byGroup, 'kind'],
    ),
    forced: counter(
      'forced_releases_total',
      'Locks force-released by fencepost, according to the release log on this machine.',
      byGroup,
    ),
  };
}

function heldS(
  { snapshot, heldSinceMs }: Track,
  recorded: SameOwner | undefined,
  nowMs: number,
): number | undefined {
  if ((valueOf(snapshot.holders)?.length ?? 0) === 0) return undefined;
  const recordedMs = recorded === undefined ? 0 : Date.now() - recorded.sinceMs;
  return seconds(Math.max(nowMs - heldSinceMs, recordedMs, valueOf(snapshot.heldForMs) ?? 0));
}

function unobservedS(recorded: SameOwner | undefined): number | undefined {
  return recorded && seconds(recorded.unobservedMs);
}

function ttlLeftS({ snapshot, endedMs }: Track, nowMs: number): number | undefined {
  if (snapshot.lease.kind !== 'ttl') return undefined;
  return seconds(Math.max(0, snapshot.lease.ttlMs - (nowMs - endedMs)));
}

function lowestShare({ lease }: Track): number | undefined {
  const lowestMs = lease?.lowestBeforeRenewalMs;
  return lease === undefined || lowestMs === undefined ? undefined : lowestMs / lease.fullMs;
}

function seconds(ms: number): number {
  return ms / 1000;
}
