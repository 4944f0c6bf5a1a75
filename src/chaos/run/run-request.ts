/** What a run is asked to do, and what it is given for it. */
import type { StepReport } from '../../domain/run/run-report.ts';
import type { Target } from '../../domain/target.ts';
import type { CellRequest } from './cells.ts';
import type { Driver } from '../drivers/driver.ts';
import type { HealSecrets } from '../recovery/heal.ts';
import type { Environment } from '../recovery/undo-journal.ts';

export interface RunRequest extends CellRequest {
  readonly seed: string;
  /** Give each round of a repeated scenario a seed of its own. Default: all have the same. */
  readonly varySeed?: boolean;
  readonly controls: boolean;
  /** Begin no further cell once one has failed. */
  readonly failFast?: boolean;
  readonly resourceUrl: string | undefined;
  /** Version of this program. */
  readonly tool: string;
}

export interface RunContext {
  readonly driver: Driver;
  /** The one target of a live run, which it marks as its own; undefined: each cell has servers. */
  readonly target?: Target | undefined;
  readonly runId: string;
  /** Made before; every file of the run goes there. */
  readonly folder: string;
  readonly env: Environment;
  /** For the watchdog, should this process be killed. */
  readonly secrets: HealSecrets;
  /** Ctrl-C. */
  readonly signal: AbortSignal;
  /** When everything is undone and the rest left out; undefined: never. */
  readonly deadlineMs?: number | undefined;
  /** Asks for how long faults may still act on servers that are not ours, 0: no more; before each execution. */
  readonly permittedMs?: () => Promise<number>;
  readonly onProgress: (progress: Progress) => void;
  /** What the user should know of the run besides its report. */
  readonly onNote?: (note: string) => void;
}

/** One step of one execution came to its end. */
export interface Progress {
  readonly scenario: string;
  readonly column: string;
  readonly execution: string;
  readonly done: number;
  readonly total: number;
  readonly step: StepReport;
}
