/** Where the lock service of a run comes from: throwaway servers, or a live target. */
import type { TargetKind, Endpoint, Target } from '../../domain/target.ts';
import type { ProcessIdentity } from '../../platform/processes/process-evidence.ts';
import type { UndoJournal } from '../recovery/undo-journal.ts';

/** Servers that a fault may act on. */
export interface DeploymentServers {
  readonly all: readonly { readonly name: string; readonly endpoint: Endpoint }[];
  /** Others rely on them, too: no fault may risk what is not the run's. */
  readonly shared: boolean;
  /** SIGKILL, or the user's own command. */
  kill(name: string): Promise<void>;
  /** Starts a killed one again, with its data or without; resolves when it serves. */
  start(name: string, how: { readonly empty: boolean }): Promise<void>;
  /** The address of a killed server leads to another one from now on, as a virtual address moves. */
  moveAddress(from: Endpoint, to: Endpoint): Promise<void>;
  /** Makes a replica the primary by the user's own command; undefined: there is none. */
  promote?(name: string): Promise<void>;
  /**
   * Starts again whatever was ended and is not back. Undefined: they end with the run.
   * @throws {UndoFailed} one does not come back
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
  /** Undefined: they are not ours, and only workers can be hit. */
  readonly servers?: DeploymentServers;
  readonly target: Target;
  /** Its servers end with the run, and nothing in them needs to be cleaned up. */
  readonly throwaway: boolean;
  /** Binds a worker's process group to the servers: it is killed with them, also when stopped. */
  adopt(group: ProcessIdentity): void;
  /** Log files of its servers, there until it is closed; none for servers that are not ours. */
  readonly logs: readonly ServerLog[];
  /** Idempotent. */
  close(): Promise<void>;
}

export interface Driver {
  /**
   * @param members how many servers the run needs at least; a live target has those that it has
   * @param journal of the run: where the servers outlive it, what is done to them is in it before
   * @throws {TargetError} when the servers cannot be started, or are not those that the user named
   */
  open(
    kind: TargetKind,
    members: number,
    signal: AbortSignal,
    journal: Pick<UndoJournal, 'will' | 'done'>,
  ): Promise<Deployment>;
}
