/** Sets up an execution's observer, resource, proxies and workers, and registers their cleanup. */
import { randomBytes } from 'node:crypto';
import { resolve } from 'node:path';
import { TargetError, UndoFailed } from '../../base/domain/errors.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import { urlWithoutPassword } from '../../base/domain/full-url.ts';
import { displayTarget } from '../../base/domain/target.ts';
import { stringToText } from '../../base/domain/text.ts';
import type { LockObserver } from '../../chaos/protocol/protocol.ts';
import type { LedgerRow, Resource } from '../../chaos/services/resource/resource.ts';
import { workEnv } from '../work/checks.ts';
import { openResource } from './open-resource.ts';
import type { Actor } from '../workers/actor.ts';
import type { ExecutionContext, ExecutionRequest } from './execution-request.ts';
import { BypassCheck } from './bypass-check.ts';
import { FaultLog, type FaultLogOptions } from './fault-log.ts';
import { LockWatch, type WatchedLock } from './lock-watch.ts';
import { withGranularity } from '../plan/granularity.ts';
import { isCustomCheck, CustomChecks } from '../resource/scenario-checks.ts';
import { coded, type ExecutionProblem } from './problems.ts';
import { HistoryRecorder } from '../../locks/history/recorder.ts';
import { brokenRule } from '../file/schema.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import { requestTimeoutMs } from '../../chaos/protocol/timing.ts';
import { RouteCheck } from './route-check.ts';
import { usesLock } from '../plan/worker-demands.ts';
import { createWorkerPool } from '../workers/worker-pool.ts';
import {
  queryWorker,
  checkClocks,
  findRoute,
  startActor,
  type WorkersOfExecution,
} from './start-workers.ts';
import { runDatabaseAt, isRunDatabase } from '../../chaos/services/resource/run-database.ts';
import { withObserver } from '../../chaos/protocol/observation.ts';

export interface ExecutionEnvironment {
  readonly recorder: HistoryRecorder;
  readonly actors: ReadonlyMap<string, Actor>;
  readonly watch: LockWatch;
  /** Watches of the other locks that steps use, by name. */
  readonly others: ReadonlyMap<string, LockWatch>;
  readonly faults: FaultLog;
  /** Whether workers go through their proxies, as the servers see it. */
  readonly routes: RouteCheck;
  readonly bypass: BypassCheck;
  /** Nonfatal setup problems. */
  readonly notes: readonly ExecutionProblem[];
  endWorkers(): Promise<void>;
  /** Reads every attempt that reached the resource into the history. */
  recordLedger(): Promise<readonly LedgerRow[]>;
  /** The custom invariants. */
  readonly customChecks: CustomChecks;
  readonly statements: Resource['statements'];
}

/** The steady-state check does not test expiry, so its lease must not end on a slow machine. */
const minSteadyStateLeaseMs = 10_000;
const watchEvery = { share: 80, minMs: 10, maxMs: 100 } as const;

/**
 * @throws {TargetError} if the service or resource is unreachable, or a worker does not start
 * @throws {UsageError} if the custom worker lacks a required capability
 */
