/** A fault that a lock system provides for scenario steps. Unlike a `ServerFault`, it knows the step's worker. */
import type { OwnerToken } from '../../locks/model/holder.ts';
import type { NewEvent } from '../../locks/history/recorder.ts';
import type { ServiceProxy } from '../proxy/proxy.ts';
import type { LockObserver, LockProtocol } from '../protocol/protocol.ts';
import type { FaultOn, ServerFaultContext } from './fault.ts';

/** The worker that the step names. */
interface AffectedWorker {
  readonly id: string;
  readonly proxies: { readonly service: readonly ServiceProxy[] };
  /** `checkClock` makes one round trip to the worker. */
  readonly channel?: { checkClock(timeoutMs: number): Promise<boolean> } | undefined;
}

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

export interface SystemFaultContext
  extends SharedFaultContext, Omit<ServerFaultContext, 'observer'> {
  /** The step ID. It identifies the fault in the history and the journal. */
  readonly id: string;
  readonly worker: AffectedWorker;
  /** The owner token of the worker's latest acquire request, granted or not. */
  readonly owner: OwnerToken | undefined;
  /** The runner ends the fault after this time at the latest. */
  readonly lifetimeMs: number;
  /** Records a lock operation that the fault itself performs. */
  readonly record: (event: NewEvent) => void;
}

export type SystemFault = FaultOn<SystemFaultContext>;
