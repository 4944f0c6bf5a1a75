/** What the server driver asks a lock system about its servers. */
import type { Endpoint, Target } from '../../base/domain/target.ts';
import type { Known } from '../../base/domain/known.ts';
import type { IsolationReport } from '../model/cluster-report.ts';

/** A server that holds data. A sentinel is not a member. */
export interface Member {
  readonly name: string;
  readonly endpoint: Endpoint;
}

/** A primary with its replicas, or a leader with its followers, by member name. */
export interface ReplicaSet {
  readonly primary: string;
  readonly replicas: readonly string[];
  /** Why no replica would be elected, although every server is up. */
  readonly whyNoFailover?: string | undefined;
  /** How many replicas the primary can lose and still accept writes. Absent if it needs none. */
  readonly spareReplicas?: Known<number> | undefined;
  /** Present if the primary confirms a write before its replicas have it. */
  readonly asynchronous?: {
    /** The most that a replica of a whole cluster is behind. */
    readonly lagMs: number;
    /** The primary reports a log on disk. That does not show that it would load the log after a restart. */
    readonly hasLog: boolean;
    /** So does each replica, which may be the next primary. */
    readonly haveReplicasLogs: boolean;
  };
}

export interface HealthProblem {
  /** The name of a member, or a phrase such as `sentinel HOST:PORT`. */
  readonly subject: string;
  /** Completes a sentence about the subject. */
  readonly text: string;
  /** A fault may keep a slot open on purpose, while the cluster serves every key. */
  readonly isOpenSlot?: boolean;
}

export interface ClusterHealth {
  /** Empty if the cluster is whole: every member answers, and the replicas are in sync. */
  readonly problems: readonly HealthProblem[];
  /** The servers that hold the given lock. Without a lock, the largest such set. */
  readonly replicaSet: ReplicaSet | undefined;
  /** Every replica set, if there can be several. A lock may be on any of them. */
  readonly shards?: readonly ReplicaSet[];
  /** The replicas that a primary reports, but that have no known address. */
  readonly hiddenReplicas?: number;
  /** Unlisted replicas that follow another replica, as after a failover that left them behind. */
  readonly strays?: readonly HealthProblem[];
  /**
   * Who votes in an election, as the cluster reports it: members by name, or sentinels. Empty without
   * elections. It is partial if the cluster hides its members, or lists one that was not found.
   */
  readonly voters: Known<readonly string[]>;
  /** The settings that replace the simple majority of the voters, such as weights. */
  readonly otherQuorumRule?: string | undefined;
}

/** What a run or a test is going to do with its account. */
export interface AccountUse {
  /** The IDs of the workers' lock protocols. Empty for `test`. */
  readonly protocols: readonly string[];
  /** The faults that act on servers. */
  readonly faults: readonly string[];
  /** The addresses under `servers` in the context. */
  readonly configured: readonly Endpoint[];
  /** The context has its own `failover` command. */
  readonly hasFailoverCommand: boolean;
  /** The guard `other-clients` must list the connections. */
  readonly countsClients: boolean;
}

export interface MissingGrant {
  /** Where to run the command. */
  readonly place: string;
  readonly command: string;
}

/** A client that uses only one server, to show for how long that server goes on when it is cut off. */
export interface LeaseProbe {
  readonly tries: IsolationReport['served'];
  isServed(): Promise<boolean>;
  close(): unknown;
}

/** A change that a cluster needs before it is whole, and that it may not make by itself. */
export interface Repair {
  readonly kind: 'promote' | 'follow' | 'close-slot';
  readonly member: Member;
  /** In the imperative, such as `promote redis-2`. */
  readonly text: string;
  /** How an operator makes the change. */
  readonly byHand: string;
  /** How long the cluster gets to make the change by itself. */
  readonly patienceMs: number;
  /** The primary that it would replace still feeds its replicas. */
  readonly isPremature?: boolean;
  /** The member may have writes that it would discard. Only the fault of a run justifies that. */
  readonly discardsWrites?: boolean;
  /** Absent if only the context's `promote` command or an operator can. @throws {FencepostError} */
  readonly run?: (() => Promise<void>) | undefined;
}

/** Who follows whom, in a system whose replicas copy whatever their primary has. */
export interface Replication {
  /** Why each of these members must not be started now, by name. */
  readonly startHazards: ReadonlyMap<string, string>;
  /** Why no primary may be started, unless the user has accepted the loss of all data. */
  readonly diskHazard?: string | undefined;
  /** Why no server may be started, unless a run has checked that the members include every replica. */
  readonly unlistedHazard?: string | undefined;
  readonly repairs: readonly Repair[];
}

/** Keys without a lease, which show whether a cluster has kept its data. Each method @throws {FencepostError} */
export interface WitnessStore {
  /** A key with this prefix for each replica set. Absent if there is only one set. */
  spread?(target: Target, prefix: string): Promise<readonly string[]>;
  write(target: Target, key: string, value: string): Promise<void>;
  /** Undefined if the key does not exist. */
  read(target: Target, key: string): Promise<string | undefined>;
  /** Reads one server's own copy, and never throws. Undefined also if the server does not show it. */
  readAt?(target: Target, server: Endpoint, key: string): Promise<string | undefined>;
  remove(target: Target, key: string): Promise<void>;
}

export interface ClusterAccess {
  /** A request to which a running server replies even without a login. */
  readonly greeting: string;
  /** Changes nothing, and ignores servers that cannot be reached. */
  missingGrants(target: Target, use: AccountUse): Promise<readonly MissingGrant[]>;
  health(target: Target, members: readonly Member[], lock?: string): Promise<ClusterHealth>;
  /** The addresses of the members, for which the URL and the context are only ways in. */
  discover(target: Target, configured: readonly Endpoint[]): Promise<readonly Endpoint[]>;
  /** The addresses for a client's URL with which it can do without any one server. */
  entryPoints(target: Target, members: readonly Member[]): Promise<readonly Endpoint[]>;
  /**
   * True if the server answers that it lacks its peers, and false if it has just exchanged a message
   * with them. Undefined if it shows neither.
   */
  isCutOff(target: Target, server: Endpoint): Promise<boolean | undefined>;
  /** @throws {FencepostError} */
  openLeaseProbe(target: Target, server: Endpoint): Promise<LeaseProbe>;
  /** An ID that is unique to a server, and changes when it restarts. */
  identify?(target: Target, server: Endpoint): Promise<string | undefined>;
  /** How long the service waits before it replaces a silent primary, if it reports that. */
  detectionMs?(target: Target): Promise<number | undefined>;
  /** The longest time that an undisturbed election takes to replace a silent primary. Undefined without elections. */
  failoverMs?(target: Target, members: readonly Member[]): Promise<number | undefined>;
  /** For a topology without elections: turns a replica into a primary. */
  promote?(target: Target, replica: Member): Promise<void>;
  /** Changes nothing. Absent if a server that starts can never make another lose data. */
  replication?(target: Target, members: readonly Member[]): Promise<Replication>;
  readonly witnesses: WitnessStore;
}

/** The start of every key that a run writes. */
export const runKeyPrefix = 'fencepost-run-';

/** Its value lists the keys of the latest witness. */
export const witnessKey = `${runKeyPrefix}witness`;

/** Its value is the time until which faults may act on the servers. */
export const permissionKey = 'fencepost-chaos-until';

export function problemTexts({ problems }: Pick<ClusterHealth, 'problems'>): readonly string[] {
  return problems.map(({ subject, text }) => `${subject} ${text}`);
}
