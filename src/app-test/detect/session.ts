/** Runs a draft on temporary servers, and ends it at once if it connects to any other database. */
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import type { AppProblem } from '../../chaos/model/app-report.ts';
import { displayEndpoint, isLoopback, type Endpoint } from '../../base/domain/target.ts';
import { watchConnections } from '../../base/platform/processes/connections.ts';
import { killProcesses, openTestbed, type Testbed, openCleanup } from '../testbed/testbed.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { unproxiedDatabase } from '../instance/bypass.ts';
import type { TestbedRequest } from '../testbed/servers.ts';
import { databaseAddresses } from '../../base/domain/database-addresses.ts';
import { isOwnListener } from '../../chaos/proxy/listen.ts';
import { processTable } from '../../base/platform/processes/system-table.ts';

/** @throws {Inconclusive} */
export async function withTestbed<T>(
  request: TestbedRequest,
  work: (testbed: Testbed, undoing: Undoing) => Promise<T>,
): Promise<T> {
  const stray = new AbortController();
  const watched = { ...request, signal: AbortSignal.any([request.signal, stray.signal]) };
  const cleanup = await openCleanup(watched);
  try {
    const testbed = await openTestbed(watched, cleanup);
    const endWatch = watchStrays(testbed, (error) => {
      killProcesses(testbed);
      stray.abort(error);
    });
    return await work(testbed, cleanup.undoing).finally(endWatch);
  } finally {
    const failures = await cleanup.run();
    stray.signal.throwIfAborted();
    requireCleanedUp(failures);
  }
}

function requireCleanedUp([failure]: readonly AppProblem[]): void {
  if (failure !== undefined) throw new Inconclusive(failure.code, failure.message, failure.hint);
}

/** Watches the setup steps too. */
function watchStrays(testbed: Testbed, onStray: (error: Inconclusive) => void): () => void {
  const own = [...testbed.services.values()].map(({ endpoint }) => endpoint.port);
  const seen = new Set<string>();
  const children = (): readonly number[] => processTable().childrenOf(process.pid) ?? [];
  const servers = children();
  const commands = (): number[] => children().filter((pid) => !servers.includes(pid));
  return watchConnections(commands, (remotes) => {
    for (const remote of remotes) {
      if ((isLoopback(remote) && own.includes(remote.port)) || seen.has(displayEndpoint(remote)))
        continue;
      // The search for a listener can stall the proxies for longer than a short lease.
      if (isOwnListener(remote)) continue;
      seen.add(displayEndpoint(remote));
      const problem = unproxiedDatabase([remote], testbed, 'it was stopped');
      if (problem === undefined) continue;
      const hint = `It may have changed data there. ${remedyFor(remote, testbed)}`;
      onStray(new Inconclusive(problem.code, problem.message, hint));
    }
  });
}

function remedyFor({ port }: Endpoint, { file }: Testbed): string {
  const replaced = databaseAddresses(file.envFromFiles).find(
    ({ variable, endpoint }) => endpoint.port === port && variable in file.app.env,
  );
  return replaced === undefined
    ? 'Make it take that address from an environment variable, and name the variable in .env.example.'
    : `That is the value of ${replaced.variable} in its .env file, so it probably prefers that file to the environment. Move the servers' addresses from there to .env.example.`;
}
