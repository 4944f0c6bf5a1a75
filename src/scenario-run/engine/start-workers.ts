/** Starts an execution's workers, each behind its own proxies, and checks their clocks. */
import { FencepostError, UsageError } from '../../base/domain/errors.ts';
import type { Resource } from '../../chaos/services/resource/resource.ts';
import { Actor } from '../workers/actor.ts';
import type { ExecutionContext, ExecutionRequest } from './execution-request.ts';
import type { ServiceRoute } from '../workers/open-proxy.ts';
import type { HistoryRecorder } from '../../locks/history/recorder.ts';
import { callerOf } from '../file/policy.ts';
import { brokenRule } from '../file/schema.ts';
import { heartbeatEveryMs, requestTimeoutMs } from '../../chaos/protocol/timing.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import { requireCapabilities } from '../plan/worker-demands.ts';
import { createWorkerPool } from '../workers/worker-pool.ts';
import { workerProtocolVersion, type InitMessage } from '../workers/worker-protocol.ts';
import { startWorkerProxies, type WorkerProxies } from '../workers/worker-proxies.ts';
import { issueWorkerTls } from '../../chaos/proxy/tls.ts';
import type { WorkerCommand, WorkerPool } from '../workers/worker.ts';

const readyTimeoutMs = 15_000;
const pingTimeoutMs = 5000;

/** A placeholder until the resource starts. A worker that connects early reaches only its proxy. */
const noResource = { host: '127.0.0.1', port: 9 };

/** State shared by the workers of one execution. */
export interface WorkersOfExecution {
  readonly request: ExecutionRequest;
  readonly context: ExecutionContext;
  readonly undoing: Undoing;
  readonly lock: string;
  /** Unique across executions and runs. */
  readonly prefix: string;
  /** How workers reach the lock service. */
  readonly route: ServiceRoute;
}

/**
 * Discovers the servers to which the service can redirect clients.
 * @param prefix the prefix of the run's keys and client names
 */
export async function findRoute(
  { protocol, target, folder }: Pick<ExecutionRequest, 'protocol' | 'target' | 'folder'>,
  prefix: string,
): Promise<ServiceRoute> {
  const context = { target, requestTimeoutMs, clientName: `${prefix}-probe` };
  return {
    servers: await protocol.servers?.(context),
    workerTls: await issueWorkerTls(target, folder),
  };
}

/** Starts a custom worker once to learn what it supports, and ends it. */
export async function queryWorker(execution: WorkersOfExecution): Promise<void> {
  const { request, context, undoing, route } = execution;
  const { scenario, protocol, target } = request;
  if (scenario.worker === undefined) return;
  context.onMembers?.(route.servers ?? []);
  const id = scenario.workers[0] ?? 'worker';
  const proxies = await startWorkerProxies(id, target, protocol, noResource, route);
  undoing.push('proxies of the validation worker', () => proxies.close());
  const pool = createWorkerPool();
  const init = initMessage(id, execution, proxies);
  try {
    const { ready } = await pool.start(
      init,
      await commandOf(scenario, context, proxies),
      readyTimeoutMs,
      (group) => {
        undoing.announce(
          `validation worker (pid ${group.pid})`,
          { type: 'kill-group', group },
          () => pool.close(),
        );
        context.adopt(group);
      },
    );
    await pool.close();
    requireCapabilities(
      scenario,
      protocol,
      ready.honours,
      request.controls,
      context.catalog.findFault,
    );
  } catch (error) {
    rethrowAfterStart(error);
  }
}

/** A usage error normally means that nothing has happened. After a user's program ran, it does not. */
function rethrowAfterStart(error: unknown): never {
  if (!(error instanceof UsageError) || error.code === 'worker-not-started') throw error;
  const note = 'The worker command was started. Any changes that it made have not been undone.';
  const hint = error.hint === undefined ? note : `${error.hint}\n${note}`;
  throw new UsageError(error.message, { code: error.code, hint, cause: error, definite: false });
}

async function commandOf(
  { worker }: ExecutionRequest['scenario'],
  { workerEnv = {}, launcherFor }: ExecutionContext,
  proxies: WorkerProxies,
): Promise<WorkerCommand> {
  if (worker === undefined) return {};
  const launcher = (await launcherFor?.(proxies)) ?? [];
  return { argv: worker.command, launcher, folder: worker.folder, env: workerEnv };
}

interface Context extends WorkersOfExecution {
  readonly pool: WorkerPool;
  readonly resource: Resource;
  readonly recorder: HistoryRecorder;
  /** Returns the next attempt number, across all workers of the execution. */
  readonly nextAttempt: () => number;
}

/** @throws {TargetError} when the worker does not come up */
export async function startActor(id: string, sharedContext: Context): Promise<Actor> {
  const { request, context, undoing, pool, resource, recorder, route } = sharedContext;
  const { lock, prefix } = sharedContext;
  const { scenario, protocol, target } = request;
  const { endpoint } = resource;
  const proxies = await startWorkerProxies(id, target, protocol, endpoint, route);
  undoing.push(`proxies of ${id}`, () => proxies.close());
  const init = initMessage(id, sharedContext, proxies);
  const handle = await pool
    .start(init, await commandOf(scenario, context, proxies), readyTimeoutMs, (group) => {
      undoing.announce(`worker ${id} (pid ${group.pid})`, { type: 'kill-group', group }, () =>
        pool.close(),
      );
      context.adopt(group);
    })
    .catch(rethrowAfterStart);
  const { clientName } = init;
  const { nextAttempt } = sharedContext;
  const { leaseMs } = scenario.lock;
  const { kind } = scenario.resource;
  const about = { recorder, lock, prefix, leaseMs, resource: kind, nextAttempt };
  return new Actor({ handle, proxies, clientName, ...about });
}

function initMessage(
  workerId: string,
  { request, lock, prefix }: WorkersOfExecution,
  proxies: WorkerProxies,
): InitMessage {
  const { protocol, mutation, scenario, seed } = request;
  return {
    type: 'init',
    version: workerProtocolVersion,
    workerId,
    protocol: protocol.id,
    service: proxies.serviceUrl,
    clientName: `${prefix}-${workerId}`,
    resource: proxies.resource.endpoint,
    mutation: mutation === undefined || brokenRule(mutation) !== undefined ? null : mutation,
    lock,
    leaseMs: scenario.lock.leaseMs,
    renewEveryMs: scenario.lock.renewEveryMs ?? null,
    ...(scenario.lock.renewals === undefined ? {} : { renewals: scenario.lock.renewals }),
    ...(scenario.lock.fence === undefined ? {} : { fence: scenario.lock.fence }),
    ...callerOf(scenario),
    requestTimeoutMs,
    heartbeatEveryMs,
    seed,
  };
}

/** A worker's timestamps are comparable only if it shares the monotonic clock. */
export async function checkClocks(actors: readonly Actor[]): Promise<readonly string[]> {
  const checks = await Promise.all(
    actors.map(async ({ id, handle }) => {
      try {
        const shared = await handle.checkClock(pingTimeoutMs);
        return shared ? [] : [`worker ${id} does not read this machine's monotonic clock`];
      } catch (error) {
        if (error instanceof FencepostError) return [error.message];
        throw error;
      }
    }),
  );
  return checks.flat();
}
