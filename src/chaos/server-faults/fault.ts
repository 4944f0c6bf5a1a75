/**
 * A fault is an injected failure, such as a pause or a change of leader. Its `begin` records the
 * undo action with `willDo`, injects the failure, and returns evidence of the effect. Evidence must
 * come from an independent source, such as the server or the operating system.
 */
import type { z } from 'zod';
import type { Evidence } from '../../base/domain/evidence.ts';
import { isInjection, type ServerAbility } from '../fault-table/server-command.ts';
import type { Target, TargetKind, Endpoint } from '../../base/domain/target.ts';
import { permittingStep, type LivePermissions, hasAbility } from '../drivers/live-permissions.ts';
import type { LockObserver, LockProtocol } from '../protocol/protocol.ts';
import type { ClusterHealth, ReplicaSet } from '../protocol/cluster-access.ts';
import { hazardsWithout, replicaSetsOf, type Hazard } from '../protocol/survival.ts';
import { serverLayoutOf, type SystemTraits } from '../protocol/system-traits.ts';
import type { Undo } from '../recovery/undo-journal.ts';
import type { ServerDriver } from '../drivers/server-driver.ts';
import type { CopyShape } from '../drivers/compose.ts';
import type { IsolationReport } from '../model/cluster-report.ts';
import type { LivePlace, ServerTraits } from '../fault-table/traits.ts';
import { serverFaultRows } from '../fault-table/server-faults.ts';

export type FaultOptions = Readonly<Record<string, string | number | boolean>>;

/** `primary` is also a leader, and `replica` a follower. */
export type ServerRole = 'primary' | 'replica' | 'replicas' | 'all-but-first' | 'last';

export type FaultAction = readonly [ServerAbility, ServerRole?];

/** The side of a partition on which an address is. Undefined if every client reaches it. */
export type SideOf = (server: Endpoint) => 'isolated' | 'rest' | undefined;

/** Whether the proxy of a client to this server is closed during a partition. */
export function isAcross(
  sideOf: SideOf | undefined,
  server: Endpoint,
  isIsolated: boolean,
): boolean {
  return sideOf?.(server) === (isIsolated ? 'rest' : 'isolated');
}

/** The context that does not depend on a worker or a lock protocol. */
export interface ServerFaultContext {
  readonly support: SystemTraits;
  /** The direct address of the lock service, without proxies. */
  readonly target: Target;
  readonly lock: string;
  readonly observer: Pick<LockObserver, 'state'>;
  /** Undefined if faults may not act on the servers. */
  readonly servers: ServerDriver | undefined;
  /** A client may know only the first address of the target, so a fault that can choose spares that server. */
  readonly sparesFirstAddress?: boolean;
  /** Closes the connections of all workers but the step's own, as a request timeout would. */
  readonly disconnectOthers?: () => void;
  /** Puts the step's own worker on the isolated side, and the others with the rest. Undefined ends that. */
  readonly divideClients: (sideOf: SideOf | undefined) => void;
  /** Suspends polling of the lock during `work`, when the servers may be unavailable. */
  readonly withoutPolling: <T>(work: () => Promise<T>) => Promise<T>;
  /** The options of the step, validated by `Fault.options`. */
  readonly options: FaultOptions;
  /** Monotonic ns since the run began. */
  readonly nowNs: () => bigint;
  /** Writes an undo action to the journal. Call it before injecting the fault. */
  readonly willDo: (what: string, undo: Undo) => Promise<void>;
  /** Cancels `begin` on Ctrl-C or a timeout. It is never aborted after `begin` returns. */
  readonly signal: AbortSignal;
}

/** What is known about the target when a run is planned. */
export interface FaultPlace {
  readonly support: SystemTraits;
  readonly protocol: LockProtocol;
  readonly kind: TargetKind;
  /** What the user permits on a live target. Undefined in the lab. */
  readonly live: LivePermissions | undefined;
  /** Present for a copy of a Compose project. */
  readonly copy?: CopyShape | undefined;
}

