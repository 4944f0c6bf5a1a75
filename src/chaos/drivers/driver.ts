/** A driver provides the lock service of a run: lab servers, a copy of a Compose project, or a live target. */
import type { TargetKind, Target } from '../../base/domain/target.ts';
import type { ProcessIdentity } from '../../base/platform/processes/process-evidence.ts';
import type { ServerDriver } from './server-driver.ts';

export interface ServerLog {
  /** Name of the server. */
  readonly name: string;
  readonly file: string;
}

/** A lock service to run one cell on. */
export interface Deployment {
  /** Undefined if faults may affect only workers. */
  readonly servers?: ServerDriver | undefined;
  readonly target: Target;
  /** The servers stop with the run, so their data needs no cleanup. */
  readonly throwaway: boolean;
  /** Registers a worker's process group to be killed with the servers, even if it is paused. */
  adopt(group: ProcessIdentity): void;
  /** Server log files, available until `close`. Empty for live servers. */
  readonly logs: readonly ServerLog[];
  /** Present if all cells share these temporary servers. It first replaces them if a fault has changed them. */
  lend?<T>(changesServers: boolean, execute: (deployment: Deployment) => Promise<T>): Promise<T>;
  /** Idempotent. */
  close(): Promise<void>;
}

export interface DeploymentDriver {
  /**
   * @param members the minimum number of servers; ignored for a live target
   * @throws {TargetError} if the servers cannot start
   */
  open(
    kind: TargetKind,
    members: number,
    signal: AbortSignal,
    options?: { readonly movableClocks: boolean },
  ): Promise<Deployment>;
}
