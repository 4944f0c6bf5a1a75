/** Starts or connects to the lock service and the dependencies of an application. */
import type { LoggedInCallers } from './caller-state.ts';
import { lockChannel } from '../../chaos/model/app-report.ts';
import type { Target } from '../../base/domain/target.ts';
import type { Lab } from '../../chaos/lab/lab.ts';
import { labServers } from '../../chaos/drivers/lab.ts';
import type { LivePermissions } from '../../chaos/drivers/live-permissions.ts';
import type { ChaosSystems } from '../../chaos/protocol/systems.ts';
import type { Sniffing } from '../../chaos/network/sniffing.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import type { Listener } from '../../chaos/proxy/listen.ts';
import { inheritedEnv } from '../file/read.ts';
import type { Dependency } from '../file/dependencies.ts';
import {
  addressVariables,
  environmentVariables,
  expand,
  type Variables,
} from '../file/templates.ts';
import { allSteps } from '../file/schema.ts';
import type { LockRecorder } from './lock-recorder.ts';
import { reservePlaces, type ProcessPlace } from './process-places.ts';
import { httpServer, openStub } from './http-and-smtp.ts';
import type { RestoreData } from '../../chaos/services/server-data.ts';
import type { LockStore, Service, AppSystems } from '../../chaos/services/services.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import type { ComparedKeys } from '../own-keys/compared-keys.ts';
import type { OwnKeys } from '../own-keys/own-keys.ts';
import { watchedDependency } from '../own-keys/live-lock.ts';
import { connectLock, lockServiceVariables, openService, type TestedLock } from './lock-service.ts';
import { loadFeature } from '../../base/domain/feature.ts';
import type { ServerDriver } from '../../chaos/drivers/server-driver.ts';
import type { ActiveFault } from '../../chaos/server-faults/fault.ts';
import type { ServerSource } from '../../chaos/drivers/server-source.ts';
import {
  labPrimaryName,
  startLabFor,
  startLabs,
  temporaryServersFor,
  type LabsRequest,
} from './temporary-servers.ts';
import {
  composeServers,
  type ComposeServers,
  type CopyShape,
} from '../../chaos/drivers/compose.ts';

export interface ServersRequest extends LabsRequest {
  /** What the user permits on the servers of `target`. */
  readonly permissions: LivePermissions | undefined;
  /** Those servers, if a fault acts on them. */
  readonly servers?: ServerSource | undefined;
  /** The user lets the test restore the keys that it writes there. */
  readonly restoresKeys?: boolean | undefined;
  /** The locks that an earlier test of the file found on temporary servers. */
  readonly knownLockNames?: readonly string[] | undefined;
  /** Present if the lock service comes from a Compose file. */
  readonly copy?: CopyShape | undefined;
  readonly chaos: ChaosSystems;
  readonly systems: AppSystems;
  readonly parseTarget: (url: string) => Target;
  /** Prints a line that stays on the screen, once for each topic. */
  readonly onNote?: ((text: string, topic?: string) => void) | undefined;
  readonly savedData?: DataKeeper | undefined;
  /** Present if a checklist will audit the program's locks. */
  readonly lockRecorder?: LockRecorder | undefined;
  /** The file is a draft, which the user cannot edit. */
  readonly isDetection?: boolean;
  /** Each of the user's commands runs in a private network. */
  readonly isIsolated: boolean;
  /** Where detection listens, to recognize the protocol of the program. */
  readonly sniffing?: Sniffing;
}

export interface TestbedRequest extends ServersRequest {
  readonly runId: string;
  /** The run folder. */
  readonly folder: string;
  readonly signal: AbortSignal;
}

export interface PrepareSteps {
  readonly run: () => Promise<void>;
  /** Empties the temporary servers. */
  readonly erase: () => Promise<void>;
}

export interface Preparation extends PrepareSteps {
  readonly request: ServersRequest;
  readonly labs: readonly Lab[];
  readonly services: Servers['services'];
}

/** Keeps the result of `prepare` for other servers. */
export interface DataKeeper {
  /** Loads saved data into empty servers, or else runs the steps. It may restart the servers. */
  prepare(preparation: Preparation): Promise<void>;
  /** For the report: which data of an earlier command was used. */
  readonly reuseNotes: readonly string[];
  /** For the report: why slow steps had to run. */
  readonly speedHints: readonly string[];
}

