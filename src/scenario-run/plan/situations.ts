/** Replaces a scenario that has statements but no steps by one ordinary scenario for each situation. */
import { stringify } from 'yaml';
import { whyUnavailable, type FaultPlace } from '../../chaos/server-faults/fault.ts';
import { exactDuration } from '../../domain/duration.ts';
import { InternalError, UsageError } from '../../domain/errors.ts';
import type { NotApplicable } from '../../domain/run/run-report.ts';
import type { Scenario } from '../../domain/run/scenario.ts';
import { situationFaults, stopsOf } from '../../domain/run/sql-work.ts';
import type { FileProblem } from '../../platform/files/yaml-source.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { parseSteps } from '../file/steps.ts';
import { usesFence, type CompiledWork } from '../work/compile.ts';
import { onColumn, type CellRequest } from './cells.ts';
import type { MatrixColumn } from './plan.ts';
import { inTurnScript, scriptsFor, type GeneratedScript, customScripts } from './scripts.ts';
import { allPermissions } from '../../chaos/drivers/live-permissions.ts';

/** The lease must outlast a failover, or the script would test an expiry. */
const serverFaultLeaseMs = 60_000;
/** A lease that a script waits for must still outlast the start of its fault, and a request that times out. */
const awaitedLeaseMs = 6000;

type Expanded = Required<Pick<CellRequest, 'scenarios' | 'leftOut'>>;

/** @param works by scenario name */
export async function withSituations(
  request: CellRequest,
  works: ReadonlyMap<string, CompiledWork>,
): Promise<Expanded> {
  const parts: Expanded[] = [];
  for (const original of request.scenarios) {
    const work = works.get(original.name);
    const scenario =
      work === undefined
        ? original
        : { ...original, needsFence: work.items.flat().some(usesFence) };
    if (work === undefined || scenario.steps.length > 0)
      parts.push({ scenarios: [scenario], leftOut: [] });
    else
      for (const column of request.columns)
        parts.push(await situationsOn(column, scenario, work, request));
  }
  return {
    scenarios: parts.flatMap(({ scenarios }) => scenarios),
    leftOut: parts.flatMap(({ leftOut }) => leftOut),
  };
}

async function situationsOn(
  column: MatrixColumn,
  original: Scenario,
  work: CompiledWork,
  request: CellRequest,
): Promise<Expanded> {
  const { catalog, live, copy } = request;
  const scenario = { ...original, onlyColumn: column.name };
  const chosen = await onColumn(scenario, column, request);
  // `chooseCells` reports the reason.
  if (chosen instanceof UsageError) return { scenarios: [scenario], leftOut: [] };
  const { kind } = column;
  const place = { support: catalog.supportOf(kind), protocol: chosen.protocol, kind, live, copy };
  const scripts: (GeneratedScript & { fault?: string })[] = [inTurnScript];
  const leftOut: NotApplicable[] = [];
  const faults = [...situationFaults, ...(catalog.customFaultNames ?? [])];
  for (const fault of faults.filter((one) => work.faults?.includes(one) !== false)) {
    const reason = whyNot(fault, place, catalog);
    if (reason === undefined)
      scripts.push(...scriptsOn(place, fault, work).map((one) => ({ ...one, fault })));
    // Unless the file asks for it, a fault that this kind of target never has is not worth a line.
    else if (work.faults !== undefined || couldApply(fault, place, catalog))
      leftOut.push({
        scenario: `${scenario.name}.${fault}`,
        title: scenario.title,
        column: column.name,
        reason,
        ...requestedMark(fault, work, place, catalog),
      });
  }
  if (scripts.length === 1) {
    throw new UsageError(
      `scenario ${scenario.name} has no fault that can run on ${column.name}: ${leftOut.map(({ reason }) => reason).join('; ')}`,
      { code: 'fault-unavailable', hint: 'use another target, or change `faults`' },
    );
  }
  const fullest = scripts.findLast(({ fault }) => fault === 'pause') ?? scripts.at(-1);
  return {
    scenarios: scripts.map((script) => toScenario(script, scenario, script === fullest, catalog)),
    leftOut,
  };
}

function scriptsOn(
  { support }: FaultPlace,
  fault: string,
  work: CompiledWork,
): readonly GeneratedScript[] {
  const builtIn = situationFaults.find((one) => one === fault);
  if (builtIn === undefined) return customScripts(fault, work);
  return scriptsFor(builtIn, work, support.members !== undefined);
}

