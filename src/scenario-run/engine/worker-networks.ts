/** Gives each custom worker a private network, in which only its proxies and the allowed addresses exist. */
import { FaultNotApplied } from '../../base/domain/errors.ts';
import { addressListLine } from '../../base/domain/server-addresses.ts';
import { displayEndpoint, type Endpoint } from '../../base/domain/target.ts';
import type { NetworkRoute } from '../../chaos/network/lease.ts';
import { NetworkPool } from '../../chaos/network/pool.ts';
import { refusalsText, type Refusal } from '../../chaos/network/refusals.ts';
import { handOver } from '../../chaos/proxy/listen.ts';
import type { WorkerProgram } from '../../chaos/model/scenario.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import type { WorkerProxies } from '../workers/worker-proxies.ts';
import type { ExecutionContext } from './execution-request.ts';

/** @param undoing ends the networks, after the workers have had their time to exit @throws {FaultNotApplied} `undeclared-address` */
export async function withWorkerNetworks<T>(
  worker: WorkerProgram,
  context: ExecutionContext,
  undoing: Undoing,
  work: (context: ExecutionContext) => Promise<T>,
): Promise<T> {
  const stop = new AbortController();
  const pool = new NetworkPool(process.env, {
    allowed: worker.allowAddresses ?? [],
    refused: worker.refuseAddresses ?? [],
    onRefusals: (refusals) => {
      stop.abort(refusedAttempt(refusals, worker));
    },
  });
  undoing.push('the private networks of the workers', () => pool.close());
  try {
    return await work({
      ...context,
      signal: AbortSignal.any([context.signal, stop.signal]),
      launcherFor: async (proxies) =>
        (await pool.lease({ routes: routesOf(proxies) })).launcher(worker.folder),
    });
  } finally {
    await pool.check();
    stop.signal.throwIfAborted();
  }
}

/** A server's own address leads to its proxy too, so a worker cannot bypass that. */
function routesOf({ service, resource }: WorkerProxies): readonly NetworkRoute[] {
  const route = (at: Endpoint, to: Endpoint): NetworkRoute => ({
    at: displayEndpoint(at),
    accept: (socket) => {
      if (!handOver(to, socket)) socket.destroy();
    },
  });
  return [
    ...[...service, resource].map(({ endpoint }) => route(endpoint, endpoint)),
    ...service.map(({ upstream, endpoint }) => route(upstream, endpoint)),
  ];
}

function refusedAttempt(
  refusals: readonly [Refusal, ...Refusal[]],
  { allowAddresses = [], refuseAddresses = [] }: WorkerProgram,
): FaultNotApplied {
  const [{ address, transport, wasAllowed }] = refusals;
  const allow = [
    'If it may use that server, and that is no database, write under "worker" in the scenario:',
    `  ${addressListLine('allowAddresses', [...allowAddresses, address])}`,
  ];
  const hint = [
    ...(transport === 'udp' || wasAllowed === true ? [] : allow),
    'If it can do without it, write under "worker":',
    `  ${addressListLine('refuseAddresses', [...refuseAddresses, address])}`,
  ].join('\n');
  const message = `the worker tried to reach ${refusalsText(refusals)}; nothing was sent there`;
  return new FaultNotApplied(message, { code: 'undeclared-address', hint });
}