/** The part of a `Testbed` that depends on its servers. */
export interface Servers {
  readonly lock: TestedLock | undefined;
  /** That of the lock service, or else an empty one. */
  readonly store: LockStore;
  /** Set if `store` has the leases in a job table of this dependency. */
  readonly leaseChannel?: string;
  /** The lock servers, if faults may act on them. */
  readonly servers: ServerDriver | undefined;
  /** A fault on them that lasts from one of its trials to the next. */
  readonly outage: { active?: ActiveFault | undefined };
  /** The lock service belongs to the user, and other clients may be using it. */
  readonly live: boolean;
  /** The keys that the test has created there. Undefined if it is a database. */
  readonly ownKeys?: OwnKeys | undefined;
  /** Those of them that `serial` compares, also on lab servers that stand in for the user's. */
  readonly comparedKeys?: ComparedKeys | undefined;
  /** By channel, including the lock service. */
  readonly services: ReadonlyMap<string, Service>;
  /** The `process` dependencies. They have no proxies, so they are no `services`. */
  readonly processes: readonly ProcessPlace[];
  /** The services that this test started. They are erased before every trial. */
  readonly temporary: readonly Service[];
  readonly prepared: {
    /** What `prepare` left in them, once it has run. */
    restore?: RestoreData | undefined;
    /** Set if `restore` also restores what these callers did in `before`. */
    callers?: LoggedInCallers | undefined;
    /** How many steps of `prepare` have run. A run that delivers tasks omits those that enqueue them. */
    stepCount?: number;
    /** The steps have run on these servers, so their data is no copy. */
    hasRunSteps?: boolean;
    /** Only for the first reset with those steps. After that, a restart could break the program's connections. */
    first?: (steps: PrepareSteps, file: ServersRequest['file']) => Promise<void>;
  };
  /** Template values with direct addresses. */
  readonly variables: Variables;
  /**
   * Runs `work` with the same dependencies and new lock servers, which are then removed. The user's
   * servers are discovered again instead, because a restart can change their addresses.
   */
  readonly withNewLockService: <T>(work: (servers: Servers) => Promise<T>) => Promise<T>;
  /** The same, but the lab starts the lock servers, whatever the test uses otherwise. */
  readonly withLabLockService: Servers['withNewLockService'];
}

/** Only the account and the database of its URL have passed the write check. */
export function isUsersDatabase({ temporary }: Servers, service: Service): boolean {
  return service.sql !== undefined && !temporary.includes(service);
}

/** What the tracker follows if a test has no lock service. */
export const emptyStore: LockStore = {
  nameOf: (record) => record,
  find: () => Promise.resolve([]),
  read: () => Promise.resolve([]),
  end: () => Promise.resolve(),
};

type RunRequest = TestbedRequest & {
  readonly liveServers?: ServerDriver | undefined;
  readonly copiedLock?: ComposeServers | undefined;
};

export async function openServers(request: RunRequest, undoing: Undoing): Promise<Servers> {
  const labs = await startLabs(request, undoing, () => loadProxies(request));
  const processes = await reservePlaces(request.file.dependencies, request.runId, undoing);
  const deployment = request.copied?.get(lockChannel);
  const copiedLock = deployment && (await composeServers(request.chaos, deployment));
  if (copiedLock) undoing.push('the address of the copy', () => copiedLock.close());
  const servers = await connect({ ...request, processes, copiedLock }, labs, undoing);
  const { prepared, services } = servers;
  for (const [name, service] of services) {
    if (service.sql === undefined || servers.temporary.includes(service)) continue;
    request.onNote?.(printable(`"${name}" is ${await service.sql.describeLocation()}`));
  }
  const parts = { labs: [...labs.values()], services };
  prepared.first = (steps, file) =>
    request.savedData?.prepare({ ...steps, ...parts, request: { ...request, file } }) ??
    steps.run();
  return servers;
}

/** An SQL parser takes a while to load. `openService` reports a proxy that fails to. */
function loadProxies(request: RunRequest): Promise<unknown> {
  const systems = [...temporaryServersFor(request).values()].flatMap(
    (id) => request.systems.get(id) ?? [],
  );
  return Promise.allSettled(systems.map(({ wire }) => loadFeature(wire, 'start a proxy')));
}

