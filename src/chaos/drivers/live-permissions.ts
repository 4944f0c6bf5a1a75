/**
 * The faults and server commands that the user allows on a live target. They depend only on the
 * command line and config file, and are checked before connecting.
 */
import { commandFor, type HookedServer, type HookName } from '../../domain/run/server-command.ts';

export interface LivePermissions {
  /** Faults named by `--allow`. Listings use `all` to assume every permission. */
  readonly allowed: readonly string[] | 'all';
  /** The context marked `chaos: allowed`, if any. */
  readonly context: string | undefined;
  readonly servers: readonly HookedServer[];
}

/** Allows faults on workers only. */
export const workersOnly: LivePermissions = { allowed: [], context: undefined, servers: [] };

/** Grants every permission. */
export const allPermissions: LivePermissions = { allowed: 'all', context: 'any', servers: [] };

/** Describes the permission or command that a fault lacks, if any. */
export function missingPermission(
  fault: string,
  needed: readonly HookName[],
  { allowed, context, servers }: LivePermissions,
): string | undefined {
  if (allowed === 'all') return undefined;
  if (context === undefined) {
    return 'this fault affects live servers: use a context marked `chaos: allowed`';
  }
  if (!allowed.includes(fault)) {
    return `this fault affects live servers: allow it with --allow ${fault}`;
  }
  const lacking = needed.filter(
    (hook) => servers.length === 0 || servers.some((one) => commandFor(one, hook) === undefined),
  );
  if (lacking.length === 0) return undefined;
  const which = lacking.map((hook) => `"${hook}"`).join(' and ');
  return `this fault requires a ${which} command for each server; add it under \`servers\` of context ${context} in the config file`;
}
