/** The safety rules around each trial that acts on the lock servers. */
import { permittedMs } from '../../chaos/live/permission.ts';
import { amount } from '../../base/domain/amount.ts';
import { expectedError } from '../../base/domain/errors.ts';
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { Baseline } from '../baseline/baseline.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { serverFaultsFor } from '../../chaos/services/server-faults.ts';
import { rowPrecisionMs } from '../testbed/timing.ts';
import { usualPauseMs } from '../strategies/real-pause.ts';
import { slowStepMs } from '../strategies/slow-holder.ts';
import { strategyOf } from '../strategies/registry.ts';
import { roughDuration } from './progress.ts';
import type { ExpectedCosts } from './trial-times.ts';
import { maxUnplannedAttempts } from './repeats.ts';
import type { TrialLimits, TrialSelection, TrialSelections } from './selection.ts';
import { withCommits } from '../traffic/commit-points.ts';
import type { FaultOn } from '../../chaos/server-faults/fault.ts';
import type { ServerSource } from '../../chaos/drivers/server-source.ts';
import { isServerFault, replacesPrimary, sharesOutage } from '../../chaos/fault-table/table.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import { packageFile } from '../../base/platform/package-files.ts';

/** A typical election and rejoin, with the trial itself. Sentinel alone takes 10 s to demote a server. */
const typicalTrialMs = 15_000;
/** The start of a cluster in the lab, and its election. */
const typicalLabFailoverMs = 2500;

const repeatsText = `That excludes repetitions: a trial runs up to ${maxUnplannedAttempts} times if it does not go as planned, and again if it shows a violation.`;

export interface ServerTrialOptions extends TrialLimits {
  /** The user's primary or leader is lost only in the script. Its other trials run on temporary servers. */
  readonly sparesPrimary?: boolean | undefined;
  /** For the estimate: how many trials on the team's servers follow this test. */
  readonly laterTrials?: number | undefined;
}

/** Whether the trials of this fault that are not in its script run on temporary servers in place of the user's. */
export function movesToLab(
  { live }: Testbed,
  fault: AppFaultName,
  { sparesPrimary = false }: ServerTrialOptions,
): boolean {
  return live && sparesPrimary && isServerFault(fault) && !sharesOutage(fault);
}

export function expectedCosts(
  { live }: Testbed,
  baseline: Baseline,
  { laterTrials = 0, sparesPrimary = false }: ServerTrialOptions,
): ExpectedCosts & { readonly laterMs: number } {
  const [pauseMs, slowHolderMs] = [usualPauseMs(baseline), slowStepMs(baseline)];
  return {
    faultMs(fault) {
      if (fault === 'slow-holder') return slowHolderMs;
      if (live && !sparesPrimary && !sharesOutage(fault))
        return isServerFault(fault) ? typicalTrialMs : 0;
      return replacesPrimary(fault) ? typicalLabFailoverMs : 0;
    },
    pauseMs: pauseMs === 0 ? 0 : pauseMs + rowPrecisionMs,
    laterMs: laterTrials * typicalTrialMs,
  };
}

/** Whether the servers keep their addresses in a trial of this fault, so that processes can be kept for it. */
export function keepsAddresses({ live }: Testbed, fault: AppFaultName): boolean {
  return !isServerFault(fault) || sharesOutage(fault) || !(live || replacesPrimary(fault));
}

/**
 * Runs a trial on a whole cluster, and leaves it whole. The lab replaces one that loses its primary. A lost
 * replica stays down until a trial of another fault, or `endOutage`.
 * @throws {Inconclusive} no further fault may be injected, so the test ends
 */
export async function onServers<T>(
  testbed: Testbed,
  fault: AppFaultName,
  trial: (testbed: Testbed) => Promise<T>,
): Promise<T> {
  const { withNewLockService, live, outage } = testbed;
  if (!sharesOutage(fault)) await endOutage(testbed);
  if (!isServerFault(fault)) return trial(testbed);
  const run = (): Promise<T> =>
    keepsAddresses(testbed, fault)
      ? trial(testbed)
      : withNewLockService((fresh) => trial({ ...testbed, ...fresh }));
  if (!live && replacesPrimary(fault)) return run();
  await admit(testbed);
  try {
    await requirePermission(testbed);
    return await run();
  } finally {
    if (outage.active === undefined) await restore(testbed);
  }
}

