/** The startup plan for a lab's servers, created by the system's recipe. */
import type { Socket } from 'node:net';
import type { Environment } from '../../base/domain/env.ts';
import type { LabCertificates } from './certificates.ts';
import type { LabSpec, UncopiedState } from './lab.ts';

export interface SystemUser {
  readonly uid: number;
  readonly gid: number;
}

/** How fencepost relays the port of a private server. */
export interface Entrance {
  /** A socket's path is relative to the folder of the server's log. */
  readonly to: { readonly socket: string } | { readonly port: number };
  /** Runs before the bytes of a connection are copied. A rejection closes it. */
  readonly introduce?: (client: Socket, server: Socket) => Promise<void> | void;
  /** Calls `openEntrance` in another thread. */
  readonly open?: (plan: ServerPlan) => Promise<() => void>;
}

/** A command that fills an empty data folder before the server starts. It runs as the server does. */
export interface Initialization {
  readonly file: string;
  readonly args: readonly string[];
  /** Set if other labs may start from a copy of the result. The copies share the server's ID. */
  readonly cacheKey: string | undefined;
}

export interface ServerPlan {
  readonly name: string;
  readonly port: number;
  readonly otherPorts: Readonly<Record<string, number>>;
  readonly dataDir: string;
  readonly logFile: string;
  readonly file: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly initialization?: Initialization;
  /** Configuration files, by path; written before every start. */
  readonly files: Readonly<Record<string, string>>;
  /** Defaults to the folder of the log. */
  readonly workingFolder?: string;
  /** Set if the server does not listen on `port` itself. */
  readonly entrance?: Entrance | undefined;
  /** The user that runs the server and owns its files. Defaults to the current user. */
  readonly account?: SystemUser | undefined;
  /** Each child process has its own process group. A kill then ends all processes of the lab. */
  readonly detachesChildren?: true;
  /** Stops the server cleanly. Set only if a server of another lab can start from its data folder. */
  readonly stopSignal?: NodeJS.Signals | undefined;
  /** Reads what a copy of the data folder would lose. Without `stopSignal`, that includes the data. */
  readonly uncopiedState?: () => Promise<UncopiedState>;
  /** Whether the server is ready. A rejection means not yet. */
  readonly isReady: () => Promise<boolean>;
  /**
   * Announces a member that lost its data to its peers, if required. Returns its start arguments.
   */
  readonly rejoinEmpty?: (livingPorts: readonly number[]) => Promise<readonly string[]>;
}

export interface LabPlan {
  readonly target: string;
  readonly servers: readonly ServerPlan[];
  /** Forms the cluster. Called once, after all servers are ready. */
  readonly join?: () => Promise<void>;
  /**
   * Whether the cluster is ready (replicas in sync, sentinels agree). A rejection means not yet.
   */
  readonly isTogether?: () => Promise<boolean>;
  /** Whether it has failed over while it was forming, and so will never be as planned. A rejection means no. */
  readonly hasFailedOver?: () => Promise<boolean>;
}

/** The inputs to a plan. */
export interface LabDeployment {
  readonly id: string;
  readonly folder: string;
  readonly spec: LabSpec;
  readonly env: Environment;
  /** Reserves a port for this lab, plus the ports at the given offsets. */
  readonly port: (...alsoAt: readonly number[]) => Promise<number>;
  /** A random password for a server that can require one. It belongs in the target URL. */
  readonly password?: string | undefined;
  /** Certificates of this lab; undefined without TLS. */
  readonly tls: LabCertificates | undefined;
}

/**
 * The working folder of a private server, for the name of its socket. It fits the limit of 107 bytes,
 * and means nothing to another process, so private networks need not cover the socket.
 */
export const serverFolder = '/proc/self/cwd';
