/** What scenarios require of a lock system. Workers load it, so it must import its parts lazily. */
import type { LockProtocol } from './protocol/protocol.ts';
import type { Target, TargetKind, Endpoint } from '../domain/target.ts';
import type { Fault } from './faults/fault.ts';

export interface ChaosSupport {
  /** In a scenario, `fenced` and `unfenced` select the first matching entry for the topology. */
  readonly protocols: readonly ProtocolEntry[];
  /** The faults that only this system has. */
  faults?(): Promise<readonly Fault[]>;
  /** Reverts a change to one server. The key is the `handler` of an undo journal entry. */
  readonly undoHandlers?: Readonly<Record<string, ServerRequest<void>>>;
  /** Present if the servers elect a leader. */
  readonly members?: MemberAccess;
  /** The shell command with which an operator sets the permission key. */
  permissionCommand?(key: string, value: string): string;
  /** A release leaves records under `LOCK.`, which the run marker must delete. */
  readonly recordsReleases?: true;
  /** Clients keep their session alive on a dedicated connection, and may answer `renew` locally. */
  readonly renewsInBackground?: true;
  /** Topologies in which a client sends every operation to several independent servers. */
  readonly independentKinds?: readonly TargetKind[];
  /** For each topology whose address can move between servers: reads an ID that they all share. */
  readonly replicationId?: Readonly<Record<TargetKind, ServerRequest<string | undefined>>>;
}

interface ProtocolEntry {
  readonly id: string;
  readonly kinds: readonly TargetKind[];
  readonly fenced: boolean;
  load(): Promise<LockProtocol>;
}

type ServerRequest<T> = (target: Target, server: Endpoint) => Promise<T>;

/** Undefined if the member does not answer or knows no leader. */
export type MemberRole = 'leader' | 'follower' | undefined;

export interface MemberAccess {
  role(target: Target, member: Endpoint, timeoutMs: number): Promise<MemberRole>;
  /** Transfers leadership without stopping a server. */
  moveLeader?(target: Target, from: Endpoint, to: Endpoint, timeoutMs: number): Promise<void>;
}
