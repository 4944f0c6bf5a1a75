/**
 * What the ledger of a resource shows beside the answers that its callers had: a reply that was lost is
 * settled by them, and an attempt of which no caller wrote stands in them alone.
 */
import { fields } from '../model/event-fields.ts';
import type { ObservationRow } from '../model/event-rows.ts';
import type { ExactNumber } from '../model/event-table.ts';
import type { Attempt, Fate, Grant, LockHistory, Operation } from '../model/history.ts';

export interface Ledger {
  /** The row that an operation left there. */
  readonly rowOf: ReadonlyMap<Operation, ObservationRow>;
  /** Rows that no operation of the history explains. */
  readonly alone: readonly ObservationRow[];
}

/** Each row belongs to one operation at most, and each operation has one row at most. */
export function readLedger(lock: LockHistory): Ledger {
  const rowOf = new Map<Operation, ObservationRow>();
  const alone: ObservationRow[] = [];
  const open = new OpenAttempts(lock.attempts);
  for (const row of lock.observations) {
    // The completion of an effect is the same effect again.
    if (row.fact !== 'effect-row' || row.business === 'complete-effect') continue;
    const found = open.take(row);
    if (found === undefined) alone.push(row);
    else rowOf.set(found.operation, row);
  }
  return { rowOf, alone };
}

type Mark = ExactNumber | string | undefined;

/** The first of these that a row tells is what its attempt is looked up by. */
const marks: readonly {
  readonly ofRow: (row: ObservationRow) => Mark;
  readonly ofAttempt: (attempt: Attempt) => Mark;
}[] = [
  { ofRow: (row) => row.exact(fields.fence), ofAttempt: ({ token }) => token },
  { ofRow: (row) => row.effectId, ofAttempt: ({ operation }) => operation.invoke.effectId },
  { ofRow: (row) => row.subject, ofAttempt: ({ operation }) => operation.invoke.subject },
  { ofRow: () => 'any', ofAttempt: () => undefined },
];

/** Attempts that no row has been found for, in their order. */
class OpenAttempts {
  readonly #byMark: readonly ReadonlyMap<Mark, Set<Attempt>>[];

  constructor(attempts: readonly Attempt[]) {
    this.#byMark = marks.map(({ ofAttempt }) => {
      const lists = new Map<Mark, Set<Attempt>>();
      for (const attempt of attempts) {
        const same = lists.get(ofAttempt(attempt));
        if (same === undefined) lists.set(ofAttempt(attempt), new Set([attempt]));
        else same.add(attempt);
      }
      return lists;
    });
  }

  /** The first that explains the row; one that does not tell the mark may be any row's. */
  take(row: ObservationRow): Attempt | undefined {
    const at = marks.findIndex(({ ofRow }) => ofRow(row) !== undefined);
    const lists = this.#byMark[at];
    for (const mark of [marks[at]?.ofRow(row), undefined]) {
      for (const attempt of lists?.get(mark) ?? []) {
        if (!explains(attempt, row)) continue;
        marks.forEach(({ ofAttempt }, other) => {
          this.#byMark[other]?.get(ofAttempt(attempt))?.delete(attempt);
        });
        return attempt;
      }
    }
    return undefined;
  }
}

/** The grant that a row was written under, by its token or its owner. */
export function grantOfRow({ fence, owner }: ObservationRow, lock: LockHistory): Grant | undefined {
  return lock.grants.find((grant) =>
    fence === undefined || grant.fence === undefined
      ? owner !== undefined && grant.owner === owner
      : grant.fence === fence && isSame(grant.owner, owner),
  );
}

/** What became of an attempt, by its answer or else by the ledger. */
export function fateIn({ rowOf }: Ledger, { operation, fate }: Attempt): Fate {
  const row = fate === 'maybe' ? rowOf.get(operation) : undefined;
  if (row === undefined) return fate;
  return row.accepted === false ? 'refused' : 'counted';
}

function explains({ operation: { invoke }, ownerId, fate }: Attempt, row: ObservationRow): boolean {
  const counted = row.accepted !== false;
  return (
    (ownerId === 0 || [0, ownerId].includes(row.id(fields.owner))) &&
    isSame(invoke.effectId, row.effectId) &&
    isSame(invoke.subject, row.subject) &&
    (fate === 'maybe' || counted === (fate === 'counted'))
  );
}

/** What one side does not tell is no difference. */
function isSame(a: string | undefined, b: string | undefined): boolean {
  return a === undefined || b === undefined || a === b;
}