export async function prepareEnvironment(
  original: ExecutionRequest,
  context: ExecutionContext,
  undoing: Undoing,
): Promise<ExecutionEnvironment> {
  const database = isRunDatabase(original.target.kind)
    ? await openResource(original, undoing)
    : undefined;
  const request =
    database === undefined ? original : { ...original, target: runDatabaseAt(database.endpoint) };
  const { scenario } = request;
  // A random prefix avoids collisions with other runs and their leftover keys.
  const prefix = `fencepost-run-${randomBytes(5).toString('hex')}`;
  const lock = `${prefix}/${scenario.lock.name}`;
  const route = await findRoute(request, prefix);
  const execution = { request, context, undoing, lock, prefix, route };
  await queryWorker(execution);
  const observer = await openObserver(request, prefix, undoing);
  const failures = await steadyState(request, observer, `${prefix}/steady-state`);
  const notes = failures.map(
    (why) => `the lock did not work before any fault was injected: ${why}`,
  );
  const resource = database ?? (await openResource(request, undoing));
  const recorder = new HistoryRecorder(headerOf(request), process.hrtime.bigint());
  const watch = watchOf(request, { observer, lock, recorder, signal: context.signal });
  const others = watchOthers(request, { observer, prefix, recorder, signal: context.signal });
  // Workers are slow to start, so check for Ctrl-C first.
  context.signal.throwIfAborted();
  const pool = createWorkerPool();
  undoing.push('worker pool', () => pool.close());
  let attempts = 0;
  const nextAttempt = (): number => (attempts += 1);
  const sharedContext = { ...execution, pool, resource, recorder, nextAttempt };
  const started = await Promise.all(scenario.workers.map((id) => startActor(id, sharedContext)));
  const support = context.catalog.supportOf(request.target.kind);
  const bypass = new BypassCheck(started, [watch, ...others.values()], support);
  const clocks = await checkClocks(started);
  startWatching([watch, ...others.values()], undoing);
  const logContext = faultContext(execution, observer, watch);
  const { findFault } = context.catalog;
  const faults = openFaults(
    { ...context, findFault, recorder, context: logContext, bypass, actors: started },
    undoing,
  );
  // Pushed last so that it runs first: the other undo actions require the servers.
  undoing.push('servers', async () => request.servers?.restore());
  return {
    recorder,
    actors: new Map(started.map((actor) => [actor.id, actor])),
    bypass,
    watch,
    others,
    routes: routesOf(scenario, observer, started),
    faults,
    notes: [...coded('no-steady-state', notes), ...coded('worker-error', clocks)],
    endWorkers: () => pool.close(),
    recordLedger: () => recordLedger(resource, recorder, lock, scenario.resource.kind),
    customChecks: customInvariants(execution, resource),
    statements: resource.statements,
  };
}

function faultContext(
  { request, context, prefix, lock }: WorkersOfExecution,
  observer: LockObserver,
  watch: LockWatch,
): FaultLogOptions['context'] {
  const { protocol, target, mutation, servers } = request;
  return {
    support: context.catalog.supportOf(target.kind),
    protocol,
    target,
    prefix,
    lock,
    observer,
    folder: resolve(request.folder),
    renewEveryMs: request.scenario.lock.renewEveryMs,
    mutation,
    servers,
    withoutPolling: (work) => watch.withoutPolling(work),
  };
}

function routesOf(
  scenario: Scenario,
  observer: LockObserver,
  started: readonly Actor[],
): RouteCheck {
  const actors = started.filter(({ id }) => usesLock(scenario, id));
  return new RouteCheck({ observer, actors });
}

/** Creates a watch for each other lock that steps use, by name. */
function watchOthers(
  request: ExecutionRequest,
  {
    prefix,
    ...seen
  }: Pick<WatchedLock, 'observer' | 'recorder' | 'signal'> & { readonly prefix: string },
): ReadonlyMap<string, LockWatch> {
  const names = request.scenario.steps.flatMap((step) => ('lock' in step ? [step.lock] : []));
  return new Map(
    names.map((name) => [name, watchOf(request, { ...seen, lock: `${prefix}/${name}` })]),
  );
}

function startWatching(watches: readonly LockWatch[], undoing: Undoing): void {
  for (const watch of watches) {
    watch.start();
    undoing.push('observer loop', () => watch.stop());
  }
}

function watchOf(
  { scenario, protocol, servers }: ExecutionRequest,
  what: Pick<WatchedLock, 'observer' | 'lock' | 'recorder' | 'signal'>,
): LockWatch {
  return new LockWatch({
    ...what,
    recoveryMs: servers?.source.lab ? undefined : servers?.source.recoveryMs,
    witness: protocol.fenceSource ?? `${protocol.family} record`,
    everyMs: watchInterval(scenario.lock.leaseMs),
  });
}

function customInvariants(
  { request, context, lock }: Pick<WorkersOfExecution, 'request' | 'context' | 'lock'>,
  resource: Resource,
): CustomChecks {
  const { host, port } = resource.endpoint;
  return new CustomChecks(request.scenario, {
    query: (sql) => resource.query(sql),
    isLocked: resource.isLocked,
    env: {
      FENCEPOST_TARGET: urlWithoutPassword(request.target),
      FENCEPOST_LOCK: lock,
      FENCEPOST_RESOURCE_ADDRESS: `${host}:${port}`,
      ...(request.work && workEnv(request.work)),
    },
    signal: context.signal,
  });
}

