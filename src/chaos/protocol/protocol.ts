/**
 * A `LockProtocol` is one algorithm for acquiring, renewing and releasing a lock. It provides a
 * `LockClient` for workers, a `LockObserver` that reads the lock independently, and mutations:
 * deliberately broken clients that controls use to prove that a scenario detects the defect.
 * Every protocol must pass test/contract/chaos/protocol/protocol.contract.ts.
 */
import type { FencingToken } from '../../locks/model/fence.ts';
import type { OwnerToken } from '../../locks/model/holder.ts';
import type { NatEntry, Target } from '../../base/domain/target.ts';
import type { Framing, RequestFrame } from '../proxy/framing.ts';
import type { ReplyRewriter } from '../proxy/proxy.ts';
import type { ProxyRoutes } from '../proxy/wire.ts';

/** Mutation roles that scenarios name in `controls`. */
export const mutationRoles = [
  'release-without-owner-check',
  'renew-without-owner-check',
  'fence-does-not-grow',
  'fence-outside-the-atomic-step',
  'renew-drops-ttl',
  'renew-re-creates',
  'check-then-delete',
  'expiry-in-a-second-request',
] as const;
export type MutationRole = (typeof mutationRoles)[number];

/** Mutations that split an atomic step into two requests, and call `betweenRequests`. */
export const splitSteps: Readonly<Partial<Record<MutationRole, 'acquire' | 'release'>>> = {
  'fence-outside-the-atomic-step': 'acquire',
  'expiry-in-a-second-request': 'acquire',
  'check-then-delete': 'release',
};

/** The reason why a protocol without fencing tokens has no fence mutations. */
export const noFence = { prevented: 'this protocol has no fencing token' } as const;

/** The `mutations` of a protocol that implements all of them. */
export const everyVariant = {
  'release-without-owner-check': 'variant',
  'renew-without-owner-check': 'variant',
  'fence-does-not-grow': 'variant',
  'fence-outside-the-atomic-step': 'variant',
  'renew-drops-ttl': 'variant',
  'renew-re-creates': 'variant',
  'check-then-delete': 'variant',
  'expiry-in-a-second-request': 'variant',
} as const;

/** The outcome of a request. It is `fail` only if the request certainly had no effect. */
export type Reply<T> =
  | ({ readonly outcome: 'ok' } & T)
  | { readonly outcome: 'fail'; readonly code: string; readonly detail?: string }
  | { readonly outcome: 'unknown'; readonly code: string; readonly detail?: string };

export interface Grant {
  readonly owner: OwnerToken;
  /** Undefined in protocols without a fence. */
  readonly fence: FencingToken | undefined;
  /** The lease duration that the server granted. */
  readonly grantedTtlMs: number;
  /** The holder's deadline: `process.hrtime` at the first acquire request, plus the lease. */
  readonly validUntilNs: bigint;
  /** Server record of this grant (key, etcd key, node path). */
  readonly record: string;
}

export interface AcquireRequest {
  readonly lock: string;
  readonly owner: OwnerToken;
  readonly leaseMs: number;
  /** How long to queue or poll for the lock. With 0, the client tries once. */
  readonly waitMs: number;
}

export type GrantReply = Reply<{ grant: Grant }>;

export type LostListener = (lock: string, reason: string) => void;

/** One worker's client. No hidden retries: one call is one request on the wire. */
export interface LockClient {
  acquire(request: AcquireRequest): Promise<GrantReply>;
  /** Reads the lock again. Succeeds if this owner still holds it. */
  confirm(request: AcquireRequest): Promise<GrantReply>;
  renew(lock: string, grant: Grant, leaseMs: number): Promise<Reply<{ grantedTtlMs: number }>>;
  /** Fails with `not-owner` if the record is gone or has another owner. */
  release(lock: string, grant: Grant): Promise<Reply<object>>;
  /** Calls `listener` when the service reports that the lease or session is lost. */
  onLost(listener: LostListener): void;
  close(): Promise<void>;
}

/** One grant as the service itself recorded it. */
export interface ObservedGrant {
  readonly owner: OwnerToken;
  readonly fence: FencingToken | undefined;
  /** Position in the service's own order of events of this lock. */
  readonly order: bigint;
}

export type ObservedState =
  | {
      readonly kind: 'absent';
      /** Describes an owner that holds the lock on too few independent servers. */
      readonly partial?: string;
    }
  | {
      readonly kind: 'held';
      readonly owner: OwnerToken;
      readonly fence: FencingToken | undefined;
      /** The remaining time, if the server reports it. */
      readonly ttlMs: number | undefined;
      readonly record: string;
    };

/** Service-side facts about how one grant ended. */
export interface ObservedEnd {
  readonly owner: OwnerToken;
  readonly cause: 'released' | 'expired' | 'removed-early' | 'session-ended' | 'unknown';
  readonly order: bigint | undefined;
  /** The server's evidence, in one sentence. */
  readonly witness: string;
}

