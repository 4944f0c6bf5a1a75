/** Gives the stored report of a run, from any release, the shape of today's. Its seal must be checked first. */
import { coreSituations } from '../model/core.ts';
import type { RunEvent } from '../model/run-event.ts';
import type { CellReport, ExecutionReport, RunReport } from '../model/run-report.ts';

interface StoredExecution extends ExecutionReport {
  /** Up to 0.10.0: the steps that were reached, with their results. */
  readonly timeline?: readonly { atMs: number; text: string; result: string }[];
}

export function migrateRunReport(stored: RunReport): RunReport {
  const cells = stored.cells.map(({ ...cell }) => {
    if (cell.main) cell.main = migrateExecution(cell.main);
    cell.controls = cell.controls.map((one) =>
      one.arm ? { ...one, arm: migrateExecution(one.arm) } : one,
    );
    if (stored.isCore) cell.hasLeader ??= showsLeader(stored, cell);
    return cell;
  });
  return { ...stored, cells };
}

/** Before there were events, only the timeline told what happened. It does not name the workers. */
function migrateExecution({ timeline = [], ...stored }: StoredExecution): ExecutionReport {
  if (stored.events !== undefined || stored.statements !== undefined) return withValues(stored);
  const events = timeline.map(({ atMs, text, result }): RunEvent => ({
    kind: 'note',
    worker: '',
    text,
    reply: result,
    atMs,
    position: 0,
  }));
  return { ...stored, events };
}

/** The first reports with statements recorded only the worker and the token. */
function withValues(execution: ExecutionReport): ExecutionReport {
  const statements = execution.statements?.map((one) => ({
    values: { worker: `'${one.worker}'`, ...(one.fence !== null && { fence: one.fence }) },
    ...one,
  }));
  return statements ? { ...execution, statements } : execution;
}

/** Up to 0.10.0, only a change of leader that ran, or lacked permission, shows that there was one. */
function showsLeader({ cells, notApplicable }: RunReport, { column }: CellReport): boolean {
  const { fault, scenario: name } = coreSituations['change-leader'];
  return [...cells, ...notApplicable.filter(({ lacksPermission }) => lacksPermission)].some(
    (one) => one.column === column && (one.scenario === name || one.scenario.endsWith(`.${fault}`)),
  );
}