/** Faults end before their workers and proxies close, even if the scenario fails. */
function openFaults(options: FaultLogOptions, undoing: Undoing): FaultLog {
  const faults = new FaultLog(options);
  undoing.push('faults', async () => {
    const failed = await faults.endAll();
    if (failed.length > 0) throw new UndoFailed(failed.join('; '), { code: 'fault-not-ended' });
  });
  return faults;
}

function headerOf(request: ExecutionRequest): ConstructorParameters<typeof HistoryRecorder>[0] {
  const { scenario, runId, tool, seed, mutation, protocol } = request;
  return {
    runId,
    scenario: scenario.name,
    tool,
    seed,
    clock: 'host-monotonic',
    accept: brokenRule(mutation) ?? scenario.resource.accept,
    invariants: withGranularity(
      scenario.invariants.filter((spec) => !isCustomCheck(spec)),
      protocol,
    ),
  };
}

function watchInterval(leaseMs: number): number {
  const { share, minMs, maxMs } = watchEvery;
  return Math.min(maxMs, Math.max(minMs, Math.round(leaseMs / share)));
}

async function openObserver(
  request: ExecutionRequest,
  prefix: string,
  undoing: Undoing,
): Promise<LockObserver> {
  const { protocol, target, throwaway } = request;
  const clientName = 'fencepost-observer';
  const observer = await protocol.observe({ target, requestTimeoutMs, clientName });
  undoing.push('observer', () => observer.close());
  await undoing.announceDurably(
    `keys under ${prefix} on ${displayTarget(target)}`,
    {
      type: 'remove-keys',
      protocol: protocol.id,
      target: urlWithoutPassword(target),
      prefix,
      throwaway,
    },
    async () => {
      try {
        await observer.cleanUp(prefix);
      } catch (error) {
        // An unreachable lab server needs no cleanup.
        if (!(error instanceof TargetError)) throw error;
        if (throwaway) return;
        // The observer's connection or session may not have survived a server fault.
        await withObserver(protocol, { target, requestTimeoutMs, clientName }, (fresh) =>
          fresh.cleanUp(prefix),
        );
      }
    },
  );
  return observer;
}

/** Verifies that the target works without faults: acquires, observes and releases one lock. */
async function steadyState(
  request: ExecutionRequest,
  observer: LockObserver,
  lock: string,
): Promise<string[]> {
  const { protocol, target, scenario } = request;
  const context = { target, requestTimeoutMs, clientName: 'fencepost-probe', mutation: undefined };
  const client = await protocol.connect(context);
  try {
    const owner = stringToText(`probe.${randomBytes(6).toString('hex')}`);
    const leaseMs = Math.max(scenario.lock.leaseMs, minSteadyStateLeaseMs);
    const taken = await client.acquire({ lock, owner, leaseMs, waitMs: 0 });
    if (taken.outcome !== 'ok') return [`the acquire result was ${taken.code}`];
    const held = await observer.state(lock);
    const released = await client.release(lock, taken.grant);
    const after = await observer.state(lock);
    if (held.kind !== 'held' || held.owner !== owner)
      return ['a granted lock was not visible on the server'];
    if (released.outcome !== 'ok') return [`the release result was ${released.code}`];
    return after.kind === 'absent' ? [] : ['a released lock is still held'];
  } finally {
    await client.close();
  }
}

async function recordLedger(
  server: Resource,
  recorder: HistoryRecorder,
  lock: string,
  resource: string,
): Promise<readonly LedgerRow[]> {
  const about = {
    kind: 'observation',
    process: 'observer',
    source: 'resource',
    lock,
    resource,
    witness: 'ledger',
  } as const;
  const rows = await server.ledger();
  for (const row of rows) {
    recorder.record({
      ...about,
      fact: 'effect-row',
      owner: row.owner,
      ...(row.fence === undefined ? {} : { fence: row.fence }),
      order: row.seq,
      business: row.action,
      subject: row.subject,
      effectId: row.operationId,
      accepted: row.accepted && !row.replayed,
    });
  }
  recorder.record({ ...about, fact: 'read-to-end' });
  return rows;
}
