/** Everything that `run` and `test` check on a live target before the first fault, in order. */
import { requireCleanJournals } from '../../../chaos/dirty-journals.ts';
import type { LivePermissions } from '../../../chaos/drivers/live-permissions.ts';
import { contextSource, withEveryEntryPoint } from '../../../chaos/drivers/live.ts';
import type { ServerSource } from '../../../chaos/drivers/server-source.ts';
import { overridden, queryPermission, type LiveFinding } from '../../../chaos/live/permission.ts';
import { requireUnmarked } from '../../../chaos/live/run-marker.ts';
import type { ClusterAccess } from '../../../chaos/protocol/cluster-access.ts';
import type { ChaosSystems } from '../../../chaos/protocol/systems.ts';
import {
  planOutages,
  type FaultSequence,
  type OutagePlan,
  faultsIn,
} from '../../../chaos/server-faults/outage-plan.ts';
import {
  readHealth,
  recoveryActions,
  requireSuitable,
  tryRecoveryCommands,
  wholeFinding,
  membershipFinding,
  quorumFindings,
} from '../../../chaos/server-faults/preflight.ts';
import { formatDuration } from '../../../domain/duration.ts';
import { expectedError, PermissionError } from '../../../domain/errors.ts';
import { displayTarget, type Target } from '../../../domain/target.ts';
import type { Io } from '../../io.ts';
import type { TargetOptions } from '../../target-options.ts';
import type { RunOptions } from './options.ts';
import { commandPlan, type CommandPlan, outageSummary } from './outage-text.ts';
import {
  overridesOf,
  printFindings,
  requireAnswer,
  requireGuards,
  type Permitted,
} from './permission.ts';
import { printable } from '../../../platform/terminal/escape.ts';
import type { RunRequest } from '../../../scenario-run/engine/run-request.ts';
import { chooseCells } from '../../../scenario-run/plan/cells.ts';
import { serverFaultsOf } from '../../../scenario-run/plan/require-faults.ts';
import { faultSequences } from '../../../scenario-run/plan/fault-sequences.ts';

export interface PreflightRequest {
  readonly systems: ChaosSystems;
  /** Both are undefined for the lab. */
  readonly target: Target | undefined;
  readonly permissions: LivePermissions | undefined;
  readonly resourceUrl?: string | undefined;
  /** The lock protocols of the workers. */
  readonly protocols: readonly string[];
  /** The faults that require permission. */
  readonly faults: readonly string[];
  /** Those of them that use the server driver. */
  readonly sequences: readonly FaultSequence[];
}

export interface Clearance {
  readonly permitted?: Permitted;
  readonly servers?: ServerSource;
  readonly commands?: CommandPlan;
}

type Options = TargetOptions & Pick<RunOptions, 'override' | 'dryRun'>;

interface Live extends PreflightRequest {
  readonly target: Target;
  readonly permissions: LivePermissions;
  readonly overrides: ReadonlyMap<string, string>;
  readonly isDryRun: boolean;
}

/**
 * A dry run changes nothing, and runs none of the user's commands.
 * @throws {UndoFailed} an earlier run left changes on the target
 * @throws {TargetError | PermissionError} the target is unreachable or in use, or the account lacks a permission
 * @throws {GuardRefused} `chaos-refused`
 */
export async function preflight(
  request: PreflightRequest,
  options: Options,
  io: Io,
): Promise<Clearance> {
  const { systems, target, permissions, faults, protocols } = request;
  const overrides = overridesOf(options.override ?? []);
  const isDryRun = options.dryRun === true;
  if (!isDryRun) await requireCleanJournals(io.env, systems.parseTarget, request);
  if (!target || !permissions || faults.length + protocols.length === 0) return {};
  const live = { ...request, target, permissions, overrides, isDryRun };
  const access = await systems.supportOf(target.kind).cluster?.();
  if (access !== undefined) await requireGrants(live, access, io);
  await requireAnswer(target, options, io);
  return faults.length === 0 ? {} : clearFaults(live, access, io);
}

