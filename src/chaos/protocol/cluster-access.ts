/** What the server driver asks a lock system about its servers. */
import type { Endpoint, Target } from '../../domain/target.ts';
import type { Known } from '../../domain/known.ts';
import type { IsolationReport } from '../../domain/run/cluster-report.ts';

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
}

export interface HealthProblem {
  /** The name of a member, or a phrase such as `sentinel HOST:PORT`. */
  readonly subject: string;
  /** Completes a sentence about the subject. */
  readonly text: string;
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
  /** For a topology without elections: turns a replica into a primary. */
  promote?(target: Target, replica: Member): Promise<void>;
  /** For such a topology: makes each server that answers a replica of `primary`. */
  follow?(target: Target, servers: readonly Member[], primary: Member): Promise<void>;
}

/** The start of every key that a run writes. */
export const runKeyPrefix = 'fencepost-run-';

/** Its value is the time until which faults may act on the servers. */
export const permissionKey = 'fencepost-chaos-until';

export function problemTexts({ problems }: ClusterHealth): readonly string[] {
  return problems.map(({ subject, text }) => `${subject} ${text}`);
}