/** Runs a trial on temporary lock servers of the same kind as the user's. @throws {Inconclusive} */
export async function onLabServers<T>(
  testbed: Testbed,
  trial: (testbed: Testbed) => Promise<T>,
): Promise<T> {
  await endOutage(testbed);
  const inLab = { target: undefined, permissions: undefined };
  return testbed.withLabLockService((fresh) => trial({ ...testbed, ...inLab, ...fresh }));
}

/** @throws {Inconclusive} the cluster is not whole again */
export async function endOutage(testbed: Testbed): Promise<void> {
  if (testbed.outage.active === undefined) return;
  testbed.outage.active = undefined;
  await restore(testbed);
  if (testbed.servers?.failure !== undefined) throw clusterFailure(testbed.servers.failure);
}

async function admit({ servers, signal }: Testbed): Promise<void> {
  await servers?.admit(signal).catch(expectedError);
  if (servers?.failure !== undefined) throw clusterFailure(servers.failure);
}

/** The result of the last trial stands. The driver keeps a failure, which ends the test. */
async function restore({ servers }: Testbed): Promise<void> {
  await servers?.restore().catch(expectedError);
}

/** The operator can withdraw the permission during a test. */
async function requirePermission({ servers, live, chaos }: Testbed): Promise<void> {
  if (!live || !servers || (await permittedMs(chaos, servers.source.target)) > 0) return;
  throw new Inconclusive(
    'not-finished',
    'the permission to inject faults into these servers has expired or was revoked',
    `Renew the permission key on the target (${packageFile('docs/guides/staging.md')}).`,
  );
}

export function clusterFailure(failure: string): Inconclusive {
  return new Inconclusive(
    'not-finished',
    `no further fault was injected: ${failure}`,
    'Correct the context or repair the cluster, then run: fencepost heal',
  );
}

/** Says how often the user's servers will go down, and for about how long, before the first trial. */
export async function announceServerTrials(
  testbed: Testbed,
  baseline: Baseline,
  selections: TrialSelections,
  options: ServerTrialOptions,
): Promise<void> {
  const { servers, live, systems, permissions, onNote } = testbed;
  if (!live || servers === undefined) return;
  const { source } = servers;
  const known = await serverFaultsFor(systems, source.target.kind, permissions?.faults);
  const { startupMs, workMs } = baseline.profile;
  const programMs = 2 * (startupMs + workMs);
  const outageMs = typicalTrialMs + ((await source.access.detectionMs?.(source.target)) ?? 0);
  for (const [fault, selection] of [...selections].filter(([one]) => isServerFault(one))) {
    const noun = killsServer(known.get(fault), source) ? 'kill' : 'injection';
    const cost = (outages: number, trials = outages): string =>
      `${amount(outages, noun)} (about ${roughDuration(outages * outageMs + trials * programMs)})`;
    const isMoved = movesToLab(testbed, fault, options);
    const counts = countTrials(fault, selection, baseline, options, isMoved);
    const plan = costText(fault, counts, cost, options);
    const rest = isMoved ? ' Its other trials run on temporary servers.' : '';
    onNote?.(`${fault}: ${plan}.${rest} ${repeatsText}`);
  }
}

function costText(
  fault: AppFaultName,
  { singles, pairs }: ReturnType<typeof countTrials>,
  cost: (outages: number, trials?: number) => string,
  { only }: TrialLimits,
): string {
  // The script runs before the other faults, and the remaining trials after them.
  if (sharesOutage(fault))
    return `${cost(only === undefined ? 2 : 1, singles + pairs)} for its trials`;
  return cost(singles) + (pairs === 0 ? '' : `, then up to ${cost(pairs)} for pairs`);
}

function killsServer(fault: FaultOn<never> | undefined, source: ServerSource): boolean {
  const actions = fault?.actions?.(source.target.kind, {}) ?? [];
  return source.can('kill') && actions.some(([action]) => action === 'kill');
}

/** @param isScript only the script counts, which has at most one pair for each of its trials */
function countTrials(
  fault: AppFaultName,
  { selected, script }: TrialSelection,
  { points }: Baseline,
  limits: TrialLimits,
  isScript: boolean,
): Readonly<Record<'singles' | 'pairs', number>> {
  const named = limits.only?.split(',').filter((id) => id.startsWith(`${fault}:`));
  if (named !== undefined) return { singles: named.length, pairs: 0 };
  const realPauses = isCoreFault(fault) ? selected.length : 0;
  const singles = isScript ? script.length : selected.length + realPauses;
  const pairs = isScript ? singles : singles * withCommits(points).length;
  const hasPairs = strategyOf(fault).followUps !== undefined;
  return { singles, pairs: hasPairs ? Math.min(limits.maxPairs ?? Infinity, pairs) : 0 };
}
