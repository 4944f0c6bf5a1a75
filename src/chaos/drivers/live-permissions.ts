/**
 * The faults and server commands that the user allows on a live target. They depend only on the
 * command line and config file, and are checked before connecting.
 */
import {
  commandFor,
  defaultRecoveryMs,
  type ServerAbility,
  type HookedServer,
  type ServerAction,
  customFaultOf,
  type CustomFault,
} from '../fault-table/server-command.ts';
import type { LiveOrigin } from '../recovery/undo-journal.ts';
import type { LiveNeed } from '../fault-table/traits.ts';
import { faultsWhere } from '../fault-table/table.ts';

export interface LivePermissions {
  /** Faults named by `--allow`. Listings use `all` to assume every permission. */
  readonly allowed: readonly string[] | 'all';
  /** The context that allows chaos, if any. */
  readonly context: string | undefined;
  /** Where `heal` finds the context again. */
  readonly origin?: LiveOrigin;
  /** Other clients may be connected, and may lose their latest writes. */
  readonly destructive: boolean;
  readonly recoveryMs: number;
  readonly servers: readonly HookedServer[];
  readonly faults: readonly CustomFault[];
  /** The command that fails the whole service over. */
  readonly failover?: string | undefined;
}

/** Allows faults on workers only. */
export const workersOnly: LivePermissions = {
  allowed: [],
  context: undefined,
  destructive: false,
  recoveryMs: defaultRecoveryMs,
  servers: [],
  faults: [],
};

/** Grants every permission. */
export const allPermissions: LivePermissions = { ...workersOnly, allowed: 'all', context: 'any' };

export function hasAbility(
  { servers, failover, faults }: LivePermissions,
  ability: ServerAbility,
): boolean {
  if (ability === 'failover') return failover !== undefined;
  if (faults.some(({ name }) => name === customFaultOf(ability))) return true;
  return servers.length > 0 && servers.every((one) => commandFor(one, ability) !== undefined);
}

export function serverCommand(
  { servers, faults }: Pick<LivePermissions, 'servers' | 'faults'>,
  action: ServerAction,
  name: string,
): string | undefined {
  for (const fault of faults) {
    const step = (['begin', 'end', 'proof'] as const).find(
      (one) => action === `${one} ${fault.name}`,
    );
    if (step !== undefined) return fault[step];
  }
  const server = servers.find((one) => one.name === name);
  return server && commandFor(server, action);
}

/** What the user must do to permit these faults, which together have these needs. Undefined if they are permitted. */
export function permittingStep(
  faults: readonly string[],
  needs: readonly LiveNeed[],
  permissions: LivePermissions,
): string | undefined {
  const { allowed } = permissions;
  if (allowed === 'all') return undefined;
  const flags = faults.flatMap((fault) => {
    const [flag = fault] = faultsWhere(({ servers }) => servers?.preparedBy === fault);
    return allowed.includes(fault) || allowed.includes(flag) ? [] : flag;
  });
  const steps = [
    ...missingKeys([...new Set(needs)], permissions),
    ...(flags.length === 0 ? [] : [`add --allow ${[...new Set(flags)].join(',')}`]),
  ];
  return steps.length === 0 ? undefined : steps.join(', and ');
}

function missingKeys(needs: readonly LiveNeed[], permissions: LivePermissions): readonly string[] {
  const { context, destructive } = permissions;
  const losesWrites = needs.includes('destructive');
  const level = losesWrites
    ? '`chaos: destructive` (other clients can lose their latest writes)'
    : '`chaos: allowed`';
  const remedies: string[] = [];
  if (context === undefined)
    remedies.push(
      `save the target as a context (fencepost context add), mark it ${level}, pass it with --context`,
    );
  else if (losesWrites && !destructive) remedies.push(`mark context ${context} ${level}`);
  const lacking = needs.filter((need) => need !== 'destructive' && !hasAbility(permissions, need));
  if (lacking.includes('failover')) remedies.push('give the context a `failover` command');
  const keys = lacking.filter((need) => need !== 'failover').map((key) => `\`${key}\``);
  if (keys.length > 0) remedies.push(`set ${keys.join(', ')} for each server under \`servers\``);
  return remedies;
}
