/** Runs each cell with its controls and retries, at most three executions at a time. */
import { setTimeout as delay } from 'node:timers/promises';
import pLimit, { type LimitFunction } from 'p-limit';
import {
  FencepostError,
  Interrupted,
  PermissionError,
  TargetError,
  expectedError,
} from '../../base/domain/errors.ts';
import type {
  ExecutionReport,
  CellReport,
  ControlReport,
  RunOutcome,
} from '../../chaos/model/run-report.ts';
import type { ControlSpec } from '../../chaos/model/scenario.ts';
import type { Cell } from '../plan/cells.ts';
import { runExecution, type ExecutionResult } from './execution.ts';
import type { Deployment } from '../../chaos/drivers/driver.ts';
import { runDatabaseDeployment } from '../resource/deployment.ts';
import { serverFaultsOf, needsMovableClocks, serversNeeded } from '../plan/require-faults.ts';
import { planControl } from '../plan/plan.ts';
import { type EarlyEnd, interrupted } from '../../chaos/early-end.ts';
import { archiveExecution, saveExecution, prepareExecutionFolder } from './save-execution.ts';
import { keepLogs } from '../../chaos/store/run-folder.ts';
import { progressOf, workOf, type RunContext, type RunRequest } from './run-request.ts';
import { coded, withProblems, isInputError, whyNot } from './problems.ts';
import {
  checksUserState,
  hasUnexpectedViolation,
  retryReasons,
  runsInBatch,
  sharesUserState,
  takesTurns,
} from './scheduling.ts';
import { SetUpQueue } from './set-up-queue.ts';
import type { UndoJournal } from '../../chaos/recovery/undo-journal.ts';
import { cellReasons, judgeCell, judgeControl } from './verdicts.ts';
import { isRunDatabase } from '../../chaos/services/resource/run-database.ts';
import { executionRequest } from './execution-request.ts';
import type { ServerDriver } from '../../chaos/drivers/server-driver.ts';
import { allEnded } from '../../base/domain/deferred.ts';
import { noLockControl } from '../../chaos/model/sql-work.ts';
import { withoutLockService } from '../work/control.ts';
import { isBareInjection } from '../plan/generated-scenarios.ts';
import { executionsAtOnce } from '../plan/parallelism.ts';
import { needsNoWorkers } from '../plan/situation-groups.ts';
import { emptyExecution } from './without-workers.ts';
import { retrySlowSetUp } from './slow-lab.ts';
import { SlowLab } from '../../chaos/lab/server-process.ts';
import { cellHead } from './cell-head.ts';

/** The time for clients of a live service to recover between faults. */
const restMs = 5000;

interface RunServices {
  readonly journal: UndoJournal;
  readonly end: EarlyEnd;
  /** The user's servers, if a fault acts on them. */
  readonly servers: ServerDriver | undefined;
}

export class CellRunner {
  readonly undoFailures: string[] = [];
  /** Input and file errors that prevented cells from running. */
  readonly refusals: Error[] = [];
  readonly #request: RunRequest;
  readonly #context: RunContext;
  readonly #journal: UndoJournal;
  /** Faults affect shared live servers, so executions run one at a time, `restMs` apart. */
  readonly #shared: boolean;
  readonly #executions: LimitFunction;
  readonly #batchExecutions: LimitFunction;
  readonly #userState = pLimit(1);
  #restUntilMs = 0;
  readonly #setUps = new SetUpQueue();
  readonly #end: EarlyEnd;
  readonly #servers: ServerDriver | undefined;
  #failed = false;

  constructor(request: RunRequest, context: RunContext, { journal, end, servers }: RunServices) {
    this.#servers = servers;
    this.#request = request;
    this.#context = context;
    this.#journal = journal;
    this.#shared = request.live !== undefined && takesTurns(request);
    const atOnce = executionsAtOnce(request.scenarios);
    this.#executions = pLimit(takesTurns(request) ? 1 : atOnce);
    this.#batchExecutions = pLimit(atOnce);
    this.#end = end;
  }

