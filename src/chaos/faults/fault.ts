/**
 * What a fault is. One fault, one file, one entry in registry.ts. Its undo is in the journal before
 * it acts, and its evidence comes from somebody else than the injector.
 */
import type { z } from 'zod';
import type { Evidence } from '../../domain/lock/evidence.ts';
import type { OwnerToken } from '../../domain/lock/holder.ts';
import type { HookName } from '../../domain/run/server-command.ts';
import type { TargetKind, Target } from '../../domain/target.ts';
import type { LockObserver, LockProtocol } from '../protocol/protocol.ts';
import type { DeploymentServers } from '../drivers/driver.ts';
import type { LiveMeans } from '../drivers/live-means.ts';
import type { NewEvent } from '../../history/recorder.ts';
import type { Undo } from '../recovery/undo-journal.ts';
import type { ChaosSupport } from '../support.ts';
import type { Participant } from './participant.ts';

/** What the faults of one execution act upon, besides its workers. */
export interface FaultLogContext {
  readonly support: ChaosSupport;
  readonly protocol: LockProtocol;
  /** Of our own connections: round the proxies. */
  readonly target: Target;
  /** Every key of this execution begins with it. */
  readonly prefix: string;
  readonly lock: string;
  readonly observer: LockObserver;
  /** Files of this execution; absolute. */
  readonly folder: string;
  /** The workers' renewal timer; undefined: none. */
  readonly renewEveryMs: number | undefined;
  /** The broken variant that this execution runs as, if it is a control. */
  readonly mutation?: string | undefined;
  /** Undefined: nothing may be done to the servers. */
  readonly servers: DeploymentServers | undefined;
  /** Keeps the observer from looking at the lock while `work` goes on: no server may answer then. */
  readonly withoutPolling: <T>(work: () => Promise<T>) => Promise<T>;
}

/** Where a fault is planned. */
export interface FaultPlace {
  readonly support: ChaosSupport;
  readonly protocol: LockProtocol;
  readonly kind: TargetKind;
  /** What may be done to servers that are not ours; undefined: they are, and end with the run. */
  readonly live: LiveMeans | undefined;
}

export interface FaultContext extends FaultLogContext {
  /** Id of the step: names the fault in history and journal. */
  readonly id: string;
  readonly worker: Participant;
  /** Owner token of the worker's latest acquire by now, granted or not. */
  readonly owner: OwnerToken | undefined;
  /** As the scenario gave them, checked by the fault's own `options`. */
  readonly options: Readonly<Record<string, string | number | boolean>>;
  /** It is ended after this time at the latest. */
  readonly lifetimeMs: number;
  /** Monotonic ns since the run began. */
  readonly nowNs: () => bigint;
  /** Adds to the history what a fault does as a client of the lock. */
  readonly record: (event: NewEvent) => void;
  /** Writes what would undo this to the journal. Call it before acting. */
  readonly willDo: (what: string, undo: Undo) => Promise<void>;
  /** Ctrl-C, or the time is over: `begin` gives up. It never comes once the fault is on. */
  readonly signal: AbortSignal;
}

/** A fault that is on. */
export interface ActiveFault {
  /** Whom it hit: the worker's id, or the server's name. */
  readonly target: string;
  /** Proof that it began. Evidence that came out the wrong way is in it, with `holds: false`. */
  readonly evidence: readonly Evidence[];
  /** Undoes it and proves that it lasted until now. Idempotent; one that failed is tried again. */
  end(): Promise<readonly Evidence[]>;
}

/** Runs `end` once, however often it is called, unless it failed: then it is tried again. */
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
  /** Keys a scenario may set beside `worker` and `lifetime`. */
  readonly options: z.ZodObject;
  /** `lasting` faults are ended by a step or at the end of the run; `instant` ones are over at once. */
  readonly kind: 'lasting' | 'instant';
  /** A worker under it does nothing: no step may address it until the fault has ended. */
  readonly silences: boolean;
  /** Its effect or its evidence depends on the worker using its proxies to the lock service. */
  readonly needsProxies?: boolean;
  /** What undoes it, for plans. */
  readonly undo: string;
  /** Acts on the servers, of which there must be so many; each execution has its own. */
  readonly needsServers?: number;
  /** What the worker must honour for it, as its `ready` says; undefined: any worker can be hit. */
  readonly honour?: string;
  /**
   * What it takes to act on servers that are not ours: commands of the user for each (none: what the
   * service itself offers will do), or why it is never done there. Undefined: it hits workers alone.
   */
  live?(place: FaultPlace): string | readonly HookName[];
  /** Why it cannot be had there, asked before the run; undefined: it can. Default: everywhere. */
  unavailable?(place: FaultPlace, options: FaultContext['options']): string | undefined;
  /** Acts, and returns with evidence. @throws {FaultNotApplied} when nothing of it is left */
  begin(context: FaultContext): Promise<ActiveFault>;
}
