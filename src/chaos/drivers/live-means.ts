/**
 * What the user allowed to be done to servers that are not ours: which faults, and by which commands
 * of their own. Decided from command line and config file alone, before the target is asked.
 */
import { commandFor, type HookedServer, type HookName } from '../../domain/run/server-command.ts';

export interface LiveMeans {
  /** Faults named by `--allow`; `all`: whatever a permission could allow, for lists. */
  readonly allowed: readonly string[] | 'all';
  /** The context that is marked `chaos: allowed`; undefined: there is none. */
  readonly context: string | undefined;
  readonly servers: readonly HookedServer[];
}

/** Workers can be hit, servers cannot. */
export const workersOnly: LiveMeans = { allowed: [], context: undefined, servers: [] };

/** All that could be allowed. */
export const whateverAllowed: LiveMeans = { allowed: 'all', context: 'any', servers: [] };

/** What of the permission for a fault is missing; undefined: nothing that is known beforehand. */
export function missingPermission(
  fault: string,
  needed: readonly HookName[],
  { allowed, context, servers }: LiveMeans,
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
  return `this fault requires a ${which} command for each server, under \`servers\` of context ${context}`;
}
