/** The parameters and context of one execution of a scenario. */
import type { StepReport } from '../../chaos/model/run-report.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import type { NatEntry, Target } from '../../base/domain/target.ts';
import type { ProcessIdentity } from '../../base/platform/processes/process-evidence.ts';
import type { LockProtocol } from '../../chaos/protocol/protocol.ts';
import type { Deployment } from '../../chaos/drivers/driver.ts';
import type { UndoJournal } from '../../chaos/recovery/undo-journal.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { workOf, type RunRequest, type RunContext } from './run-request.ts';
import type { Cell } from '../plan/cells.ts';
import { withTimeoutsFor } from '../plan/timeouts.ts';
import { seedOfRound } from '../plan/plan.ts';
import type { ServerDriver } from '../../chaos/drivers/server-driver.ts';
import type { WorkerProxies } from '../workers/worker-proxies.ts';
import type { PreparedWork } from '../work/prepare.ts';

export interface ExecutionRequest {
  readonly scenario: Scenario;
  /** The mutation of a control. Undefined in the main execution. */
  readonly mutation: string | undefined;
  readonly protocol: LockProtocol;
  readonly target: Target;
  /** The server ends with the run. */
  readonly throwaway: boolean;
  /** A custom worker runs in a private network. */
  readonly isIsolated: boolean;
  /** Whether the run has controls. */
  readonly controls: boolean;
  /** The servers that faults may stop, if any. */
  readonly servers: ServerDriver | undefined;
  readonly resourceUrl: string | undefined;
  /** Set for the user's own statements. */
  readonly work?: PreparedWork | undefined;
  readonly seed: string;
  readonly runId: string;
  readonly tool: string;
  /** The output folder. `folderName` is its name in the report. */
  readonly folder: string;
  readonly folderName: string;
}

/** The services that a run provides to its executions. */
export interface ExecutionContext {
  readonly journal: UndoJournal;
  readonly signal: AbortSignal;
  /** Returns the reason why the signal was aborted, if it was. */
  readonly whyEnded: () => string | undefined;
  readonly catalog: ChaosCatalog;
  /** Binds a worker's process group to the throwaway servers. */
  readonly adopt: (group: ProcessIdentity) => void;
  /** Added to the environment of a custom worker. */
  readonly workerEnv?: Readonly<Record<string, string>>;
  /** Opens the private network of a custom worker. @returns the words that precede its command */
  readonly launcherFor?: (proxies: WorkerProxies) => Promise<readonly string[]>;
  /** Receives the members of the lock service, before a worker starts. */
  readonly onMembers?: (members: readonly NatEntry[]) => void;
  /** Resolves when the scenario may begin. */
  readonly onReady: () => Promise<void>;
  readonly onStep: (step: StepReport) => void;
}

export function executionRequest(
  request: RunRequest,
  context: RunContext,
  cell: Cell,
  deployment: Deployment,
  mutation: string | undefined,
): ExecutionRequest {
  const { folder, runId } = context;
  const { tool, resourceUrl, controls, catalog } = request;
  const { protocol } = cell;
  const { lab, recoveryMs = 0 } = { ...deployment.servers?.source };
  const scenario = withTimeoutsFor(cell.scenario, lab ? 0 : recoveryMs, catalog);
  const seed = seedOfRound(request, cell.round);
  const { target, throwaway, servers } = deployment;
  const folderName =
    mutation === undefined ? cell.folderName : `${cell.folderName}/control-${mutation}`;
  return {
    scenario,
    mutation,
    protocol,
    target,
    throwaway,
    isIsolated: request.isIsolated,
    controls,
    servers,
    resourceUrl,
    work: workOf(context, scenario),
    seed,
    runId,
    tool,
    folder: `${folder}/${folderName}`,
    folderName,
  };
}