/** The file or `--allow` names the fault, and it would run here with every opt-in and command. */
function requestedMark(
  fault: string,
  { faults = [] }: CompiledWork,
  place: FaultPlace,
  catalog: ChaosCatalog,
): Pick<NotApplicable, 'requested'> {
  const { live } = place;
  if (live === undefined || ![faults, live.allowed].flat().includes(fault)) return {};
  const reason = whyNot(fault, { ...place, live: { ...live, allowed: 'all' } }, catalog);
  return reason === undefined ? { requested: true } : {};
}

/** Whether this topology has the fault. The lab has all of them, except for a partition. */
function couldApply(fault: string, place: FaultPlace, catalog: ChaosCatalog): boolean {
  const live = fault === 'partition' ? allPermissions : undefined;
  return whyNot(fault, { ...place, live, copy: undefined }, catalog) === undefined;
}

function whyNot(name: string, place: FaultPlace, { findFault }: ChaosCatalog): string | undefined {
  if (name === 'expiry') return undefined;
  const fault = findFault(name);
  return fault === undefined ? 'no lock system has this fault' : whyUnavailable(fault, place, {});
}

function toScenario(
  { id, title, steps: written, fault, awaitsExpiry }: GeneratedScript & { readonly fault?: string },
  scenario: Scenario,
  exercisesAll: boolean,
  catalog: ChaosCatalog,
): Scenario {
  const { name, workers, resource } = scenario;
  const items = resource.work?.items ?? [];
  const stops = stopsOf(items).map((stop) => stop.name);
  const lineOf = (): number => items[0]?.[0]?.position.line ?? 1;
  const problems: FileProblem[] = [];
  const steps = parseSteps(written, { catalog, workers, stops, lineOf }, problems);
  for (const { message } of problems)
    throw new InternalError(`the script "${title}" is invalid: ${message}`, { code: 'bad-script' });
  const timing = timingOf(
    scenario,
    fault,
    awaitsExpiry ? awaitedLeaseMs : serverFaultLeaseMs,
    catalog,
  );
  return {
    ...scenario,
    ...timing,
    name: `${name}.${[fault, id].filter(Boolean).join('-')}`,
    title,
    steps,
    generated: {
      situation: { scenario: name, fault },
      exercisesAll,
      yaml: [...changedKeys(scenario, timing), 'steps:', ...written.flatMap(stepLines)],
    },
  };
}

type Timing = Pick<Scenario, 'lock' | 'limits'>;

function timingOf(
  { lock, limits }: Scenario,
  fault: string | undefined,
  serverLeaseMs: number,
  { findFault }: ChaosCatalog,
): Timing {
  const actsOnServers = findFault(fault ?? '')?.needsServers !== undefined;
  const leaseMs = actsOnServers ? Math.max(lock.leaseMs, serverLeaseMs) : lock.leaseMs;
  return {
    lock: { ...lock, leaseMs, renewEveryMs: fault === 'expiry' ? undefined : lock.renewEveryMs },
    limits: {
      runMs: Math.max(limits.runMs, 5 * leaseMs),
      faultMs: Math.max(limits.faultMs, 3 * leaseMs),
    },
  };
}

/** What a file needs besides the steps, to run the same script. */
function changedKeys(before: Timing, { lock, limits }: Timing): readonly string[] {
  const changed = [
    lock.leaseMs !== before.lock.leaseMs && `lock.lease: ${exactDuration(lock.leaseMs)}`,
    lock.renewEveryMs !== before.lock.renewEveryMs && 'lock.renew: off',
    limits.runMs !== before.limits.runMs && `limits.run: ${exactDuration(limits.runMs)}`,
    limits.faultMs !== before.limits.faultMs && `limits.fault: ${exactDuration(limits.faultMs)}`,
  ].filter(Boolean);
  return changed.length === 0 ? [] : [`# with ${changed.join(', ')}`];
}

function stepLines(step: GeneratedScript['steps'][number]): readonly string[] {
  return Object.entries(step).map(
    ([key, value], at) =>
      `  ${at === 0 ? '-' : ' '} ${key}: ${stringify(value, { collectionStyle: 'flow' }).trim()}`,
  );
}
