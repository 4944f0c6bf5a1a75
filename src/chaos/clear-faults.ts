/** Evaluates the guards of a live target in order, before `run` or `test` injects a server fault. */
import { formatDuration } from '../base/domain/duration.ts';
import { GuardRefused } from '../base/domain/errors.ts';
import { displayTarget, type Target } from '../base/domain/target.ts';
import { toJsonText } from '../base/platform/terminal/json.ts';
import type { LivePermissions } from './drivers/live-permissions.ts';
import { contextSource, withEveryEntryPoint } from './drivers/live.ts';
import type { ServerSource } from './drivers/server-source.ts';
import { overridden, queryPermission, type LiveFinding } from './live/permission.ts';
import { refuseIfMarked, requireHeld, takeMarker } from './live/run-marker.ts';
import type { ChaosSystems } from './protocol/systems.ts';
import {
  faultsIn,
  planOutages,
  type FaultSequence,
  type OutagePlan,
} from './server-faults/outage-plan.ts';
import {
  dataFindings,
  membershipFinding,
  quorumFindings,
  readHealth,
  recoveryActions,
  requireSuitable,
  tryRecoveryCommands,
  wholeFinding,
} from './server-faults/preflight.ts';
import { writeRunFile } from './store/run-folder.ts';

export interface ClearanceRequest {
  readonly systems: ChaosSystems;
  readonly target: Target;
  readonly permissions: LivePermissions;
  /** The faults that require permission. */
  readonly faults: readonly string[];
  /** Those of them that use the server driver. */
  readonly sequences: readonly FaultSequence[];
  /** The user's reasons, by guard. */
  readonly overrides: ReadonlyMap<string, string>;
  /** A dry run waits for nothing, and runs none of the user's commands. */
  readonly isDryRun: boolean;
}

interface ClearanceHost {
  readonly signal: AbortSignal;
  readonly onNote: (note: string) => void;
  readonly onFindings: (findings: readonly LiveFinding[]) => void;
}

/** The target's permission. It expires at wall-clock time `untilMs`. */
interface Permitted {
  readonly faults: readonly string[];
  readonly findings: readonly LiveFinding[];
  readonly untilMs: number;
}

export interface FaultClearance {
  readonly permitted?: Permitted;
  /** Both are present if a fault uses the server driver. */
  readonly servers?: ServerSource;
  readonly outages?: OutagePlan;
}

/** @throws {GuardRefused} `chaos-refused` @throws {UsageError} `fault-unavailable` */
export async function clearFaults(
  request: ClearanceRequest,
  host: ClearanceHost,
): Promise<FaultClearance> {
  const { systems, target, permissions, faults, overrides, sequences, isDryRun } = request;
  const { findings, until } = await queryPermission(systems, target, permissions, overrides);
  host.onNote(`${faults.join(', ')} will act on the servers of ${displayTarget(target)}`);
  const permitted = { faults, findings: [] as LiveFinding[], untilMs: until?.getTime() ?? 0 };
  const pass = (...more: readonly LiveFinding[]): void => {
    permitted.findings.push(...more);
    host.onFindings(more);
    requireGuards(target, more);
  };
  pass(...findings);
  const access = await systems.supportOf(target.kind).cluster?.();
  if (access === undefined || sequences.length === 0) return { permitted };
  if (!isDryRun) await refuseIfMarked(systems, target);
  const found = await contextSource(target, access, permissions);
  const outages = await checkCluster(request, found, pass, host);
  const servers = {
    ...found,
    target: await withEveryEntryPoint(found),
    mostDown: outages.mostDown,
    mayLoseAllData: outages.mayLoseAllData,
    trialReplica: overrides.has('way-back')
      ? undefined
      : found.members.find(({ name }) => name === outages.trialReplica),
  };
  if (!isDryRun && recoveryActions(outages).length > 0)
    pass(overridden(await checkWayBack(systems, servers, outages, host.signal), overrides));
  return { permitted, servers, outages };
}

/** Holds the marker meanwhile, because the recovery commands would undo the fault of another run. */
async function checkWayBack(
  systems: ChaosSystems,
  source: ServerSource,
  plan: OutagePlan,
  signal: AbortSignal,
): Promise<LiveFinding> {
  const { target } = source;
  const marker = requireHeld(
    target,
    await takeMarker(systems, target, 'preflight', undefined, true),
  );
  try {
    return await tryRecoveryCommands(source, plan, signal);
  } finally {
    await marker.release();
  }
}

async function checkCluster(
  { sequences, permissions, isDryRun, overrides }: ClearanceRequest,
  source: ServerSource,
  pass: (...findings: readonly LiveFinding[]) => void,
  { signal, onNote }: ClearanceHost,
): Promise<OutagePlan> {
  let health = await readHealth(source, 0, signal);
  if (health.problems.length > 0 && !isDryRun) {
    const { text } = wholeFinding(source, health);
    onNote(`waiting up to ${formatDuration(source.recoveryMs)}, because ${text}`);
    health = await readHealth(source, source.recoveryMs, signal);
  }
  pass(wholeFinding(source, health));
  const plan = planOutages(sequences, source, health);
  pass(overridden(membershipFinding(health, plan), overrides), ...quorumFindings(plan));
  const detectionMs = await source.access.detectionMs?.(source.target);
  requireSuitable(source, permissions, { faults: faultsIn(sequences), plan, health, detectionMs });
  // No override replaces `chaos: destructive`.
  pass(
    ...dataFindings(plan).map((one) => (source.protectsData ? one : overridden(one, overrides))),
  );
  return plan;
}

function requireGuards(target: Target, findings: readonly LiveFinding[]): void {
  const blocking = findings.filter(({ state }) => state === 'refused' || state === 'unknown');
  if (blocking.length === 0) return;
  const names = blocking.map(({ guard }) => guard).join(', ');
  throw new GuardRefused(
    `no fault was injected into ${displayTarget(target)}: refused by ${names}`,
    { code: 'chaos-refused', hint: 'meet the requirements listed above, or use --lab' },
  );
}

export function savePermission(folder: string, permitted: Permitted | undefined): void {
  if (permitted === undefined) return;
  writeRunFile(folder, 'permission.json', `${toJsonText({ schemaVersion: 1, ...permitted })}\n`);
}