export async function preflightRun(
  request: RunRequest,
  target: Target | undefined,
  options: Options,
  io: Io,
): Promise<Clearance> {
  const { catalog, live, resourceUrl, controls } = request;
  const { cells } = await chooseCells(request);
  const protocols = [...new Set(cells.map(({ protocol }) => protocol.id))];
  const faults = [...new Set(cells.flatMap(({ scenario }) => serverFaultsOf(scenario, catalog)))];
  const sequences = faultSequences(cells, catalog, controls);
  const clearance = await preflight(
    { systems: catalog, target, permissions: live, resourceUrl, protocols, faults, sequences },
    options,
    io,
  );
  const { commands } = clearance;
  if (commands && commands.mostDown > 0 && options.dryRun !== true)
    io.err(`fencepost: ${outageSummary(commands, 'execution')}\n`);
  return clearance;
}

async function requireGrants(live: Live, access: ClusterAccess, io: Io): Promise<void> {
  const { systems, target, permissions, protocols, faults, overrides } = live;
  const configured = faults.length === 0 ? [] : permissions.servers.map(({ endpoint }) => endpoint);
  const hasFailoverCommand = permissions.failover !== undefined;
  const grants = await access.missingGrants(target, {
    protocols,
    faults,
    configured,
    hasFailoverCommand,
  });
  if (grants.length === 0) return;
  if (faults.length > 0) {
    // What would refuse the next attempt is shown now, as far as this account can read it.
    const seen = await queryPermission(systems, target, permissions, overrides).catch(
      expectedError,
    );
    if ('findings' in seen)
      printFindings(
        seen.findings.filter(({ state }) => state === 'refused'),
        io,
      );
  }
  throw new PermissionError(
    `the account of ${displayTarget(target)} lacks permissions; nothing was changed`,
    {
      code: 'permission-denied',
      hint: grants.map(({ place, command }) => `grant ${place}:\n  ${command}`).join('\n'),
      definite: true,
    },
  );
}

async function clearFaults(
  live: Live,
  access: ClusterAccess | undefined,
  io: Io,
): Promise<Clearance> {
  const { systems, target, permissions, faults, overrides, sequences } = live;
  const { findings, until } = await queryPermission(systems, target, permissions, overrides);
  io.err(`fencepost: ${faults.join(', ')} will act on the servers of ${displayTarget(target)}\n`);
  const permitted = { faults, findings: [] as LiveFinding[], untilMs: until?.getTime() ?? 0 };
  const pass = (...more: readonly LiveFinding[]): void => {
    permitted.findings.push(...more);
    requireGuards(target, more, io);
  };
  pass(...findings);
  if (access === undefined || sequences.length === 0) return { permitted };
  // A `start` of ours would undo the fault of another run.
  if (!live.isDryRun) await requireUnmarked(systems, target);
  const source = await contextSource(target, access, permissions);
  const plan = await checkCluster(live, source, pass, io);
  const actions = recoveryActions(plan);
  if (!live.isDryRun && actions.length > 0)
    pass(overridden(await tryRecoveryCommands(source, actions, io.signal), overrides));
  return {
    permitted,
    servers: { ...source, target: await withEveryEntryPoint(source), mostDown: plan.mostDown },
    commands: commandPlan(plan, source, permissions),
  };
}

async function checkCluster(
  { sequences, permissions, isDryRun, overrides }: Live,
  source: ServerSource,
  pass: (...findings: readonly LiveFinding[]) => void,
  io: Io,
): Promise<OutagePlan> {
  let health = await readHealth(source, 0, io.signal);
  if (health.problems.length > 0 && !isDryRun) {
    const { text } = wholeFinding(source, health);
    io.err(
      `fencepost: waiting up to ${formatDuration(source.recoveryMs)}, because ${printable(text)}\n`,
    );
    health = await readHealth(source, source.recoveryMs, io.signal);
  }
  pass(wholeFinding(source, health));
  const plan = planOutages(sequences, source, health);
  pass(overridden(membershipFinding(health, plan), overrides), ...quorumFindings(plan));
  const detectionMs = await source.access.detectionMs?.(source.target);
  requireSuitable(source, permissions, { faults: faultsIn(sequences), plan, health, detectionMs });
  return plan;
}