/** A fault that has been injected. */
export interface ActiveFault {
  /** The ID of the affected worker, or the name of the affected server. */
  readonly target: string;
  /** Evidence that the fault began. A failed check is included, with `holds: false`. */
  readonly evidence: readonly Evidence[];
  /**
   * Present if the fault takes its full effect later, while its worker goes on. Await it before
   * anything depends on the other servers. It returns its evidence only once.
   */
  readonly settle?: () => Promise<readonly Evidence[]>;
  /** Its worker reaches no quorum, so its requests are expected to fail. */
  readonly strandsWorker?: boolean;
  /** It has lasted as long as its step asked, and only needs to be ended. */
  readonly isDue?: boolean;
  /** Of a partition, once it has ended. */
  readonly isolation?: () => IsolationReport;
  /** Present if the fault may last for several trials. It returns evidence that it has lasted so far. */
  readonly hasLasted?: () => Promise<Evidence>;
  /** Undoes the fault and returns evidence that it lasted. Idempotent, and retried on failure. */
  end(): Promise<readonly Evidence[]>;
}

/** Makes `end` idempotent: it runs again only after a failure. */
export function endOnce(end: () => Promise<readonly Evidence[]>): ActiveFault['end'] {
  let ending: Promise<readonly Evidence[]> | undefined;
  return () => {
    ending ??= end().catch((error: unknown) => {
      ending = undefined;
      throw error;
    });
    return ending;
  };
}

/** The implementation of a fault. One that acts on servers takes its traits from `declaredFault`. */
export interface FaultOn<Context> extends Partial<ServerTraits> {
  readonly name: string;
  /** One line for plans and help. */
  readonly title: string;
  /** The keys that a step may set in addition to `worker` and `lifetime`. */
  readonly options: z.ZodObject;
  /** A `lasting` fault stays active until a step or the runner ends it. */
  readonly kind: 'lasting' | 'instant';
  /** The worker cannot respond, so no step may address it until the fault ends. */
  readonly silences?: boolean;
  /** Its effect or its evidence depends on the worker using its proxies to the lock service. */
  readonly needsProxies?: boolean;
  /** Describes the undo action in plans. */
  readonly undo: string;
  /** The capability that the worker must declare in its `ready` message. */
  readonly capability?: string;
  /** What `begin` asks of the server driver, in order, for the plan. */
  readonly actions?: (kind: TargetKind, options: FaultOptions) => readonly FaultAction[];
  /** The reason why the fault cannot run on this target, if any. Called during planning. */
  unavailable?(place: FaultPlace, options: FaultOptions): string | undefined;
  /** Injects the fault. @throws {FaultNotApplied} if it failed and left nothing to undo */
  readonly begin: (context: Context) => Promise<ActiveFault>;
}

/** A fault that acts only on servers, so both `run` and `test` can inject it. */
export type ServerFault = FaultOn<ServerFaultContext> & ServerTraits;

/** The name of a built-in server fault, and its traits from the table. */
export function declaredFault(
  name: keyof typeof serverFaultRows,
): ServerTraits & { readonly name: string } {
  return { name, ...serverFaultRows[name].servers };
}

export function withoutIndependentServers({ support, kind }: FaultPlace): string | undefined {
  return serverLayoutOf(support, kind) === 'independent'
    ? undefined
    : 'this fault requires the independent servers of Redlock';
}

function livePlace({ kind, support, live }: FaultPlace): LivePlace {
  return {
    ...support.schemes?.find((scheme) => scheme.kind === kind)?.failover,
    hasFailoverCommand: live?.failover !== undefined,
    movesLeaderByRequest:
      support.members?.moveLeader !== undefined && live !== undefined && !hasAbility(live, 'kill'),
  };
}

