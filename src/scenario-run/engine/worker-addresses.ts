/** Ends a run whose custom worker uses an address that the scenario does not declare. */
import { GuardRefused } from '../../base/domain/errors.ts';
import {
  allowAddressesLine,
  serverAddresses,
  type ServerAddress,
} from '../../base/domain/server-addresses.ts';
import { displayEndpoint, type Endpoint } from '../../base/domain/target.ts';
import { sendSignal } from '../../base/platform/processes/tagged-processes.ts';
import { AddressWatch } from '../../chaos/proxy/address-watch.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import type { ExecutionContext, ExecutionRequest } from './execution-request.ts';
import { withWorkerNetworks } from './worker-networks.ts';

/** @throws {GuardRefused | FaultNotApplied} `undeclared-address` */
export async function withWatchedWorkers<T>(
  { scenario, target, isIsolated }: Pick<ExecutionRequest, 'scenario' | 'target' | 'isIsolated'>,
  context: ExecutionContext,
  undoing: Undoing,
  work: (context: ExecutionContext) => Promise<T>,
): Promise<T> {
  if (scenario.worker === undefined) return work(context);
  if (isIsolated) return withWorkerNetworks(scenario.worker, context, undoing, work);
  const allowed = scenario.worker.allowAddresses ?? [];
  const groups: number[] = [];
  const stop = new AbortController();
  const end = (message: string, endpoint: Endpoint): void => {
    const hint = `If it may use that server, write under "worker" in ${scenario.name}:\n  ${allowAddressesLine(allowed, [endpoint])}`;
    stop.abort(new GuardRefused(message, { code: 'undeclared-address', hint }));
    for (const pid of groups) sendSignal(-pid, 'SIGKILL');
  };
  const watch = new AddressWatch<ServerAddress>({
    allowed,
    pids: () => groups,
    onConnection: (remote) => {
      end(
        `the worker connected to the undeclared address ${displayEndpoint(remote)}, and may have changed data there`,
        remote,
      );
    },
    onDecoy: ({ variable, endpoint }) => {
      end(
        `the worker uses the undeclared address ${displayEndpoint(endpoint)} in ${variable}; nothing was sent there`,
        endpoint,
      );
    },
  });
  // A direct connection to the lock service is reported as `proxy-bypassed`.
  watch.declare(target.endpoints);
  try {
    await watch.open(serverAddresses(process.env));
    return await work({
      ...context,
      workerEnv: watch.decoys,
      onMembers: (members) => {
        watch.declare(members.flatMap(({ announced, reachable }) => [announced, reachable]));
      },
      signal: AbortSignal.any([context.signal, stop.signal]),
      adopt: (group) => {
        groups.push(group.pid);
        context.adopt(group);
      },
    });
  } finally {
    await watch.close();
    stop.signal.throwIfAborted();
  }
}
