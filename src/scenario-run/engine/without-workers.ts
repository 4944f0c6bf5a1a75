/** The execution of a fault that has no lock service to act on. Its orders are all that runs. */
import { amount } from '../../base/domain/amount.ts';
import type { ExecutionReport, FaultReport } from '../../chaos/model/run-report.ts';
import { sessionEnded } from '../../chaos/model/sql-work.ts';
import type { Cell } from '../plan/cells.ts';
import type { SituationGroup } from '../plan/situation-groups.ts';
import type { PlayedOrder } from './group-plan.ts';
import { HistoryRecorder } from '../../locks/history/recorder.ts';
import { seedOfRound } from '../plan/plan.ts';
import { saveExecution } from './save-execution.ts';
import type { RunContext, RunRequest } from './run-request.ts';

/** The orders add the invariants, the statements and the fault. */
export function emptyExecution({ folderName }: Cell): ExecutionReport {
  return {
    arm: 'main',
    folder: folderName,
    tookMs: 0,
    steps: [],
    faults: [],
    invariants: [],
    problems: [],
    schedulerLagMs: 0,
    grants: [],
  };
}

/** Adds the fault to the report. The history has only that fault, because there is no operation on a lock. */
export function saveReplay(
  group: SituationGroup,
  report: ExecutionReport,
  played: readonly PlayedOrder[],
  { request, context }: { readonly request: RunRequest; readonly context: RunContext },
): ExecutionReport {
  const { scenario, round } = group.lead;
  const header = {
    runId: context.runId,
    scenario: scenario.name,
    tool: request.tool,
    seed: seedOfRound(request, round),
    clock: 'host-monotonic',
  };
  const recorder = new HistoryRecorder(header, process.hrtime.bigint());
  const faults = replayedFaults(group, played);
  for (const { id: faultId, fault, target, evidence } of faults) {
    const event = {
      process: 'runner',
      source: 'driver',
      kind: 'fault',
      fault,
      faultId,
      target,
    } as const;
    recorder.record({ ...event, phase: 'begin', evidence: [] });
    recorder.record({ ...event, phase: 'end', evidence });
  }
  return saveExecution(context.folder, { ...report, faults }, recorder.history());
}

function replayedFaults(
  { situation: { fault } }: SituationGroup,
  played: readonly PlayedOrder[],
): readonly FaultReport[] {
  if (fault === undefined) return [];
  const ran = [...new Set(played.map(({ result }) => result))].filter(
    ({ taken }) => new Set(taken).size > 1,
  );
  const ended = ran.filter(({ statements }) =>
    statements.some(({ result }) => result === sessionEnded),
  );
  const sessions =
    ended.length === 0 ? '' : `; in ${ended.length}, the first lost its advisory lock`;
  const proven = ran.length > 0;
  const evidence = {
    source: 'runner',
    fact: `the database answered a second worker in ${amount(ran.length, 'ordering')} of this fault${sessions}`,
    proves: 'the fault was applied to the statements',
    holds: proven,
  };
  return [
    {
      id: `A-${fault}`,
      fault,
      target: 'A',
      beganAtMs: 0,
      endedAtMs: 0,
      proven,
      evidence: [evidence],
    },
  ];
}
