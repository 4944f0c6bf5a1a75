/** The user's servers to which the steps and the program of a `test` write. */
import { inheritedEnv } from '../../file/read.ts';
import { isOnLockService } from '../../file/dependencies.ts';
import { environmentVariables, expand } from '../../file/templates.ts';
import type { ServersRequest } from '../../testbed/servers.ts';
import { lockChannel } from '../../../chaos/model/app-report.ts';
import { systemsFor } from '../../../chaos/services/services.ts';
import { serverAddress } from '../../../cli/runs/live-servers.ts';
import { dependencyTarget } from '../../../cli/runs/production.ts';
import {
  type PlannedWrites,
  type WrittenServer,
  lockStore,
} from '../../../cli/runs/write-check.ts';

type Request = Pick<ServersRequest, 'file' | 'systems' | 'target' | 'permissions' | 'env'>;

export function writesOfTest(request: Request): PlannedWrites {
  const { dependencies } = request.file;
  const own = Object.keys(dependencies).filter((name) => dependencies[name]?.url !== undefined);
  return {
    servers: [...lockService(request), ...own.map((name) => dependency(name, request))],
    otherNames: [lockChannel, ...Object.keys(dependencies)],
  };
}

/** Omits a dependency that is on the lock service. */
export function dependencyUrls({
  file,
  env,
}: Pick<Request, 'file' | 'env'>): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(file.dependencies).flatMap(([name, { url }]) =>
      url === undefined || isOnLockService(url)
        ? []
        : [[name, expand(url, environmentVariables(inheritedEnv(file, env))).trim()]],
    ),
  );
}

function lockService({ systems, target, permissions }: Request): readonly WrittenServer[] {
  if (target === undefined) return [];
  const store = lockStore(target, permissions?.origin?.context);
  // The database of a lease table usually holds the business data too.
  const requiresConsent = systemsFor(systems, 'sql').includes(target.kind);
  return [{ name: lockChannel, requiresConsent, store }];
}

function dependency(name: string, request: Request): WrittenServer {
  const { file, systems } = request;
  const url = dependencyUrls(request)[name];
  const support = systems.get(file.dependencies[name]?.type ?? '')?.dependency;
  if (url === undefined || support === undefined) return { name, requiresConsent: true };
  const store = {
    target: dependencyTarget(url, support.sql === true),
    address: serverAddress(url),
    open: () => support.open(url, 'user'),
  };
  return { name, requiresConsent: true, store };
}
