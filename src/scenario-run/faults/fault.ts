/**
 * A fault is a failure that a scenario step injects, such as a pause or a lost reply. Its `begin`
 * records the undo action with `willDo`, injects the failure, and returns evidence of the effect.
 * Evidence must come from an independent source, such as the server or the operating system.
 *
 * Common faults are listed in catalog.ts. A system lists its faults in `ChaosSupport`.
 */
import type { z } from 'zod';
import type { Evidence } from '../../domain/lock/evidence.ts';
import type { OwnerToken } from '../../domain/lock/holder.ts';
import type { HookName } from '../../domain/run/server-command.ts';
import type { TargetKind, Target } from '../../domain/target.ts';
import type { LockObserver, LockProtocol } from '../../chaos/protocol/protocol.ts';
import type { DeploymentServers } from '../../chaos/drivers/driver.ts';
import type { LiveMeans } from '../../chaos/drivers/live-means.ts';
import type { NewEvent } from '../../history/recorder.ts';
import type { Undo } from '../../chaos/recovery/undo-journal.ts';
import type { SystemTraits } from '../../chaos/protocol/system-traits.ts';
import type { Participant } from './participant.ts';

/** The context that all faults of one execution share. */
export interface SharedFaultContext {
  readonly support: SystemTraits;
  readonly protocol: LockProtocol;
  /** The direct address of the lock service, without proxies. */
  readonly target: Target;
  /** The prefix of every key of this execution. */
  readonly prefix: string;
  readonly lock: string;
  readonly observer: LockObserver;
  /** The absolute path of the execution's folder. */
  readonly folder: string;
  /** The renewal interval of the workers, if they renew automatically. */
  readonly renewEveryMs: number | undefined;
  /** The broken variant that this execution runs as, if it is a control. */
  readonly mutation?: string | undefined;
  /** Undefined if faults may not act on the servers. */
  readonly servers: DeploymentServers | undefined;
  /** Suspends polling of the lock during `work`, when the servers may be unavailable. */
  readonly withoutPolling: <T>(work: () => Promise<T>) => Promise<T>;
}

/** What is known about the target when a run is planned. */
export interface FaultPlace {
  readonly support: SystemTraits;
  readonly protocol: LockProtocol;
  readonly kind: TargetKind;
  /** What the user permits on a live target. Undefined in the lab. */
  readonly live: LiveMeans | undefined;
}

export interface FaultContext extends SharedFaultContext {
  /** The step ID. It identifies the fault in the history and the journal. */
  readonly id: string;
  readonly worker: Participant;
  /** The owner token of the worker's latest acquire request, granted or not. */
  readonly owner: OwnerToken | undefined;
  /** The options of the step, validated by `Fault.options`. */
  readonly options: Readonly<Record<string, string | number | boolean>>;
  /** The runner ends the fault after this time at the latest. */
  readonly lifetimeMs: number;
  /** Monotonic ns since the run began. */
  readonly nowNs: () => bigint;
  /** Records a lock operation that the fault itself performs. */
  readonly record: (event: NewEvent) => void;
  /** Writes an undo action to the journal. Call it before injecting the fault. */
  readonly willDo: (what: string, undo: Undo) => Promise<void>;
  /** Cancels `begin` on Ctrl-C or a timeout. It is never aborted after `begin` returns. */
  readonly signal: AbortSignal;
}

/** The part of the context that does not depend on a worker or a lock protocol. */
export interface ServerFaultContext extends Pick<
  FaultContext,
  | 'support'
  | 'target'
  | 'lock'
  | 'servers'
  | 'withoutPolling'
  | 'options'
  | 'nowNs'
  | 'willDo'
  | 'signal'
> {
  readonly observer: Pick<LockObserver, 'state'>;
}

/** A fault that acts only on servers, so an application test can inject it too. */
export interface ServerFault extends Fault {
  begin(context: ServerFaultContext): Promise<ActiveFault>;
}

/** A fault that has been injected. */
export interface ActiveFault {
  /** The ID of the affected worker, or the name of the affected server. */
  readonly target: string;
  /** Evidence that the fault began. A failed check is included, with `holds: false`. */
  readonly evidence: readonly Evidence[];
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

export interface Fault {
  readonly name: string;
  /** One line for plans and help. */
  readonly title: string;
  /** The keys that a step may set in addition to `worker` and `lifetime`. */
  readonly options: z.ZodObject;
  /** A `lasting` fault stays active until a step or the runner ends it. */
  readonly kind: 'lasting' | 'instant';
  /** The worker cannot respond, so no step may address it until the fault ends. */
  readonly silences: boolean;
  /** Its effect or its evidence depends on the worker using its proxies to the lock service. */
  readonly needsProxies?: boolean;
  /** Describes the undo action in plans. */
  readonly undo: string;
  /** The minimum number of servers. If set, each execution in the lab gets new servers. */
  readonly needsServers?: number;
  /** The lab must start its servers so that `advanceClock` works. */
  readonly needsMovableClocks?: boolean;
  /** The capability that the worker must declare in its `ready` message. */
  readonly capability?: string;
  /**
   * Present if the fault acts on servers. Returns the user's server commands that it requires on
   * a live target (possibly none), or the reason why it never runs there.
   */
  live?(place: FaultPlace): string | readonly HookName[];
  /** The reason why the fault cannot run on this target, if any. Called during planning. */
  unavailable?(place: FaultPlace, options: FaultContext['options']): string | undefined;
  /** Injects the fault. @throws {FaultNotApplied} if it failed and left nothing to undo */
  begin(context: FaultContext): Promise<ActiveFault>;
}
