/** A driver provides the lock service of a run: lab servers or a live target. */
import type { TargetKind, Endpoint, Target } from '../../domain/target.ts';
import type { ProcessIdentity } from '../../platform/processes/process-evidence.ts';
import type { UndoJournal } from '../recovery/undo-journal.ts';

/** Servers that a fault may act on. */
export interface DeploymentServers {
  readonly all: readonly { readonly name: string; readonly endpoint: Endpoint }[];
  /** Other clients use these servers, so faults must not endanger their data. */
  readonly shared: boolean;
  /** SIGKILL, or the user's own command. */
  kill(name: string): Promise<void>;
  /** Restarts a killed server, with or without its data. Resolves when it is ready. */
  start(name: string, how: { readonly empty: boolean }): Promise<void>;
  /** Redirects a killed server's address to another server, like a virtual IP address. */
  moveAddress(from: Endpoint, to: Endpoint): Promise<void>;
  /** Sets a server's wall clock forward. Requires `movableClocks`. Undefined for live servers. */
  advanceClock?(name: string, byMs: number): void;
  /** Promotes a replica with the user's command. Undefined if there is no such command. */
  promote?(name: string): Promise<void>;
  /**
   * Restarts all servers that are still down. Undefined for temporary servers.
   * @throws {UndoFailed} if a server does not restart
   */
  restore?(): Promise<void>;
}

export interface ServerLog {
  /** Name of the server. */
  readonly name: string;
  readonly file: string;
}

/** A lock service to run one cell on. */
export interface Deployment {
  /** Undefined if faults may affect only workers. */
  readonly servers?: DeploymentServers;
  readonly target: Target;
  /** The servers stop with the run, so their data needs no cleanup. */
  readonly throwaway: boolean;
  /** Registers a worker's process group to be killed with the servers, even if it is paused. */
  adopt(group: ProcessIdentity): void;
  /** Server log files, available until `close`. Empty for live servers. */
  readonly logs: readonly ServerLog[];
  /** Idempotent. */
  close(): Promise<void>;
}

export interface DeploymentDriver {
  /**
   * @param members the minimum number of servers; ignored for a live target
   * @param journal records each action on a live server before it runs
   * @throws {TargetError} if the servers cannot start or are not the configured ones
   */
  open(
    kind: TargetKind,
    members: number,
    signal: AbortSignal,
    journal: Pick<UndoJournal, 'will' | 'flush' | 'done'>,
    options?: { readonly movableClocks: boolean },
  ): Promise<Deployment>;
}
