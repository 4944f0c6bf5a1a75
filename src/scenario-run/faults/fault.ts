/**
 * The faults of scenario steps, which can also act on a worker. Common faults are listed in
 * catalog.ts. A system lists its own in `ScenarioSupport`.
 */
import type { LockObserver, LockProtocol } from '../../chaos/protocol/protocol.ts';
import type { FaultOn, ServerFaultContext } from '../../chaos/server-faults/fault.ts';
import type { OwnerToken } from '../../domain/lock/holder.ts';
import type { NewEvent } from '../../history/recorder.ts';
import type { Participant } from './participant.ts';

/** The context that all faults of one execution share. */
export interface SharedFaultContext extends Pick<
  ServerFaultContext,
  'support' | 'target' | 'lock' | 'servers' | 'withoutPolling'
> {
  readonly protocol: LockProtocol;
  /** The prefix of every key of this execution. */
  readonly prefix: string;
  readonly observer: LockObserver;
  /** The absolute path of the execution's folder. */
  readonly folder: string;
  /** The renewal interval of the workers, if they renew automatically. */
  readonly renewEveryMs: number | undefined;
  /** The broken variant that this execution runs as, if it is a control. */
  readonly mutation?: string | undefined;
}

export interface FaultContext extends SharedFaultContext, Omit<ServerFaultContext, 'observer'> {
  /** The step ID. It identifies the fault in the history and the journal. */
  readonly id: string;
  readonly worker: Participant;
  /** The owner token of the worker's latest acquire request, granted or not. */
  readonly owner: OwnerToken | undefined;
  /** The runner ends the fault after this time at the latest. */
  readonly lifetimeMs: number;
  /** Records a lock operation that the fault itself performs. */
  readonly record: (event: NewEvent) => void;
}

export type Fault = FaultOn<FaultContext>;
