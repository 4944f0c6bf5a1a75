/** User-defined commands that control the servers of a target. */
import type { Endpoint } from '../target.ts';

/** `stop` is a graceful shutdown, and the fallback for a missing `kill`. */
export type HookName = 'kill' | 'stop' | 'start' | 'promote';

/** One server of a target; each command is run by `sh -c`. */
export interface HookedServer {
  readonly name: string;
  readonly endpoint: Endpoint;
  readonly hooks: Readonly<Partial<Record<HookName, string | undefined>>>;
}

/** Returns the server's command for this hook, or undefined if none is configured. */
export function commandFor({ hooks }: HookedServer, hook: HookName): string | undefined {
  return hooks[hook] ?? (hook === 'kill' ? hooks.stop : undefined);
}
