/** Connects to the lock service of a test. */
import { InternalError } from '../../base/domain/errors.ts';
import { loadFeature } from '../../base/domain/feature.ts';
import { displayEndpoint, type Target } from '../../base/domain/target.ts';
import type { ComposeServers } from '../../chaos/drivers/compose.ts';
import { lockChannel } from '../../chaos/model/app-report.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import type {
  AppSystem,
  AppSystems,
  DirectConnection,
  LockService,
  Service,
} from '../../chaos/services/services.ts';
import {
  addressVariables,
  lockVariables,
  primaryVariable,
  type Variables,
} from '../file/templates.ts';
import { withOverrides } from '../../chaos/services/store-overrides.ts';
import { openOwnKeys, watchedLock, type LiveRequest } from '../own-keys/live-lock.ts';
import type { OwnKeys } from '../own-keys/own-keys.ts';
import { describedMembers, type LabsRequest } from './temporary-servers.ts';

export interface TestedLock extends LockService {
  readonly target: Target;
  /** `lock.lease` */
  readonly declaredLeaseMs?: number | undefined;
}

type LockRequest = LabsRequest &
  LiveRequest & {
    readonly systems: AppSystems;
    readonly parseTarget: (url: string) => Target;
    readonly copiedLock?: ComposeServers | undefined;
  };

/** @param url that of the temporary servers @param earlierKeys those of an earlier connection to the user's servers */
export async function connectLock(
  request: LockRequest,
  url: string | undefined,
  undoing: Undoing,
  earlierKeys?: OwnKeys,
): Promise<{ readonly lock?: TestedLock; readonly ownKeys?: OwnKeys | undefined }> {
  const opened = await openLockService(request, url);
  if (opened === undefined) return {};
  undoing.push(`connection to ${lockChannel}`, () => opened.close());
  const ownKeys = earlierKeys ?? (await openOwnKeys(opened, request, undoing));
  const declaredLeaseMs = request.file.lock.lease;
  // A longer TTL does not move a deadline that the clients keep.
  const store = declaredLeaseMs
    ? withOverrides(opened.store, { prolong: undefined })
    : opened.store;
  return { lock: watchedLock({ ...opened, store, declaredLeaseMs }, ownKeys), ownKeys };
}

/** With direct addresses. */
export async function lockServiceVariables(lock: TestedLock): Promise<Variables> {
  const primary = await lock.findPrimary?.();
  return {
    ...lockVariables(lock.target),
    ...addressVariables(lockChannel, lock, lock.relays),
    ...(primary && { [primaryVariable]: displayEndpoint(primary) }),
  };
}

async function openLockService(
  request: LockRequest,
  url: string | undefined,
): Promise<TestedLock | undefined> {
  const { file, lockSystem, target: ownTarget, systems, parseTarget, copiedLock } = request;
  if (lockSystem === undefined) return undefined;
  const given = ownTarget ?? parseTarget(url ?? '');
  const target = copiedLock && !ownTarget ? { ...copiedLock.target, path: given.path } : given;
  const service = await openService(
    [...systems.values()].find(({ kinds }) => kinds.includes(lockSystem)),
    ({ openLock }) => openLock(target, file.lock.convention, ownTarget ? 'user' : 'temporary'),
  );
  // A container that is replaced has another address, which this list follows.
  const isMapped = copiedLock !== undefined && target.natMap.length > 0;
  // The lab has added servers for a fault, but the program may accept only one address.
  const hasOneSeed =
    !ownTarget && !copiedLock && (await describedMembers(request, lockSystem)) === 1;
  return {
    ...service,
    target,
    ...(hasOneSeed && { topology: { ...service.topology, seeds: [target.endpoints[0]] } }),
    ...(isMapped && { topology: { seeds: target.endpoints, discovered: target.natMap } }),
  };
}

export async function openService<T extends DirectConnection>(
  system: AppSystem | undefined,
  connect: (system: AppSystem) => Promise<T> | undefined,
): Promise<T & Pick<Service, 'openProxy'>> {
  const openProxy = system && (await loadFeature(system.wire, 'start a proxy'));
  const server = system && (await connect(system));
  if (openProxy === undefined || server === undefined)
    throw new InternalError('the file names an unsupported system', { code: 'bug' });
  return {
    ...server,
    openProxy: (valve, routes) => openProxy({ ...server, endpoint: routes.server }, valve, routes),
  };
}