/** @param earlier its temporary dependencies stay connected, so that their snapshots stay valid */
async function connect(
  request: RunRequest & Pick<Servers, 'processes'>,
  labs: ReadonlyMap<string, Lab>,
  undoing: Undoing,
  earlier?: Servers,
): Promise<Servers> {
  const { file, lockSystem = '', target, env, processes, copiedLock } = request;

  const services = new Map<string, Service>();
  const variables = { ...environmentVariables(inheritedEnv(file, env)) };
  const url = await temporaryUrl(request, labs, lockChannel);
  const { lock, ownKeys } = await connectLock(request, url, undoing);
  if (lock !== undefined) {
    services.set(lockChannel, lock);
    Object.assign(variables, await lockServiceVariables(lock));
  }
  for (const place of processes) Object.assign(variables, place.variables);
  for (const [name, dependency] of Object.entries(file.dependencies)) {
    if (dependency.type === 'process') continue;
    const kept = earlier?.temporary.find((one) => one === earlier.services.get(name));
    const service = kept ?? (await openDependency(request, [name, dependency], labs, variables));
    if (kept === undefined) undoing.push(`connection to ${name}`, () => service.close());
    services.set(name, watchedDependency(service, lock, ownKeys));
    Object.assign(variables, addressVariables(name, service, service.relays));
  }
  const servers: Servers = {
    lock,
    store: lock?.store ?? emptyStore,
    servers: await serverDriverOf(request, labs.get(lockChannel), undoing),
    outage: {},
    live: target !== undefined,
    ownKeys,
    comparedKeys: ownKeys?.compared,
    services,
    processes,
    temporary: [...temporaryServersFor(request).keys()].flatMap((name) => services.get(name) ?? []),
    prepared: {},
    variables,
    withNewLockService(work) {
      if ((target ?? copiedLock) === undefined) return servers.withLabLockService(work);
      return undoing.scoped('lock service of a trial', async (scope) => {
        if (copiedLock === undefined) return work(await reconnected(request, servers, scope));
        scope.push('the servers of the copy', async () => {
          servers.prepared.restore = undefined;
          if (!request.signal.aborted) await copiedLock.renew();
        });
        return work(await connect(request, labs, scope));
      });
    },
    withLabLockService: (work) =>
      undoing.scoped('lock service of a trial', async (scope) => {
        const inLab = withoutTarget(request);
        const lab = await startLabFor(inLab, [lockChannel, lockSystem], scope);
        const fresh = await connect(inLab, new Map(labs).set(lockChannel, lab), scope, servers);
        const prepared = target ? preparedApart(servers, request) : preparedAfter(servers, fresh);
        return work({ ...fresh, prepared, comparedKeys: servers.comparedKeys });
      }),
  };
  return servers;
}

/** The request for lab servers that stand in for the user's. */
function withoutTarget<Request extends RunRequest>(request: Request): Request {
  const { target, targetPath } = request;
  return {
    ...request,
    target: undefined,
    targetPath: target ? labPrimaryName(target) : targetPath,
  };
}

/**
 * Gives new lock servers the data of `prepare`. Running its steps again would be slow, and would change the times in its rows.
 * @param fresh has the same dependencies as `earlier`, whose lock servers are still running
 */
function preparedAfter(earlier: Servers, fresh: Servers): Servers['prepared'] {
  const { restore, stepCount } = earlier.prepared;
  const [source, target] = [earlier.lock?.data?.transfer, fresh.lock?.data?.transfer];
  if (!restore || !source || !target || stepCount === undefined) return {};
  return {
    stepCount,
    async restore() {
      if (!(await restore())) return false;
      await fresh.lock?.erase();
      await target.load(await source.dump());
      return (await fresh.lock?.data?.snapshot()) !== undefined;
    },
  };
}

/** The data of the user's lock service is never copied. If a step may have written to it, all steps run again. */
function preparedApart({ prepared }: Servers, { file }: RunRequest): Servers['prepared'] {
  const { restore, stepCount } = prepared;
  const isApart = file.prepare.every(({ sql }) => sql !== undefined && sql.on !== lockChannel);
  return isApart && restore && stepCount !== undefined ? { restore, stepCount } : {};
}

async function serverDriverOf(
  { chaos, copiedLock, liveServers }: RunRequest,
  lab: Lab | undefined,
  undoing: Undoing,
): Promise<ServerDriver | undefined> {
  if (lab === undefined) return copiedLock?.newDriver() ?? liveServers;
  const moved: Listener[] = [];
  undoing.push('moved addresses', async () => {
    await Promise.all(moved.map((address) => address.close()));
  });
  return labServers(chaos, lab, moved);
}

async function reconnected(
  request: RunRequest,
  servers: Servers,
  undoing: Undoing,
): Promise<Servers> {
  const { lock } = await connectLock(request, undefined, undoing, servers.ownKeys);
  if (lock === undefined) return servers;
  const services = new Map(servers.services).set(lockChannel, lock);
  return { ...servers, lock, store: lock.store, services };
}

/** The URL of a temporary server, with the database that its SQL steps select. */
async function temporaryUrl(
  request: ServersRequest,
  labs: ReadonlyMap<string, Lab>,
  channel: string,
): Promise<string | undefined> {
  const url = labs.get(channel)?.target ?? request.copied?.get(channel)?.secretUrl;
  if (url === undefined) return undefined;
  const { file, systems } = request;
  const scripts = allSteps(file).flatMap(({ sql }) =>
    sql?.on === channel ? (sql.query ?? []) : [],
  );
  const system = systems.get(temporaryServersFor(request).get(channel) ?? '');
  return system?.dependency?.urlForScripts?.(url, scripts) ?? url;
}

async function openDependency(
  request: RunRequest,
  [name, dependency]: readonly [string, Dependency],
  labs: ReadonlyMap<string, Lab>,
  variables: Variables,
): Promise<Service> {
  const { systems, runId } = request;
  const url =
    dependency.url === undefined
      ? await temporaryUrl(request, labs, name)
      : expand(dependency.url, variables).trim();
  if (url === undefined) return openStub(name, dependency, runId);
  if (dependency.type === 'http') return httpServer(url);
  const owner = dependency.url === undefined ? 'temporary' : 'user';
  return openService(systems.get(dependency.type), (one) => one.dependency?.open(url, owner));
}
