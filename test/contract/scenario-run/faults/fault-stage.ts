/** Fixture for the fault contract: one proxied worker, an observer and a real journal. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Actor } from '../../../../src/scenario-run/workers/actor.ts';
import { FaultLog } from '../../../../src/scenario-run/engine/fault-log.ts';
import type { Fault, FaultContext } from '../../../../src/scenario-run/faults/fault.ts';
import type { ActiveFault } from '../../../../src/chaos/server-faults/fault.ts';
import { HistoryRecorder } from '../../../../src/locks/history/recorder.ts';
import { UndoJournal } from '../../../../src/chaos/recovery/undo-journal.ts';
import { createWorkerPool } from '../../../../src/scenario-run/workers/worker-pool.ts';
import { startWorkerProxies } from '../../../../src/scenario-run/workers/worker-proxies.ts';
import type { Evidence } from '../../../../src/base/domain/evidence.ts';
import type { Step } from '../../../../src/chaos/model/scenario.ts';
import type { LockProtocol } from '../../../../src/chaos/protocol/protocol.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';
import { catalog } from '../../../helpers/chaos.ts';
import { participantOf } from '../../../../src/scenario-run/faults/participant.ts';
import type { ServerDriver } from '../../../../src/chaos/drivers/server-driver.ts';

export interface FaultStage {
  readonly actor: Actor;
  readonly context: FaultContext;
  readonly journal: UndoJournal;
  /** Returns a log that resolves every fault name to `fault`. */
  log(fault: Fault): FaultLog;
  step(fault: Fault): Step & { kind: 'fault' };
  close(): Promise<void>;
}

const lifetimeMs = 20_000;

export async function openFaultStage(
  protocol: LockProtocol,
  targetUrl: string,
  options: FaultContext['options'],
  deployment?: ServerDriver,
): Promise<FaultStage> {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-faults-'));
  const target = parseTarget(targetUrl);
  const prefix = `fencepost-run-${randomBytes(5).toString('hex')}`;
  const lock = `${prefix}/o-42`;
  const originNs = process.hrtime.bigint();
  const observer = await protocol.observe({ target, requestTimeoutMs: 2000, clientName: 'obs' });
  const nowhere = { host: '127.0.0.1', port: 9 };
  const asking = { target, requestTimeoutMs: 2000, clientName: 'stage' };
  // Include redirect targets so that the worker cannot bypass its proxies.
  const servers = await protocol.servers?.(asking);
  const proxies = await startWorkerProxies('A', target, protocol, nowhere, { servers });
  const pool = createWorkerPool();
  const clientName = `${prefix}-A`;
  // Server faults are slow, and the lease must outlast them.
  const leaseMs = deployment === undefined ? 4000 : 30_000;
  // Several labs run at once for those, and Redlock gives each server only a third of this time.
  const requestTimeoutMs = deployment === undefined ? 1500 : 6000;
  const renewEveryMs = 300;
  const init = {
    type: 'init',
    version: 1,
    workerId: 'A',
    protocol: protocol.id,
    service: proxies.serviceUrl,
    clientName,
    resource: proxies.resource.endpoint,
    mutation: null,
    lock,
    leaseMs,
    renewEveryMs,
    requestTimeoutMs,
    heartbeatEveryMs: 50,
    seed: 's',
  } as const;
  const handle = await pool.start(init, {}, 10_000);
  const head = {
    runId: 'r',
    scenario: 's',
    tool: 't',
    seed: 's',
    clock: 'host-monotonic',
  } as const;
  const recorder = new HistoryRecorder(
    { ...head, accept: 'greater-or-equal', invariants: [] },
    originNs,
  );
  const journal = await UndoJournal.open({ XDG_STATE_HOME: folder }, 'run', folder);
  const actor = new Actor({
    handle,
    proxies,
    clientName,
    recorder,
    nextAttempt: () => 1,
    lock,
    prefix,
    leaseMs,
    resource: 'orders',
  });
  const logContext = {
    support: catalog.supportOf(target.kind),
    protocol,
    target,
    prefix,
    lock,
    observer,
    folder,
    renewEveryMs,
    servers: deployment,
    withoutPolling: <T>(work: () => Promise<T>) => work(),
  };
  const { signal } = new AbortController();
  return {
    actor,
    journal,
    context: {
      ...logContext,
      divideClients: () => undefined,
      id: 'A-fault',
      worker: participantOf(handle, proxies),
      get owner() {
        return actor.owner;
      },
      options,
      lifetimeMs,
      nowNs: () => recorder.nowNs(),
      record: (event) => void recorder.record(event),
      willDo: () => Promise.resolve(),
      signal,
    },
    log: (fault) =>
      new FaultLog({ recorder, journal, context: logContext, signal, findFault: () => fault }),
    step: ({ name }) => ({
      kind: 'fault',
      id: `A-${name}`,
      line: 1,
      fault: name,
      worker: 'A',
      options,
      lifetime: { leaseFactor: 0, addMs: lifetimeMs },
    }),
    async close() {
      await pool.close();
      await proxies.close();
      await observer.cleanUp(prefix);
      await observer.close();
      rmSync(folder, { recursive: true });
    },
  };
}

/** Returns the evidence that does not hold. */
export function unproven(evidence: readonly Evidence[]): readonly string[] {
  return evidence.filter(({ holds }) => !holds).map(({ source, fact }) => `${source}: ${fact}`);
}

/** Begins a fault, runs `between`, ends the fault and returns all its evidence. */
export async function played(
  fault: Fault,
  context: FaultContext,
  between: (active: ActiveFault) => Promise<void>,
): Promise<readonly Evidence[]> {
  const active = await fault.begin(context);
  await between(active);
  return [...active.evidence, ...(await active.end())];
}
