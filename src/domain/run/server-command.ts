/** The user's own commands for the servers of a target, by what they do. */
import type { Endpoint } from '../target.ts';

/** `stop` ends a server in order and stands in where there is no `kill`. */
export type HookName = 'kill' | 'stop' | 'start' | 'promote';

/** One server of a target; each command is run by `sh -c`. */
export interface HookedServer {
  readonly name: string;
  readonly endpoint: Endpoint;
  readonly hooks: Readonly<Partial<Record<HookName, string | undefined>>>;
}

/** The command that does it to a server; undefined: the user gave none. */
export function commandFor({ hooks }: HookedServer, hook: HookName): string | undefined {
  return hooks[hook] ?? (hook === 'kill' ? hooks.stop : undefined);
}