  async run(cell: Cell): Promise<CellReport> {
    const { signal } = this.#end;
    let deployment: Deployment | undefined;
    try {
      signal.throwIfAborted();
      if (this.#failed && this.#request.failFast === true) {
        return this.#without(
          cell,
          deployment,
          'inconclusive',
          'not started, because an earlier scenario failed',
        );
      }
      deployment = await this.#open(cell);
      const report = await this.#onDeployment(cell, deployment);
      if (report.outcome !== 'passed')
        keepLogs(this.#context.folder, cell.folderName, deployment.logs);
      return report;
    } catch (error) {
      if (deployment !== undefined)
        keepLogs(this.#context.folder, cell.folderName, deployment.logs);
      const report = this.#notRun(cell, deployment, error);
      if (isInputError(error) && report.outcome === 'inconclusive') this.refusals.push(error);
      return report;
    } finally {
      await deployment?.close();
    }
  }

  /** Adds the control that only replays orders, for which the injection of a fault does not wait. */
  async withReplayedControl(cell: Cell, report: CellReport): Promise<CellReport> {
    const control = cell.scenario.controls.find(({ mutate }) => mutate === noLockControl);
    if (control === undefined || report.main === undefined) return report;
    const replayed = await this.#control(cell, runDatabaseDeployment, control);
    return { ...report, ...this.#judge(report.main, [...report.controls, replayed]) };
  }

  async #open({ column, protocol, scenario }: Cell): Promise<Deployment> {
    const { driver } = this.#context;
    const { signal } = this.#end;
    const { kind } = column;
    if (isRunDatabase(kind)) return runDatabaseDeployment;
    const members = serversNeeded(scenario, this.#request.catalog, protocol.replicas);
    const movableClocks = needsMovableClocks(scenario, this.#request.catalog);
    return {
      servers: this.#servers,
      ...(await driver.open(kind, members, signal, { movableClocks })),
    };
  }

  async #onDeployment(cell: Cell, deployment: Deployment): Promise<CellReport> {
    const [first, ...firstControls] = await this.#firstAttempts(cell, deployment);
    // Retries wait for the first attempts, so that the machine is less busy.
    const main = first && (await this.#retry(cell, deployment, first, undefined));
    const retries = main !== undefined && !hasUnexpectedViolation(main);
    const controls: ControlReport[] = [];
    for (const [index, report] of firstControls.entries()) {
      const control = cell.scenario.controls[index];
      controls.push(
        retries && control !== undefined && report.arm !== undefined
          ? judgeControl(control, await this.#retry(cell, deployment, report.arm, control))
          : report,
      );
    }
    return { ...cellHead(this.#request, cell, deployment), ...this.#judge(main, controls) };
  }

  #judge(
    main: ExecutionReport | undefined,
    controls: readonly ControlReport[],
  ): Pick<CellReport, 'outcome' | 'problems' | 'reasons' | 'main' | 'controls'> {
    const { result: earlyEnd } = this.#end;
    const judged = judgeCell(main, controls, earlyEnd);
    const reasons = judged.outcome === 'inconclusive' ? cellReasons(main, controls, earlyEnd) : [];
    this.#failed ||= judged.outcome === 'failed';
    return { ...judged, reasons, main, controls };
  }

  async #firstAttempts(
    cell: Cell,
    deployment: Deployment,
  ): Promise<readonly [ExecutionReport | undefined, ...ControlReport[]]> {
    const main = this.#unlessEnded(this.#execution(cell, deployment, undefined));
    // Controls damage data on purpose, so they come last.
    if (sharesUserState(cell.scenario, this.#request.resourceUrl)) await main;
    return allEnded([
      main,
      ...cell.scenario.controls.map((control) => this.#control(cell, deployment, control)),
    ]);
  }

  /** Repeats an execution once if the machine disturbed it; otherwise returns `first`. */
  async #retry(
    cell: Cell,
    deployment: Deployment,
    first: ExecutionReport,
    control: ControlSpec | undefined,
  ): Promise<ExecutionReport> {
    const reasons = retryReasons(first, control);
    if (reasons.length === 0 || !this.#mayRetry(cell)) return first;
    const { folder, onNote } = this.#context;
    onNote?.(
      `retrying ${cell.scenario.name} on ${cell.column.name} (${first.arm}) once: ${reasons.join(', ')}`,
    );
    try {
      const firstAttempt = {
        folder: archiveExecution(folder, first),
        reasons,
        problems: first.problems,
      };
      return { ...(await this.#laterExecution(cell, deployment, control)), firstAttempt };
    } catch (error) {
      return withProblems(
        first,
        coded('not-started', this.#notRun(cell, deployment, error).problems),
      );
    }
  }

  #mayRetry({ scenario }: Cell): boolean {
    const { catalog, live, resourceUrl, failFast } = this.#request;
    if (this.#end.signal.aborted || (this.#failed && failFast === true)) return false;
    // The user's servers get only the planned faults.
    if (live !== undefined && serverFaultsOf(scenario, catalog).length > 0) return false;
    // What the first attempt left in the user's data could look like a violation.
    return !checksUserState(scenario, resourceUrl);
  }

  /** Returns undefined if the run ended before the execution began. Other results remain valid. */
  async #unlessEnded(execution: Promise<ExecutionReport>): Promise<ExecutionReport | undefined> {
    try {
      return await execution;
    } catch (error) {
      if (this.#end.result === undefined) throw error;
      return undefined;
    }
  }

  async #control(cell: Cell, deployment: Deployment, control: ControlSpec): Promise<ControlReport> {
    const { mutate } = control;
    const { how, reason } = planControl(control, cell.protocol);
    if (how === 'prevented') {
      return { mutate, result: 'prevented', note: reason ?? '', arm: undefined };
    }
    if (!this.#request.controls) {
      return { mutate, result: 'not-run', note: '--no-controls', arm: undefined };
    }
    const work = workOf(this.#context, cell.scenario);
    try {
      if (work !== undefined && mutate === noLockControl) {
        const replayed = await work.control();
        return cell.protocol.excludes === false
          ? withoutLockService(replayed, cell.scenario)
          : replayed;
      }
      return judgeControl(control, await this.#laterExecution(cell, deployment, control));
    } catch (error) {
      // The result of the main execution remains valid without this control.
      const { problems } = this.#notRun(cell, deployment, error);
      return { mutate, result: 'inconclusive', note: problems.join('; ') };
    }
  }

  /** A control or a retry. It gets new servers if the scenario's faults act on servers. */
  async #laterExecution(
    cell: Cell,
    deployment: Deployment,
    control: ControlSpec | undefined,
  ): Promise<ExecutionReport> {
    if (serversNeeded(cell.scenario, this.#request.catalog) === 0)
      return this.#execution(cell, deployment, control?.mutate);
    const fresh = await this.#open(cell);
    try {
      const report = await this.#execution(cell, fresh, control?.mutate);
      if (control === undefined)
        keepLogs(this.#context.folder, `${report.folder}/attempt-2`, fresh.logs);
      else if (judgeControl(control, report).result !== 'went-red')
        keepLogs(this.#context.folder, report.folder, fresh.logs);
      return report;
    } finally {
      await fresh.close();
    }
  }

  #execution(
    cell: Cell,
    deployment: Deployment,
    mutation: string | undefined,
  ): Promise<ExecutionReport> {
    if (needsNoWorkers(cell)) return Promise.resolve(emptyExecution(cell));
    const changesServers = serversNeeded(cell.scenario, this.#request.catalog) > 0;
    const on = (servers: Deployment): Promise<ExecutionReport> =>
      this.#execute(cell, servers, mutation);
    const execute = (): Promise<ExecutionReport> =>
      this.#inTurn(cell, () => deployment.lend?.(changesServers, on) ?? on(deployment));
    return sharesUserState(cell.scenario, this.#request.resourceUrl)
      ? this.#userState(execute)
      : execute();
  }

  async #execute(
    cell: Cell,
    deployment: Deployment,
    mutation: string | undefined,
  ): Promise<ExecutionReport> {
    await this.#requirePermission();
    const { folder, onNote } = this.#context;
    const request = executionRequest(this.#request, this.#context, cell, deployment, mutation);
    prepareExecutionFolder(request.folder);
    let isSettingUp = true;
    const attempt = (): Promise<ExecutionResult> =>
      this.#setUps.run((onReady) =>
        runExecution(request, {
          journal: this.#journal,
          signal: this.#end.signal,
          whyEnded: () => this.#end.result?.problem,
          catalog: this.#request.catalog,
          adopt: (group) => {
            deployment.adopt(group);
          },
          onReady: () => {
            isSettingUp = false;
            return onReady();
          },
          onStep: progressOf(this.#context, cell, mutation ?? 'main'),
        }),
      );
    const result = await retrySlowSetUp(attempt, {
      isSettingUp: () => isSettingUp && deployment.throwaway && !this.#end.signal.aborted,
      hasUserResource: this.#request.resourceUrl !== undefined,
      onRetry: (reason) => onNote?.(`retrying the setup of ${cell.scenario.name}: ${reason}`),
    });
    this.undoFailures.push(...result.undoFailures);
    const left = result.undoFailures.map((failure) => `not undone: ${failure}`);
    return saveExecution(
      folder,
      withProblems(result.report, coded('undo-failed', left)),
      result.history,
    );
  }

  /** On a live cluster, the turn comes when it is whole, and never after an undo has failed. */
  #inTurn<T>({ scenario }: Cell, work: () => Promise<T>): Promise<T> {
    // `runCells` finishes these before it begins any server fault.
    const onlyWaits =
      isBareInjection(scenario) && serverFaultsOf(scenario, this.#request.catalog).length === 0;
    const isInBatch = runsInBatch(scenario, this.#request);
    const turn = async (): Promise<T> => {
      const { signal } = this.#end;
      const leftMs = this.#restUntilMs - performance.now();
      if (leftMs > 0 && !isInBatch && this.#servers?.failure === undefined)
        await delay(leftMs, undefined, { signal });
      await this.#servers?.admit(signal).catch(expectedError);
      const failure = this.#servers?.failure ?? this.undoFailures[0];
      if (this.#shared && failure !== undefined) this.#end.stop(failure);
      signal.throwIfAborted();
      return work().finally(() => {
        if (this.#shared && serverFaultsOf(scenario, this.#request.catalog).length > 0)
          this.#restUntilMs = performance.now() + restMs;
      });
    };
    if (onlyWaits) return turn();
    return (isInBatch ? this.#batchExecutions : this.#executions)(turn);
  }

  async #requirePermission(): Promise<void> {
    const leftMs = await this.#context.permittedMs?.();
    if (leftMs === undefined) return;
    this.#end.permitFor(leftMs);
    this.#end.signal.throwIfAborted();
  }

  /** Reports a cell that could not run. Rethrows unexpected errors. */
  #notRun(cell: Cell, deployment: Deployment | undefined, error: unknown): CellReport {
    const earlyEnd = this.#end.result ?? (error instanceof Interrupted ? interrupted : undefined);
    if (earlyEnd !== undefined)
      return this.#without(cell, deployment, earlyEnd.outcome, earlyEnd.problem);
    const unreachable = error instanceof TargetError || error instanceof PermissionError;
    if (!unreachable && !isInputError(error)) throw error;
    const outcome = unreachable && !(error instanceof SlowLab) ? 'unreachable' : 'inconclusive';
    const errorCode = error instanceof FencepostError ? error.code : undefined;
    return { ...this.#without(cell, deployment, outcome, whyNot(error)), errorCode };
  }

  #without(
    cell: Cell,
    deployment: Deployment | undefined,
    outcome: RunOutcome,
    problem: string,
  ): CellReport {
    const head = cellHead(this.#request, cell, deployment);
    const reasons = outcome === 'inconclusive' ? cellReasons(undefined, [], this.#end.result) : [];
    return { ...head, outcome, problems: [problem], reasons, main: undefined, controls: [] };
  }
}
