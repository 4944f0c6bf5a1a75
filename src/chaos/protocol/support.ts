/** What `run`, `test` and `heal` require of a lock system. Workers load it, so it must import its parts lazily. */
import type { LockProtocol } from './protocol.ts';
import type { Target, TargetKind, Endpoint } from '../../base/domain/target.ts';
import type { KeyConnection } from './key-access.ts';
import type { SystemTraits } from './system-traits.ts';

export interface ChaosSupport extends SystemTraits {
  /** In a scenario, `fenced` and `unfenced` select the first matching entry for the topology. */
  readonly protocols: readonly ProtocolEntry[];
  /** Reverts a change to one server. The key is the `handler` of an undo journal entry. */
  readonly undoHandlers?: Readonly<Record<string, UndoHandler>>;
  /** Connects to the keys that an application test may have left. */
  readonly openKeys?: (target: Target) => Promise<KeyConnection>;
  /** The business database of scenarios has this: it drops the schema of a run. Idempotent. */
  readonly dropRunSchema?: (url: string, run: string) => Promise<void>;
  /** The shell command with which an operator sets the permission key. */
  permissionCommand?(
    key: string,
    value: string,
    where: { readonly target: Target; readonly exists: boolean },
  ): string;
  /** The servers on which that command must run, if the client does not find them. */
  readonly permissionPlaces?: Readonly<Partial<Record<TargetKind, string>>>;
  /** A release leaves records under `LOCK.`, which the run marker must delete. */
  readonly recordsReleases?: true;
}

interface ProtocolEntry {
  readonly id: string;
  readonly kinds: readonly TargetKind[];
  readonly fenced: boolean;
  load(): Promise<LockProtocol>;
}

type UndoHandler = (target: Target, server: Endpoint, details: readonly string[]) => Promise<void>;
