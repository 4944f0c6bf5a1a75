/** Evaluates the audit checks, scenarios and signed answer of a point. */
import { severities } from '../../domain/audit/audit-report.ts';
import type {
  Answer,
  SavedAudit,
  PointSources,
  SourceResult,
} from '../../domain/audit/checklist.ts';
import { isPast } from '../../domain/day.ts';
import type { AppReport, SourceChange, TestedSource } from '../../domain/run/app-report.ts';
import type { CellReport, RunReport } from '../../domain/run/run-report.ts';
import { staleText } from './staleness.ts';
import { newestFirst } from '../../domain/run/shard.ts';

export interface SavedRun extends RunReport {
  /** Names of the scenarios that ran the team's own program. */
  readonly customWorkerScenarios: readonly string[];
}

/** The saved audits and runs, and the current time. */
export interface SavedEvidence {
  readonly audits: readonly SavedAudit[];
  readonly runs: readonly SavedRun[];
  readonly tests?: readonly AppReport[];
  /** Compares the code that a test ran with the current files. */
  readonly changeSince?: ((source: TestedSource) => SourceChange | undefined) | undefined;
  /** Whether `fencepost test` would find its default file. */
  readonly hasAppFile?: boolean;
  readonly nowMs: number;
}

/** The latest result of one check for each target. */
export function checkResults(
  id: string,
  { maxAgeMs }: PointSources,
  { audits, nowMs }: SavedEvidence,
): readonly SourceResult[] {
  const newest = new Map<string, SavedAudit>();
  for (const audit of [...audits].sort((a, b) => a.at.localeCompare(b.at))) {
    if (audit.checks.some((check) => check.id === id)) newest.set(audit.target, audit);
  }
  if (newest.size === 0) {
    const next = 'pass a report with --audit';
    return [
      {
        source: `check ${id}`,
        state: 'missing',
        text: 'no audit result',
        next,
        absent: true,
        need: { kind: 'check', name: id },
      },
    ];
  }
  return [...newest.values()].map((audit) => checkResult(id, audit, maxAgeMs, nowMs));
}

function checkResult(id: string, audit: SavedAudit, maxAgeMs: number, nowMs: number): SourceResult {
  const source = `check ${id} on ${audit.target}`;
  const check = audit.checks.find((one) => one.id === id);
  if (check === undefined)
    return { source, state: 'missing', text: 'the audit report has no result for this check' };
  const { state, text, severity } = check;
  const next = `fencepost audit explain ${id}`;
  const counts = severities.indexOf(severity) >= severities.indexOf(audit.failOn);
  const tooOld = staleText(audit.at, maxAgeMs, nowMs);
  if (state === 'fail' && counts) return { source, state: 'contradicted', text, next };
  if (tooOld !== undefined)
    return {
      source,
      state: 'stale',
      text: tooOld,
      next: 'repeat the audit',
      need: { kind: 'check', name: id },
    };
  if (state === 'fail')
    return {
      source,
      state: 'below-threshold',
      text: `${text} (severity ${severity}, --fail-on ${audit.failOn})`,
      next,
    };
  if (state === 'unknown') return { source, state: 'unknown', text, next };
  if (state === 'not-applicable') return { source, state: 'idle', text };
  return { source, state: 'ok', text };
}

/** The newest run of a scenario, over all its columns or one. */
export function scenarioResult(
  named: string,
  { maxAgeMs }: PointSources,
  { runs, nowMs }: SavedEvidence,
): SourceResult {
  const source = `scenario ${named}`;
  const [name = '', column] = named.split('@');
  const matrix = column === undefined ? '' : ` --matrix ${column}`;
  const next = `fencepost run ${name} --lab${matrix}`;
  const need = { kind: 'scenario', name, column } as const;
  const found = newestRun(named, runs);
  if (found === undefined)
    return { source, state: 'missing', text: 'no saved run', next, absent: true, need };
  const { run, cells } = found;
  const bad = cells.filter(({ outcome }) => outcome !== 'passed');
  const text = `${cells.map(({ column, outcome }) => `${column} ${outcome}`).join(', ')} in run ${run.runId}`;
  const report = `fencepost report ${run.runId}`;
  if (bad.some(({ outcome }) => outcome === 'failed')) {
    return { source, state: 'contradicted', text, next: report };
  }
  const tooOld = staleText(run.startedAt, maxAgeMs, nowMs);
  if (tooOld !== undefined) return { source, state: 'stale', text: tooOld, next, need };
  // A signed answer cannot replace an inconclusive run.
  const [shardProblem] = run.merged?.problems ?? [];
  if (shardProblem !== undefined)
    return { source, state: 'missing', text: shardProblem.message, next: report, need };
  if (bad.length > 0) return { source, state: 'missing', text, next: report, need };
  if (run.customWorkerScenarios.includes(name)) return { source, state: 'ok', text };
  return { source, state: 'idle', text: `${text}, with built-in workers instead of your code` };
}

