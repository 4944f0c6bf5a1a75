/** What a command that is no instance runs in: its files, its private network and its container. */
import { openValve } from '../../chaos/proxy/wire.ts';
import type { Service } from '../../chaos/services/services.ts';
import type { CommandLine } from '../file/shapes.ts';
import { variablesUnder, type Variables } from '../file/templates.ts';
import { enterNetwork, type Networked, type NetworkRequest } from '../network/private-network.ts';
import { isUsersDatabase } from '../testbed/servers.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { Container } from './container.ts';
import { currentPrimary } from './primary-variable.ts';
import { withStepProxies } from './step-proxies.ts';
import { openWorkspace, type Workspace } from './workspace.ts';

const startsContainer = /\b(?:docker|podman|nerdctl)\b.*\brun\b/s;

/** A command that names `${container}` runs in one, which is stopped like that of an instance. */
function containerFor(testbed: Testbed, command: CommandLine): Container | undefined {
  const spec = testbed.file.app.container;
  // Such a command may also use the host's network, where `proxyHost` may not resolve.
  const mayUseBridge =
    spec?.proxyHost === undefined && startsContainer.test([command].flat().join(' '));
  return spec && (namesContainer(command) || mayUseBridge)
    ? new Container(testbed, spec)
    : undefined;
}

function namesContainer(command: CommandLine): boolean {
  return variablesUnder(command).includes('container');
}

type StepWork<T> = (
  testbed: Testbed,
  variables: Variables,
  container: Container | undefined,
) => Promise<T>;

/**
 * The user's own database gets a proxy, so that its address can stay closed to a login from the program's
 * configuration. The user's lock service gets one that notes the keys which the command writes.
 */
export function withStepWorkspace<T>(
  shared: Testbed,
  command: CommandLine,
  { variables, proxies: given }: NetworkRequest,
  work: StepWork<T>,
): Promise<T> {
  // A container cannot reach the loopback address of a proxy.
  const needsProxy = (service: Service): boolean =>
    given === undefined &&
    ((service.hasOwnKeys === true && containerFor(shared, command) === undefined) ||
      (shared.isIsolated && isUsersDatabase(shared, service)));
  return withStepProxies(
    shared,
    (_, service) => (needsProxy(service) ? openValve : undefined),
    async (testbed, addresses, own) => {
      const proxies = given ?? own;
      const all = { ...variables, ...addresses, ...(await currentPrimary(shared, proxies)) };
      return withWorkspace(testbed, command, { variables: all, proxies }, work);
    },
  );
}

async function withWorkspace<T>(
  testbed: Testbed,
  command: CommandLine,
  { variables, proxies }: NetworkRequest,
  work: StepWork<T>,
): Promise<T> {
  const container = containerFor(testbed, command);
  const isContained = namesContainer(command);
  let workspace: Workspace | undefined;
  let inside: Networked | undefined;
  try {
    const exposed = await container?.exposeServers();
    workspace = await openWorkspace(testbed, { ...variables, ...exposed, instance: 'setup' });
    if (isContained) await container?.announce(workspace.variables);
    inside = await enterNetwork(testbed, { variables: workspace.variables, proxies });
    return await work(inside.testbed, workspace.variables, isContained ? container : undefined);
  } finally {
    await inside?.release();
    await container?.hideServers();
    await workspace?.remove();
  }
}