/** Whether a fault would run on this live target with every opt-in and command. */
export function runsIfPermitted(fault: FaultOn<never>, place: FaultPlace): boolean {
  if (place.live === undefined) return false;
  return (
    whyUnavailable(fault, { ...place, live: { ...place.live, allowed: 'all' } }, {}) === undefined
  );
}

/** Returns the reason why a fault cannot run on this target, if any. */
export function whyUnavailable(
  fault: FaultOn<never>,
  place: FaultPlace,
  options: FaultOptions,
): string | undefined {
  const why =
    fault.unavailable?.(place, options) ??
    whyNotInLab(fault, place) ??
    (place.copy && whyNotOnCopy(fault, place, place.copy, options));
  if (why !== undefined || place.live === undefined) return why;
  const needed = fault.live?.(livePlace(place));
  if (needed === undefined) return undefined;
  if (typeof needed === 'string') return `${needed}, so it requires --lab`;
  const step = permittingStep([fault.name], needed, place.live);
  return step && `this fault affects live servers: ${step}`;
}

/** What the user must do so that all these faults may act on a live target. */
export function stepToPermit(
  faults: readonly FaultOn<never>[],
  place: FaultPlace,
): string | undefined {
  const onServers = faults.filter(({ live }) => live !== undefined);
  const needs = onServers.flatMap(({ live }) => {
    const needed = live?.(livePlace(place)) ?? [];
    return typeof needed === 'string' ? [] : needed;
  });
  const names = onServers.map(({ name }) => name);
  return place.live && permittingStep(names, needs, place.live);
}

function whyNotInLab(
  { runsInLab }: FaultOn<never>,
  { live, copy }: FaultPlace,
): string | undefined {
  return runsInLab === false && (live ?? copy) === undefined
    ? "the lab's servers share one address, so this fault requires --compose or --context"
    : undefined;
}

function whyNotOnCopy(
  fault: FaultOn<never>,
  place: FaultPlace,
  copy: CopyShape,
  options: FaultOptions,
): string | undefined {
  const { needsServers = 0, needsReplica } = fault;
  const needed = fault.live?.(livePlace(place)) ?? [];
  if (typeof needed === 'string')
    return "this fault changes a server's data files, memory limit or clock, so it requires --lab";
  if (needed.includes('failover')) return 'this fault requires Sentinel or Cluster';
  if (needsServers > 0 && copy.sharesContainers)
    return 'this fault requires a container for each server';
  if (place.support.members !== undefined && copy.servers < needsServers)
    return `this fault requires ${needsServers} servers, but the Compose file has ${copy.servers}`;
  if (needsReplica === true && !copy.hasReplicas)
    return 'this fault requires a replica in a container of its own, but the Compose file has none';
  return whyNotSurvived(fault, place, options);
}

function whyNotSurvived(
  fault: FaultOn<never>,
  { kind, copy }: FaultPlace,
  options: FaultOptions,
): string | undefined {
  if (copy?.health === undefined) return undefined;
  return faultHazards(fault, fault.actions?.(kind, options) ?? [], copy.health)[0]?.reason;
}

/** Why a whole cluster would not survive these actions of a fault, on whichever shard the lock is. */
export function faultHazards(
  { losesQuorum }: FaultOn<never>,
  actions: readonly FaultAction[],
  health: ClusterHealth,
): readonly Hazard[] {
  if (losesQuorum === true) return [];
  return replicaSetsOf(health).flatMap((set) => {
    const absent = actions.flatMap(([action, role]) =>
      isInjection(action) && role !== undefined
        ? serversInRole(role, set).map((name) => ({ name, isKilled: action === 'kill' }))
        : [],
    );
    return hazardsWithout(health, absent);
  });
}

export function serversInRole(
  role: ServerRole,
  { primary, replicas }: ReplicaSet,
  members: readonly string[] = [primary, ...replicas],
): readonly string[] {
  return {
    primary: [primary],
    replica: replicas.slice(0, 1),
    replicas,
    'all-but-first': members.slice(1),
    last: members.slice(-1),
  }[role];
}
