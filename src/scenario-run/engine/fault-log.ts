/**
 * Tracks an execution's faults with their journal entries and evidence. Ends them in reverse order.
 */
import { FaultNotApplied, FencepostError, errorMessage } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import type { EvidenceReport, FaultReport } from '../../chaos/model/run-report.ts';
import type { Step } from '../../chaos/model/scenario.ts';
import type { Actor } from '../workers/actor.ts';
import type { BypassCheck } from './bypass-check.ts';
import type { Fault, FaultContext } from '../faults/fault.ts';
import type { SharedFaultContext } from '../../chaos/server-faults/system-fault.ts';
import { type ActiveFault, isAcross, type SideOf } from '../../chaos/server-faults/fault.ts';
import type { HistoryRecorder } from '../../locks/history/recorder.ts';
import type { UndoJournal } from '../../chaos/recovery/undo-journal.ts';
import type { FindFault } from '../faults/catalog.ts';
import { participantOf } from '../faults/participant.ts';
import type { ResultMessage } from '../workers/worker-protocol.ts';
import { stringToText } from '../../base/domain/text.ts';
import { isProven } from '../../chaos/result/proof.ts';

type FaultStep = Step & { kind: 'fault' };

interface Entry {
  readonly step: FaultStep;
  readonly active: ActiveFault;
  readonly journalIds: readonly number[];
  readonly timer: NodeJS.Timeout;
  readonly proxyEvidence: () => readonly Evidence[];
  report: FaultReport;
}

export interface FaultLogOptions {
  readonly recorder: HistoryRecorder;
  readonly journal: UndoJournal;
  readonly findFault: FindFault;
  readonly context: SharedFaultContext;
  readonly bypass?: BypassCheck;
  readonly actors?: readonly Actor[];
  readonly signal: AbortSignal;
}

export class FaultLog {
  /** The workers whose leases a fault on the servers may have ended. */
  readonly exposedWorkers: string[] = [];
  readonly #options: FaultLogOptions;
  readonly #entries = new Map<string, Entry>();
  readonly #finished: FaultReport[] = [];
  readonly #failures: string[] = [];

  constructor(options: FaultLogOptions) {
    this.#options = options;
  }

  /** All faults so far, by start time. */
  reports(): readonly FaultReport[] {
    return [...this.#finished, ...[...this.#entries.values()].map(({ report }) => report)].sort(
      (a, b) => a.beganAtMs - b.beganAtMs,
    );
  }

