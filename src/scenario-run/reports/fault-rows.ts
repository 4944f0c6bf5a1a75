/** The reports for people show one cell for each fault of the user's statements, and not each order. */
import { amount } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { CellReport, RunReport } from '../../chaos/model/run-report.ts';
import {
  abortKinds,
  rejectionKinds,
  type HolderRelation,
  type WorkRejection,
} from '../../chaos/model/sql-work.ts';

/** A single shard can have orders without the cell of their fault. */
export function withoutReplays(report: RunReport): RunReport {
  const groups = groupBy(report.cells, ({ replayOf, scenario, column, round }) =>
    [replayOf ?? scenario, column, round].join(),
  );
  const cells = [...groups.values()].flatMap((group) => {
    const lead = group.find(({ replayOf }) => replayOf === undefined);
    const isCovered = ({ replayOf, outcome }: CellReport): boolean =>
      replayOf !== undefined &&
      lead !== undefined &&
      (['passed', lead.outcome].includes(outcome) || lead.outcome === 'failed');
    return group.filter((cell) => !isCovered(cell));
  });
  return { ...report, cells };
}

const relationWords: Readonly<Record<HolderRelation, string>> = {
  turns: 'B follows A',
  overlap: 'two holders',
  crash: 'B takes over',
  alone: 'A keeps the lock',
};

/** Who got the lock when the fault was injected. Undefined if the cell does not show that. */
export function injectionText({ orders, protocol, main }: CellReport): string | undefined {
  if (main?.protection !== undefined) return 'the lock was refused';
  if (orders === undefined || protocol === 'none') return undefined;
  const { relation, tokens } = orders;
  return relationWords[relation] + (tokens.length > 1 ? `, tokens ${tokens.join(' and ')}` : '');
}

/** How the orders were chosen, if that limits or extends the result. */
export function orderNotes(cells: readonly CellReport[]): readonly string[] {
  const orders = cells.flatMap((cell) => cell.orders ?? []);
  const pauseMs = Math.max(0, ...orders.map((one) => one.maxPauseMs ?? one.elapsedMs ?? 0));
  return [
    orders.some(({ isExhaustive }) => !isExhaustive)
      ? 'There are more than 1,000 orderings, so each one that runs interrupts each worker at most once, before any one of its statements or commits.'
      : [],
    pauseMs === 0
      ? []
      : `Pauses of up to ${pauseText(pauseMs)} were simulated, in case your data has deadlines.`,
    orders.some(({ sessionsEnded = 0 }) => sessionsEnded > 0)
      ? 'A worker lost its advisory lock by the end of its session, and stopped at its next statement on that connection.'
      : [],
  ].flat();
}

const dayMs = 86_400_000;

function pauseText(ms: number): string {
  return ms % dayMs === 0 ? amount(ms / dayMs, 'day') : formatDuration(ms);
}

const rejectionWords: Readonly<Record<WorkRejection, string>> = {
  deadlock: 'deadlock',
  serialization: 'serialization failure',
  'duplicate-key': 'duplicate key',
  constraint: 'constraint violation',
  'lock-busy': 'busy lock',
  raised: 'raised error',
};

/** Faults share their orders, so each count is that of the fault with the most. */
export function errorNotes(cells: readonly CellReport[]): readonly string[] {
  const countOf = (kind: WorkRejection): number =>
    Math.max(
      0,
      ...cells.map(
        ({ orders, main }) =>
          orders?.errors?.[kind] ??
          main?.statements?.filter(({ error }) => error === kind).length ??
          0,
      ),
    );
  const seen = rejectionKinds.filter((kind) => countOf(kind) > 0);
  if (seen.length === 0) return [];
  const note = `Your program must handle the errors that the database returned: ${seen.map((kind) => amount(countOf(kind), rejectionWords[kind])).join(', ')}.`;
  const wasNotRetried =
    seen.some((kind) => abortKinds.includes(kind)) &&
    cells.some(({ orders }) => orders?.retries === 0);
  return [
    wasNotRetried
      ? `${note} If it repeats an aborted transaction, test that with resource.retry: 3.`
      : note,
  ];
}
