/** Makes a test follow the keys that it writes to the user's lock service. */
import { displayEndpoint, type Target } from '../../base/domain/target.ts';
import { serversOf } from '../../chaos/proxy/proxy-group.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import {
  topologyOfConnection,
  type LockService,
  type Service,
} from '../../chaos/services/services.ts';
import { isOnLockService } from '../file/dependencies.ts';
import type { AppFile } from '../file/read.ts';
import { OwnKeys, type OwnKeysRequest } from './own-keys.ts';
import { watchedStore, withWatchedProxies } from './watched-service.ts';

export interface LiveRequest extends Pick<OwnKeysRequest, 'env' | 'runId' | 'onNote'> {
  readonly file: AppFile;
  readonly target: Target | undefined;
  readonly restoresKeys?: boolean | undefined;
  readonly servers?: unknown;
}

/** @returns undefined for a temporary lock service, and for a database */
export async function openOwnKeys(
  lock: LockService,
  request: LiveRequest,
  undoing: Undoing,
): Promise<OwnKeys | undefined> {
  const { target, file, restoresKeys = false, servers } = request;
  if (target === undefined || lock.keys === undefined) return undefined;
  const urls = Object.values(file.dependencies).flatMap(({ url }) => url ?? []);
  const facts = {
    hasConsent: restoresKeys,
    usesOtherServers: file.allowAddresses.length > 0 || !urls.every(isOnLockService),
    hasServerFaults: servers !== undefined,
  };
  return OwnKeys.open(lock.keys, { ...request, target, ...facts }, undoing);
}

export function watchedLock<Lock extends LockService>(lock: Lock, keys: OwnKeys | undefined): Lock {
  if (keys === undefined) return lock;
  const watched = withWatchedProxies(lock, keys, topologyOfConnection(lock));
  const data = lock.data && keys.compared?.limit(lock.data);
  return { ...watched, store: watchedStore(lock.store, keys), ...(data && { data }) };
}

/** A dependency can name a server of the lock service. */
export function watchedDependency(
  service: Service,
  lock: LockService | undefined,
  keys: OwnKeys | undefined,
): Service {
  if (lock === undefined || keys === undefined || service.data === undefined) return service;
  const topology = topologyOfConnection(lock);
  const isSame = serversOf(topology)
    .map(displayEndpoint)
    .includes(displayEndpoint(service.endpoint));
  return isSame ? withWatchedProxies(service, keys, topology) : service;
}