  /** Distinct error messages of the faults that could not be ended. */
  get failures(): readonly string[] {
    return [...this.#failures];
  }

  /** The steps of the active faults, including faults that could not be ended. */
  get active(): ReadonlyMap<string, FaultStep> {
    return new Map([...this.#entries].map(([id, { step }]) => [id, step]));
  }

  /**
   * What protects the lock, if an acquire that failed with this result waited for a replica in vain.
   * @param grantedAtMs when a worker last acquired. A grant during the fault was not protected.
   */
  protection(
    { code = '', detail = '' }: ResultMessage,
    grantedAtMs = -Infinity,
  ): string | undefined {
    const hold = [...this.#entries.values()].find(({ step }) =>
      ['hold-replication', 'partition'].includes(step.fault),
    );
    if (hold === undefined || grantedAtMs > hold.report.beganAtMs) return undefined;
    if (this.#options.context.protocol.shortfallCodes?.includes(code) !== true) return undefined;
    return `WAIT protected the lock: ${stringToText(detail)}. It does not if one replica confirms the lock and another is promoted`;
  }

  /** Injects a step's fault. It lasts until `end` or `endAll`, or for `lifetimeMs`. */
  async begin(step: FaultStep, actor: Actor, lifetimeMs: number): Promise<FaultReport> {
    const { recorder, journal, findFault, context: logContext, signal, bypass } = this.#options;
    const fault = findFault(step.fault);
    if (fault === undefined) {
      throw new FencepostError(`unknown fault "${step.fault}"`, { code: 'unknown-fault' });
    }
    const journalIds: number[] = [];
    const startedAtMs = recorder.reportMs();
    const beginning = new Beginning(signal);
    const active = await this.#act(journalIds, fault, {
      ...logContext,
      id: step.id,
      worker: participantOf(actor.handle, actor.proxies),
      get owner() {
        return actor.owner;
      },
      options: step.options,
      disconnectOthers: () => {
        for (const other of this.#options.actors ?? []) if (other !== actor) disconnect(other);
      },
      divideClients: (sideOf) => {
        for (const one of this.#options.actors ?? [actor]) divide(one, sideOf, one === actor);
      },
      lifetimeMs,
      nowNs: () => recorder.nowNs(),
      record: (event) => void recorder.record(event),
      willDo: (what, undo) => {
        const journalId = journal.will(what, undo);
        journalIds.push(journalId);
        return journal.flush(journalId);
      },
      signal: beginning.signal,
    }).finally(() => {
      beginning.isOver();
    });
    // A server is down while its command runs, which can take long.
    const isOutage = fault.kind === 'lasting' && fault.actions !== undefined;
    const report = this.#recordBegin(step, active, isOutage ? startedAtMs : recorder.reportMs());
    if (fault.endsLeases) this.exposedWorkers.push(actor.id);
    const timer = setTimeout(() => {
      this.#outlived(step.id, lifetimeMs).catch((error: unknown) => {
        if (this.#entries.has(step.id)) this.#fail(step.id, error);
      });
    }, lifetimeMs);
    // A lost write concerns the proxy to the resource, which only the worker uses.
    const checked = fault.needsProxies === true && step.options['of'] !== 'write';
    const proxyEvidence = (): readonly Evidence[] =>
      checked && bypass !== undefined ? [bypass.evidence(actor, recorder.nowNs())] : [];
    this.#entries.set(step.id, { step, proxyEvidence, active, journalIds, timer, report });
    return fault.kind === 'instant' || active.isDue === true ? this.end(step.id) : report;
  }

  /**
   * Waits for the full effect of the faults of other workers, such as an election.
   * @param worker the one that acts next, if any
   * @returns the new evidence
   */
  async settle(worker: string | undefined): Promise<readonly EvidenceReport[]> {
    const added: EvidenceReport[] = [];
    for (const entry of this.#entries.values()) {
      const { step, active, report } = entry;
      if (step.worker === worker || active.settle === undefined) continue;
      const evidence = (await active.settle()).map((one) => toReport(one, this.#options.recorder));
      entry.report = { ...report, evidence: [...report.evidence, ...evidence] };
      added.push(...evidence);
    }
    return added;
  }

  /** Whether a fault keeps this worker from every quorum. */
  strands(worker: string): boolean {
    return [...this.#entries.values()].some(
      ({ step, active }) => step.worker === worker && active.strandsWorker === true,
    );
  }

  /**
   * Ends one fault and proves that it lasted.
   * @throws {FencepostError} if it is not active
   */
  async end(id: string, extra: readonly Evidence[] = []): Promise<FaultReport> {
    const entry = this.#entries.get(id);
    if (entry === undefined) {
      throw new FencepostError(`fault ${id} has ended already`, { code: 'fault-ended' });
    }
    clearTimeout(entry.timer);
    const evidence = [...extra, ...(await entry.active.end()), ...entry.proxyEvidence()];
    const { recorder, journal } = this.#options;
    // A concurrent call may have ended the same fault.
    if (!this.#entries.delete(id)) {
      throw new FencepostError(`fault ${id} has ended already`, { code: 'fault-ended' });
    }
    for (const journalId of entry.journalIds) journal.done(journalId);
    recorder.record({ ...eventOf(entry.step, entry.active), phase: 'end', evidence });
    const report = {
      ...entry.report,
      endedAtMs: recorder.reportMs(),
      ...(entry.active.isolation && { isolation: entry.active.isolation() }),
      evidence: [...entry.report.evidence, ...evidence.map((one) => toReport(one, recorder))],
    };
    this.#finished.push({ ...report, proven: isProven(report.evidence) });
    return { ...report, proven: isProven(report.evidence) };
  }

  /**
   * Ends all active faults, latest first. A fault that cannot be ended stays in the journal and
   * does not block the others.
   * @returns the error messages
   */
  async endAll(): Promise<readonly string[]> {
    const failed: string[] = [];
    for (const id of [...this.#entries.keys()].reverse()) {
      try {
        await this.end(id);
      } catch (error) {
        // It is not an error if the lifetime timer ended the fault first.
        if (this.#entries.has(id)) failed.push(this.#fail(id, error));
      }
    }
    return failed;
  }

  /** A fault that could not act at all leaves nothing to undo. */
  async #act(journalIds: number[], fault: Fault, context: FaultContext): Promise<ActiveFault> {
    try {
      return await fault.begin(context);
    } catch (error) {
      if (error instanceof FaultNotApplied) {
        for (const journalId of journalIds) this.#options.journal.done(journalId);
      }
      throw error;
    }
  }

  #fail(id: string, error: unknown): string {
    const why = errorMessage(error);
    const failure = `fault ${id} could not be ended: ${why}`;
    if (!this.#failures.includes(failure)) this.#failures.push(failure);
    return failure;
  }

  /** Records a fault that was observed instead of injected, such as an expiry. */
  observed(id: string, fault: string, target: string, evidence: readonly Evidence[]): FaultReport {
    const { recorder } = this.#options;
    const event = { kind: 'fault', process: 'observer', source: 'service', faultId: id } as const;
    recorder.record({ ...event, fault, target, phase: 'begin', evidence: [] });
    recorder.record({ ...event, fault, target, phase: 'end', evidence });
    const atMs = recorder.reportMs();
    const reports = evidence.map((one) => toReport(one, recorder));
    const report: FaultReport = {
      id,
      fault,
      target,
      beganAtMs: atMs,
      endedAtMs: atMs,
      proven: isProven(reports),
      evidence: reports,
    };
    this.#finished.push(report);
    return report;
  }

  #recordBegin(step: FaultStep, active: ActiveFault, beganAtMs: number): FaultReport {
    const { recorder } = this.#options;
    const { evidence, target } = active;
    recorder.record({ ...eventOf(step, active), phase: 'begin', evidence });
    return {
      id: step.id,
      fault: step.fault,
      target,
      beganAtMs,
      endedAtMs: undefined,
      proven: false,
      evidence: evidence.map((one) => toReport(one, recorder)),
    };
  }

  /** Ends a fault that exceeded its lifetime, and marks it as unproven. */
  async #outlived(id: string, lifetimeMs: number): Promise<void> {
    if (!this.#entries.has(id)) return;
    await this.end(id, [
      {
        source: 'runner',
        atNs: this.#options.recorder.nowNs(),
        fact: `ended after its lifetime of ${lifetimeMs} ms, before the step that ends it`,
        proves: 'the fault lasted as long as the scenario requires',
        holds: false,
      },
    ]);
  }
}

/** Forwards an abort only until the fault has begun, so that its undo is never interrupted. */
class Beginning {
  readonly #controller = new AbortController();
  readonly #run: AbortSignal;
  readonly #pass = (): void => {
    this.#controller.abort(this.#run.reason);
  };

  constructor(run: AbortSignal) {
    this.#run = run;
    if (run.aborted) this.#pass();
    else run.addEventListener('abort', this.#pass, { once: true });
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  isOver(): void {
    this.#run.removeEventListener('abort', this.#pass);
  }
}

function disconnect({ proxies }: Actor): void {
  for (const proxy of proxies.service) {
    proxy.halve();
    proxy.closeHalves();
  }
}

function divide({ proxies }: Actor, sideOf: SideOf | undefined, isIsolated: boolean): void {
  for (const proxy of proxies.service) proxy.refuse(isAcross(sideOf, proxy.upstream, isIsolated));
}

function eventOf(step: FaultStep, { target }: ActiveFault) {
  const { fault, id: faultId } = step;
  return { kind: 'fault', process: 'nemesis', source: 'driver', fault, faultId, target } as const;
}

function toReport(
  { source, atNs, fact, proves, holds }: Evidence,
  recorder: HistoryRecorder,
): EvidenceReport {
  const atMs = atNs === undefined ? undefined : recorder.reportMs(atNs);
  return { source, atMs, fact, proves, holds };
}
