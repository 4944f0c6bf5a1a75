/** User-defined commands that control the servers of a target. */
import type { Endpoint } from '../../base/domain/target.ts';

/** `freeze` makes a server unreachable without ending it. `isolate` cuts it only from its peers. */
type BuiltInAction = 'kill' | 'start' | 'freeze' | 'thaw' | 'isolate' | 'rejoin' | 'promote';

/** What can be done to one server. A command of a custom fault is named like `begin disk-stall`. */
export type ServerAction = BuiltInAction | `${'begin' | 'end' | 'proof'} ${string}`;

export type Injection = 'kill' | 'freeze' | 'isolate' | `begin ${string}`;
export type RecoveryAction = 'start' | 'thaw' | 'rejoin' | `end ${string}`;

/** `primary` is also a leader, and `replica` a follower. */
export const aimedRoles = ['primary', 'replica'] as const;
export type AimedRole = (typeof aimedRoles)[number];

/** A fault that a context defines. `proof` exits 0 only while it is active. */
export interface CustomFault {
  readonly name: string;
  readonly begin: string;
  readonly end: string;
  readonly proof: string;
  /** Unless a step chooses. */
  readonly server: AimedRole;
}

/** `failover` acts on the whole service. */
export type ServerAbility = ServerAction | 'failover';

/** One server of a target; each command is run by `sh -c`. */
export interface HookedServer {
  readonly name: string;
  readonly endpoint: Endpoint;
  /** `stop` is a graceful shutdown, and the fallback for a missing `kill`. */
  readonly hooks: Readonly<Partial<Record<ServerAction | 'stop', string | undefined>>>;
}

/** The longest wait for a failover or a restart, unless a context sets `recovery`. */
export const defaultRecoveryMs = 60_000;

/** Returns the server's command for this action, or undefined if none is configured. */
export function commandFor({ hooks }: HookedServer, action: ServerAction): string | undefined {
  return hooks[action] ?? (action === 'kill' ? hooks.stop : undefined);
}

/** The name of the custom fault to which a command belongs, if any. */
export function customFaultOf(action: ServerAbility): string | undefined {
  return action.split(' ')[1];
}

export function isInjection(action: ServerAbility): action is Injection {
  return /^(?:kill|freeze|isolate|begin .*)$/.test(action);
}

export function isRecovery(action: ServerAbility): action is RecoveryAction {
  return /^(?:start|thaw|rejoin|end .*)$/.test(action);
}

export function recoveryOf(action: Injection): RecoveryAction {
  if (action === 'kill') return 'start';
  if (action === 'freeze') return 'thaw';
  return action === 'isolate' ? 'rejoin' : `end ${customFaultOf(action) ?? ''}`;
}

/** Completes "the server is", until this action has run. */
export function stateBefore(action: RecoveryAction): string {
  if (action === 'start') return 'killed';
  if (action === 'thaw') return 'frozen';
  return action === 'rejoin' ? 'isolated' : `under the fault ${customFaultOf(action) ?? ''}`;
}
