/** One start of the user's program, with its own proxy to every server. It may serve several runs. */
import type { CallerState } from '../testbed/caller-state.ts';
import { type InstanceName, lockChannel } from '../../chaos/model/app-report.ts';
import type { Listener } from '../../chaos/proxy/listen.ts';
import { openProxyGroup, type ProxyGroup } from '../../chaos/proxy/proxy-group.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { addStubClient, type StubClient } from '../testbed/stub-address.ts';
import { isStub } from '../file/dependencies.ts';
import type { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { InstanceValve } from './valve.ts';
import { addressVariables, type Variables } from '../file/templates.ts';
import type { OwnedSession } from '../lock/attribution.ts';
import { topologyOfConnection } from '../../chaos/services/services.ts';
import { Container } from './container.ts';
import { ValveSwitch } from './valve-switch.ts';
import { processServers } from './process-server.ts';
import { hostNameLauncher } from './host-name.ts';
import { stoppedByUs, Program } from './program.ts';
import { currentPrimary } from './primary-variable.ts';
import { instanceTestbed } from './settings.ts';
import { enterNetwork } from '../network/private-network.ts';
import type { Proxies } from '../network/routes.ts';
import { openWorkspace } from './workspace.ts';
import { isAcross, type SideOf } from '../../chaos/server-faults/fault.ts';
import type { Endpoint } from '../../base/domain/target.ts';

export interface AppProcess {
  readonly testbed: Testbed;
  readonly variables: Variables;
  readonly program: Program;
  readonly proxies: readonly Listener[];
  readonly lockProxies: readonly Listener[];
  readonly proxyGroups: Proxies;
  readonly valves: ValveSwitch;
  /** The sessions and leases that it opened in earlier runs. */
  sessions: readonly OwnedSession[];
  /** Those that have logged in to it without writing to a server, so that a restore leaves them valid. */
  readonly callers: Map<string, CallerState>;
  /** Closes its proxies to the lock servers across a partition, and opens the others. */
  readonly divide: (sideOf: SideOf | undefined) => void;
  /** Kills the program, and removes its proxies and files. @throws {UndoFailed} */
  end(): Promise<void>;
}

export async function startProcess(
  shared: Testbed,
  name: InstanceName,
  valve: InstanceValve,
  profile?: { readonly ownerIsHostName?: boolean },
): Promise<AppProcess> {
  const own = await instanceTestbed(shared, name);
  const { app } = own.file;
  const container = app.container && new Container(own, app.container);
  const valves = new ValveSwitch(valve);
  const { addresses, stubs, ...proxied } = await openProxies(own, name, valves, container);
  const closeProxies = (): Promise<unknown> =>
    Promise.all(proxied.proxies.map((proxy) => proxy.close()));
  const workspace = await openWorkspace(own, addresses).catch(async (error: unknown) => {
    await closeProxies();
    throw error;
  });
  const { variables } = workspace;
  const inside = { variables, proxies: proxied.proxyGroups, isInstance: true };
  const { testbed, release } = await enterNetwork(own, inside).catch(async (error: unknown) => {
    await closeProxies();
    await workspace.remove();
    throw error;
  });
  await container?.announce(variables);
  const command = shared.jvm?.commandFor(app.command) ?? app.command;
  const needsName = profile?.ownerIsHostName === true && container === undefined;
  const launcher = needsName ? hostNameLauncher(name) : [];
  const program = new Program(testbed, command, variables, container, launcher);
  const onError = (error: Inconclusive): void => {
    valves.abort(error);
  };
  const pids = (): readonly number[] => program.family();
  const watches = [
    ...stubs.map((stub) => addStubClient({ ...stub, pids, onError })),
    ...processServers(shared).map((server) => server.watch(onError)),
  ];
  const end = async (): Promise<void> => {
    program.ended ??= stoppedByUs;
    for (const endWatch of watches) endWatch();
    valves.attach();
    try {
      await program.kill();
      await release();
    } finally {
      await closeProxies();
      await workspace.remove();
    }
  };
  return { ...proxied, testbed, variables, program, valves, sessions: [], callers: new Map(), end };
}

type ProxiedStub = Pick<StubClient, 'channel' | 'direct' | 'proxy'>;

interface ProcessProxies extends Pick<
  AppProcess,
  'proxies' | 'lockProxies' | 'proxyGroups' | 'divide'
> {
  /** The testbed's variables, with each server's address replaced by that of its proxy. */
  readonly addresses: Variables;
  readonly stubs: readonly ProxiedStub[];
}

async function openProxies(
  own: Testbed,
  name: InstanceName,
  valves: ValveSwitch,
  container: Container | undefined,
): Promise<ProcessProxies> {
  const addresses = { ...own.variables, instance: name, container: container?.name };
  const proxies: Listener[] = [];
  const lockProxies = new Map<Listener, Endpoint>();
  const proxyGroups = new Map<string, ProxyGroup>();
  const stubs: ProxiedStub[] = [];
  for (const [channel, service] of own.services) {
    const dependency = own.file.dependencies[channel];
    const group = await openProxyGroup(
      topologyOfConnection(service),
      valves.forChannel(channel),
      async (channelValve, routes) => {
        const proxy = await service.openProxy(channelValve, routes);
        if (channel === lockChannel) lockProxies.set(proxy, routes.server);
        if (dependency !== undefined && isStub(dependency) && !own.isIsolated)
          stubs.push({ channel, direct: service.endpoint, proxy: proxy.endpoint });
        return container?.expose(proxy) ?? proxy;
      },
    );
    proxies.push(...group.listeners);
    proxyGroups.set(channel, group);
    Object.assign(addresses, addressVariables(channel, service, group.seeds));
  }
  Object.assign(addresses, await currentPrimary(own, proxyGroups));
  const divide: AppProcess['divide'] = (sideOf) => {
    for (const [proxy, server] of lockProxies) proxy.refuse(isAcross(sideOf, server, name === 'A'));
  };
  return { proxies, lockProxies: [...lockProxies.keys()], proxyGroups, addresses, stubs, divide };
}
