/** Chooses the faults that apply to a test. */
import { whyUnavailable } from '../../chaos/server-faults/fault.ts';
import { UsageError } from '../../base/domain/errors.ts';
import {
  type AppFaultName,
  type SkippedFault,
  allFaults,
  appFaultsWith,
} from '../../chaos/model/app-faults.ts';
import type { ServersRequest } from '../testbed/servers.ts';
import { impossibleFaults, serverFaultsFor } from '../../chaos/services/server-faults.ts';
import { describedMembers } from '../testbed/temporary-servers.ts';
import { coreSituationsOn } from '../../chaos/model/core.ts';
import { serverLayoutOf } from '../../chaos/protocol/system-traits.ts';
import { isLooping } from '../file/schema.ts';
import { defaultAppFaults, testTraitsOf, isServerFault } from '../../chaos/fault-table/table.ts';
import { minServers } from '../../chaos/fault-table/server-faults.ts';

export interface FaultSelection {
  readonly faults: readonly AppFaultName[];
  /** Those that the user named. The others are skipped if they turn out not to apply. */
  readonly namedFaults: readonly AppFaultName[];
  readonly skippedFaults: readonly SkippedFault[];
  /** The user selected no faults. */
  readonly isDefault?: boolean;
  /** The number of lock servers that the faults require. */
  readonly minServers: number;
}

/**
 * @param wanted fault names or `all`, or undefined for the default
 * @throws {UsageError} a fault that is named does not apply
 */
export async function selectFaults(
  wanted: readonly string[] | undefined,
  request: ServersRequest,
): Promise<FaultSelection> {
  if (wanted === undefined) return selectDefault(request);
  const known = appFaultsWith(request.permissions?.faults);
  const namedFaults = namedIn(wanted, known);
  return select(wanted.includes(allFaults) ? known : namedFaults, namedFaults, request);
}

/** The situations of `run core`. @throws {UsageError} the file declares no lock */
export function selectCore(request: ServersRequest): Promise<FaultSelection> {
  return selectImplied(situationFaults(request), ['pause'], request);
}

/** A test starts several lock servers only if it is told to. The situations that need them keep their columns. */
async function selectDefault(request: ServersRequest): Promise<FaultSelection> {
  const losses = situationFaults(request).filter(isServerFault);
  if (await hasSeveralServers(request))
    return selectImplied([...defaultAppFaults, ...losses], [], request);
  const selection = await selectImplied(defaultAppFaults, [], request);
  const { skippedFaults: impossible } = await select(losses, [], request);
  const skipped = losses.map((fault): SkippedFault => {
    const known = impossible.find((one) => one.fault === fault && one.lacksPermission !== true);
    return known ?? { fault, reason: singleServerReason(request), lacksPermission: false };
  });
  return { ...selection, skippedFaults: [...selection.skippedFaults, ...skipped] };
}

function singleServerReason({ target }: ServersRequest): string {
  return target === undefined
    ? `the test has one lock server. Set lock.members: ${minServers}, or use "fencepost run core"`
    : 'the target has one server. List the others under "servers" in its context, or use --lab';
}

/** The faults of the three columns that fit the lock system. */
function situationFaults({ lockSystem, chaos }: ServersRequest): readonly AppFaultName[] {
  if (lockSystem === undefined) return ['pause'];
  const layout = serverLayoutOf(chaos.supportOf(lockSystem), lockSystem);
  return coreSituationsOn(layout).map(({ fault }) => fault);
}

/** Does not list a fault that most programs cannot have. */
async function selectImplied(
  implied: readonly AppFaultName[],
  namedFaults: readonly AppFaultName[],
  request: ServersRequest,
): Promise<FaultSelection> {
  const selection = await select(implied, namedFaults, request);
  const skippedFaults = selection.skippedFaults.filter(
    ({ fault }) => !testTraitsOf(fault).fitsOnlySome,
  );
  return { ...selection, skippedFaults, isDefault: true };
}

async function select(
  candidates: readonly AppFaultName[],
  namedFaults: readonly AppFaultName[],
  request: ServersRequest,
): Promise<FaultSelection> {
  const faults: AppFaultName[] = [];
  const skippedFaults: SkippedFault[] = [];
  for (const fault of candidates) {
    const skipped = await skipOf(fault, request);
    if (skipped === undefined) faults.push(fault);
    else if (namedFaults.includes(fault)) throw notApplicable(fault, skipped.reason);
    else skippedFaults.push(skipped);
  }
  const needsServers = faults.some(isServerFault);
  return { faults, namedFaults, skippedFaults, minServers: needsServers ? minServers : 1 };
}

/** Whether the file, the target or its context describes a cluster. A Compose file shows that itself. */
async function hasSeveralServers(request: ServersRequest): Promise<boolean> {
  const { lockSystem, target, permissions, copy } = request;
  if (lockSystem === undefined) return false;
  const described = await describedMembers(request, lockSystem);
  const counts = [described, target?.endpoints.length, permissions?.servers.length];
  return copy !== undefined || counts.some((count = 1) => count > 1);
}