/** Whether one of the point's scenarios passed with the team's worker, and all `invariants` held. */
export function provenByCustomWorker(
  invariants: readonly string[],
  { scenarios }: PointSources,
  { runs }: SavedEvidence,
): boolean {
  return passedCustomCells(scenarios, runs).some((cell) =>
    invariants.every((invariant) => held(cell, invariant)),
  );
}

function passedCustomCells(
  scenarios: readonly string[],
  runs: readonly SavedRun[],
): readonly CellReport[] {
  return scenarios
    .flatMap((named) => newestRun(named, runs) ?? [])
    .filter(({ run }) => (run.merged?.problems ?? []).length === 0)
    .flatMap(({ run, cells }) =>
      cells.filter(({ scenario }) => run.customWorkerScenarios.includes(scenario)),
    )
    .filter(({ outcome }) => outcome === 'passed');
}

interface ScenarioRun {
  readonly run: SavedRun;
  readonly cells: readonly CellReport[];
}

function newestRun(named: string, runs: readonly SavedRun[]): ScenarioRun | undefined {
  const [scenario = '', column] = named.split('@');
  return runs
    .map((run) => ({
      run,
      cells: run.cells.filter(
        (cell) => cell.scenario === scenario && (column === undefined || cell.column === column),
      ),
    }))
    .filter(({ cells }) => cells.length > 0)
    .sort((a, b) => newestFirst(a.run, b.run))[0];
}

/** The conditions that fault tests must cover, each with a predicate on a cell. */
const coverage: Readonly<Record<string, (cell: CellReport) => boolean>> = {
  pause: (cell) => proven(cell, 'pause'),
  expiry: (cell) => held(cell, 'takeover'),
  takeover: (cell) => held(cell, 'takeover'),
  resumption: (cell) => proven(cell, 'pause') && held(cell, 'no-stale-write-accepted'),
  failover: (cell) =>
    ['lose-primary', 'change-leader', 'failover', 'partition'].some((fault) => proven(cell, fault)),
};

/** Reports whether the listed runs cover pause, expiry, takeover, resumption and failover. */
export function coverageResult(
  { scenarios }: PointSources,
  { runs }: SavedEvidence,
): SourceResult | undefined {
  if (scenarios.length === 0) return undefined;
  const cells = passedCustomCells(scenarios, runs);
  const lacking = Object.entries(coverage)
    .filter(([, shows]) => !cells.some(shows))
    .map(([name]) => name);
  const source = 'coverage of the runs';
  if (lacking.length === 0) return { source, state: 'ok', text: Object.keys(coverage).join(', ') };
  const text = `no listed run of your own worker covers ${lacking.join(', ')}`;
  return {
    source,
    state: 'unknown',
    text,
    next: 'list a scenario that covers it, or add a signed answer to the checklist',
  };
}

function proven({ main }: CellReport, fault: string): boolean {
  return main?.faults.some((one) => one.fault === fault && one.proven) ?? false;
}

function held({ main }: CellReport, invariant: string): boolean {
  return (
    main?.invariants.some((one) => one.invariant === invariant && one.verdict === 'held') ?? false
  );
}

/** The placeholders in a new checklist. */
export const exampleAnswer = { who: 'Your Name', text: 'What you checked, and the result' };

export function answerResult(answer: Answer, nowMs: number): SourceResult {
  const { who, when, expires, text, link, satisfied } = answer;
  const words = `${text} (${when}${link === undefined ? '' : `, ${link}`})`;
  if (satisfied && (who === exampleAnswer.who || text === exampleAnswer.text)) {
    const next = 'replace the example values of who and text';
    return {
      source: who,
      state: 'missing',
      text: 'the checklist answer still contains the example values',
      next,
    };
  }
  if (isPast(expires, nowMs)) {
    const next = 'review the answer and sign it again';
    return { source: who, state: 'stale', text: `expired on ${expires}: ${words}`, next };
  }
  return { source: who, state: satisfied ? 'ok' : 'contradicted', text: words };
}
