/** The parameters and context of a run. */
import type { RunDeadline } from '../../chaos/early-end.ts';
import type { StepReport } from '../../chaos/model/run-report.ts';
import type { Target } from '../../base/domain/target.ts';
import type { Cell, CellRequest } from '../plan/cells.ts';
import type { DeploymentDriver } from '../../chaos/drivers/driver.ts';
import type { HealSecrets } from '../../chaos/recovery/secrets.ts';
import type { Environment } from '../../base/domain/env.ts';
import type { ServerSource } from '../../chaos/drivers/server-source.ts';
import type { PreparedWork } from '../work/prepare.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';

export interface RunRequest extends CellRequest {
  readonly seed: string;
  /** Use a different seed for each round. Default: false. */
  readonly varySeed?: boolean;
  readonly controls: boolean;
  /** A custom worker runs in a private network. */
  readonly isIsolated: boolean;
  /** Begin no further cell once one has failed. */
  readonly failFast?: boolean;
  readonly resourceUrl: string | undefined;
  /** Version of this program. */
  readonly tool: string;
}

export interface RunContext {
  readonly driver: DeploymentDriver;
  /** The live target, on which the run holds its marker. Undefined in the lab. */
  readonly target?: Target | undefined;
  /** Its servers, if a fault acts on them. */
  readonly servers?: ServerSource | undefined;
  /** The databases of the scenarios that have the user's own statements, by scenario name. */
  readonly works?: ReadonlyMap<string, PreparedWork>;
  readonly runId: string;
  /** An existing folder for all files of the run. */
  readonly folder: string;
  readonly env: Environment;
  /** For the watchdog, in case this process is killed. */
  readonly secrets: HealSecrets;
  /** Ctrl-C. */
  readonly signal: AbortSignal;
  /** The time limit, after which the run undoes its changes and skips the remaining work. */
  readonly deadline?: RunDeadline;
  /** Set if the preparation of the statements counts as part of the run. */
  readonly startedAt?: Date;
  /**
   * Returns the remaining permission time for live server faults, or 0. Called before each
   * execution.
   */
  readonly permittedMs?: () => Promise<number>;
  readonly onProgress: (progress: StepProgress) => void;
  /** Receives notices that are not part of the report. */
  readonly onNote?: (note: string) => void;
}

/** Reported when a step finishes. */
export interface StepProgress {
  readonly scenario: string;
  readonly column: string;
  readonly execution: string;
  readonly done: number;
  readonly total: number;
  readonly step: StepReport;
}

export function workOf({ works }: RunContext, { resource }: Scenario): PreparedWork | undefined {
  return resource.work && works?.get(resource.work.scenario);
}

/** Returns the handler that counts and reports the finished steps of one execution. */
export function progressOf(
  { onProgress }: RunContext,
  { scenario, column }: Cell,
  execution: string,
): (step: StepReport) => void {
  const where = { scenario: scenario.name, column: column.name, execution };
  let done = 0;
  return (step) => {
    done += 1;
    onProgress({ ...where, done, total: scenario.steps.length, step });
  };
}