/**
 * Selects those of `wanted` that apply. Each server fault runs where it can, so none is an error.
 * @throws {UsageError} another fault that the file names does not apply
 */
export async function selectApplicable(
  wanted: readonly string[],
  request: ServersRequest,
): Promise<FaultSelection> {
  const named = wanted.filter((fault) => request.file.faults?.includes(fault));
  const all = await selectFaults(
    [allFaults, ...named.filter((fault) => !isServerFault(fault))],
    request,
  );
  const faults = all.faults.filter((fault) => wanted.includes(fault));
  return {
    faults,
    namedFaults: faults.filter((fault) => named.includes(fault)),
    skippedFaults: all.skippedFaults.filter(({ fault }) => wanted.includes(fault)),
    minServers: faults.some(isServerFault) ? minServers : 1,
  };
}

/** In the order in which they run. @throws {UsageError} one belongs to another context */
function namedIn(
  wanted: readonly string[],
  known: readonly AppFaultName[],
): readonly AppFaultName[] {
  const foreign = wanted.find((fault) => fault !== allFaults && !known.includes(fault));
  if (foreign !== undefined)
    throw notApplicable(foreign, 'it requires --context with the context that defines it');
  return known.filter((fault) => wanted.includes(fault));
}

async function skipOf(
  fault: AppFaultName,
  request: ServersRequest,
): Promise<SkippedFault | undefined> {
  const reason = await whyNot(fault, request);
  if (reason === undefined) return undefined;
  const permissions = request.permissions && { ...request.permissions, allowed: 'all' as const };
  const lacksPermission = (await whyNot(fault, { ...request, permissions })) === undefined;
  const { lockSystem, systems, chaos } = request;
  const isInapplicable =
    lockSystem !== undefined &&
    !situationFaults(request).includes(fault) &&
    (await impossibleFaults(systems, chaos, lockSystem)).includes(fault);
  return { fault, reason, lacksPermission, ...(isInapplicable && { isInapplicable }) };
}

function notApplicable(fault: AppFaultName, reason: string): UsageError {
  return new UsageError(`cannot inject ${fault}: ${reason}`, {
    code: 'fault-not-applicable',
    hint: 'To run only the faults that apply, use `fencepost test --fault all`.',
  });
}

const noLock = 'the application file declares no lock';

/** The temporary databases in which a worker without a declared lock may have leases. */
export function leaseDatabases(request: Omit<ServersRequest, 'servers'>): readonly string[] {
  const { file, lockSystem, systems } = request;
  if (!isLooping(file) || (lockSystem ?? file.app.operations ?? file.app.b) !== undefined)
    return [];
  return Object.entries(file.dependencies).flatMap(([channel, { type, url }]) =>
    url === undefined && systems.get(type)?.openJobLeases ? channel : [],
  );
}

/** For a test that has turned out to have no lock. @throws {UsageError} `pause` is named */
export function withoutPause(selection: FaultSelection): FaultSelection {
  const { faults, namedFaults, skippedFaults } = selection;
  if (namedFaults.includes('pause')) throw notApplicable('pause', noLock);
  if (!faults.includes('pause')) return selection;
  return {
    ...selection,
    faults: faults.filter((fault) => fault !== 'pause'),
    skippedFaults: [{ fault: 'pause', reason: noLock }, ...skippedFaults],
  };
}

function whyNot(
  fault: AppFaultName,
  request: ServersRequest,
): string | undefined | Promise<string | undefined> {
  const { file, lockSystem } = request;
  if (fault !== 'overlap' && file.app.replicas === 1)
    return 'it requires a second process, and app.replicas is 1';
  if (fault === 'stop' && file.app.container !== undefined)
    return 'fencepost cannot send SIGTERM to a program in a container';
  if (fault === 'pause' && leaseDatabases(request).length > 0) return undefined;
  if (lockSystem === undefined) return testTraitsOf(fault).needsLock ? noLock : undefined;
  return isServerFault(fault) ? whyNotOnServers(fault, lockSystem, request) : undefined;
}

async function whyNotOnServers(
  name: AppFaultName,
  kind: string,
  { chaos, systems, target, permissions, file, copy }: ServersRequest,
): Promise<string | undefined> {
  const support = chaos.supportOf(kind);
  const fault = (await serverFaultsFor(systems, kind, permissions?.faults)).get(name);
  if (fault === undefined) return `${kind} has no primary with asynchronous replicas`;
  if (support.cluster === undefined) return `fencepost cannot act on the servers of ${kind}`;
  const protocol = await chaos.openProtocol('unfenced', kind);
  const why = whyUnavailable(fault, { support, protocol, kind, live: permissions, copy }, {});
  const { members = minServers } = file.lock;
  if (why !== undefined || (copy ?? target) !== undefined || members >= minServers) return why;
  return `this fault requires ${minServers} servers, but lock.members is ${members}`;
}