/** Connections as one server sees them. */
export interface ServerConnections {
  /** `host:port` as reached from here. */
  readonly server: string;
  /** The client addresses, if the server reports them. */
  readonly addresses: readonly string[] | undefined;
}

/** Other use of a lock service. A field is undefined if the service does not report it. */
export interface Surroundings {
  /** The number of other clients, and the service's term for them. */
  readonly clients: { readonly count: number; readonly as: string } | undefined;
  /** The total number of records. */
  readonly records: number | undefined;
}

/** Reads the lock from the outside. Never shares a connection or a proxy with a worker. */
export interface LockObserver {
  /** The server's clock, if it can be read. */
  serverTimeMs(): Promise<number | undefined>;
  state(lock: string): Promise<ObservedState>;
  /** Every grant so far, in the service's order. */
  grants(lock: string): Promise<readonly ObservedGrant[]>;
  /** How the grant of `owner` ended, once `state` no longer shows it. */
  end(lock: string, owner: OwnerToken): Promise<ObservedEnd>;
  /** Addresses of the client connections the servers see, to prove that workers go through proxies. */
  clientAddresses(): Promise<readonly string[] | undefined>;
  /**
   * The connections named `clientName` on every server. Absent if the system cannot list connections
   * by name, as etcd and ZooKeeper cannot. The check of each worker's route is then skipped.
   */
  connectionsOf?(clientName: string): Promise<readonly ServerConnections[]>;
  surroundings(): Promise<Surroundings>;
  /** Removes every record under this run's prefix. */
  cleanUp(prefix: string): Promise<void>;
  close(): Promise<void>;
}

export interface ProtocolContext {
  readonly target: Target;
  /** Per-request deadline. */
  readonly requestTimeoutMs: number;
  readonly clientName: string;
  /** The broken variant to run as, if this is a control. */
  readonly mutation: MutationRole | undefined;
  /** Called by broken variants that take two requests for one step, between them. */
  readonly betweenRequests?: () => Promise<void>;
  /** Draws in [0, 1) for poll jitter; seeded in runs. Default `Math.random`. */
  readonly random?: () => number;
}

/** What a proxy must know to drop exactly one exchange of a protocol. */
export interface WireFormat {
  readonly framing: Framing | 'grpc';
  /** Loads what replaces the addresses that the servers announce with those of their proxies. */
  addressRewriter?(): Promise<(routes: ProxyRoutes) => ReplyRewriter>;
  /** The lock operation of a request. Undefined for handshakes, pings and watches. */
  requestAction(request: RequestFrame): 'acquire' | 'confirm' | 'renew' | 'release' | undefined;
}

/** Actions with which an operator can end a grant without its holder. */
export const interventionNames = ['remove-record', 'revoke-lease', 'expire-session'] as const;
export type InterventionName = (typeof interventionNames)[number];

/** The server's evidence of an intervention. */
export interface ServerShown {
  readonly fact: string;
  readonly proves: string;
  readonly holds: boolean;
}

/**
 * Ends the current grant of `owner` over a separate connection. Affects no other grant.
 * @returns undefined if there is no such grant
 * @throws {FencepostError} if the server is unreachable or refuses the request
 */
export type Intervention = (
  context: Omit<ProtocolContext, 'mutation'>,
  lock: string,
  owner: OwnerToken,
) => Promise<ServerShown | undefined>;

/** Returns the hook that a mutation calls between its two requests. */
export function betweenRequestsOf({ betweenRequests }: ProtocolContext): () => Promise<void> {
  return betweenRequests ?? (() => Promise.resolve());
}

export interface LockProtocol {
  readonly id: string;
  readonly title: string;
  /** The ID of the lock system. */
  readonly family: string;
  readonly fenced: boolean;
  /** False if the protocol allows several holders by design. */
  readonly excludes?: false;
  /** The source of the fencing tokens, for reports. */
  readonly fenceSource: string | undefined;
  /** How late the server may expire a lease. It is added to time bounds. */
  readonly expiryGranularityMs: number;
  /** The number of replicas that the protocol requires. */
  readonly replicas?: number;
  /** Error codes for too few replica acknowledgements. Reports count them. */
  readonly shortfallCodes?: readonly string[];
  /** For each mutation: `variant` if it is implemented, or why the design prevents the defect. */
  readonly mutations: Readonly<Record<MutationRole, 'variant' | { readonly prevented: string }>>;
  /** Required by the faults that drop a single request or reply. */
  readonly wire?: WireFormat;
  /** Discovers the servers to which clients may be redirected, so that each gets a proxy. */
  servers?(context: Omit<ProtocolContext, 'mutation'>): Promise<readonly NatEntry[]>;
  /** The operator actions that apply to this protocol. */
  readonly interventions?: Readonly<Partial<Record<InterventionName, Intervention>>>;
  connect(context: ProtocolContext): Promise<LockClient>;
  observe(context: Omit<ProtocolContext, 'mutation'>): Promise<LockObserver>;
}
