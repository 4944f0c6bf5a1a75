/**
 * Matches a resource's ledger to the operations. The ledger resolves lost replies and shows
 * attempts that no caller recorded.
 */
import { groupBy } from '../../base/domain/group-by.ts';
import type { TimedEvent } from '../../locks/history/model/timed-events.ts';
import type {
  Attempt,
  Fate,
  HistoryGrant,
  IndexedLock,
  Operation,
} from '../../locks/history/model/history.ts';

export interface Ledger {
  /** The ledger row that each operation wrote. */
  readonly rowOf: ReadonlyMap<Operation, TimedEvent<'observation'>>;
  /** Rows that no operation of the history explains. */
  readonly alone: readonly TimedEvent<'observation'>[];
}

/** Each row belongs to one operation at most, and each operation has one row at most. */
export function readLedger(lock: IndexedLock): Ledger {
  const rowOf = new Map<Operation, TimedEvent<'observation'>>();
  const alone: TimedEvent<'observation'>[] = [];
  const open = new OpenAttempts(lock.attempts);
  for (const row of lock.observations) {
    // Completing an effect is not a second effect.
    if (row.fact !== 'effect-row' || row.business === 'complete-effect') continue;
    const found = open.take(row);
    if (found === undefined) alone.push(row);
    else rowOf.set(found.operation, row);
  }
  return { rowOf, alone };
}

type Mark = bigint | string | undefined;

/** Keys for finding a row's attempt. The first one that the row has is used. */
const marks: readonly {
  readonly ofRow: (row: TimedEvent<'observation'>) => Mark;
  readonly ofAttempt: (attempt: Attempt) => Mark;
}[] = [
  { ofRow: (row) => row.fence, ofAttempt: ({ token }) => token },
  { ofRow: (row) => row.effectId, ofAttempt: ({ operation }) => operation.invoke.effectId },
  { ofRow: (row) => row.subject, ofAttempt: ({ operation }) => operation.invoke.subject },
  { ofRow: () => 'any', ofAttempt: () => undefined },
];

/** Attempts not yet matched to a row, in order. */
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

  /** Removes and returns the first matching attempt. One without the key can match any row. */
  take(row: TimedEvent<'observation'>): Attempt | undefined {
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

/** Finds the grant that a row was written under, by its token or else by its owner. */
export function grantFinder({
  grants,
}: IndexedLock): (row: TimedEvent<'observation'>) => HistoryGrant | undefined {
  const byFence = groupBy(grants, ({ fence }) => fence);
  const byOwner = groupBy(grants, ({ owner }) => owner);
  const unfenced = groupBy(grants, ({ fence, owner }) => (fence === undefined ? owner : undefined));
  return ({ fence, owner }) => {
    const sameToken = fence === undefined ? undefined : byFence.get(fence);
    const owners = fence === undefined ? byOwner : unfenced;
    const sameOwner = owner === undefined ? undefined : owners.get(owner);
    return sameToken?.find((grant) => isSame(grant.owner, owner)) ?? sameOwner?.[0];
  };
}

/** Returns an attempt's outcome from its reply, or else from the ledger. */
export function fateIn({ rowOf }: Ledger, { operation, fate }: Attempt): Fate {
  const row = fate === 'maybe' ? rowOf.get(operation) : undefined;
  if (row === undefined) return fate;
  return row.accepted === false ? 'refused' : 'counted';
}

function explains(
  { operation: { invoke }, owner, fate }: Attempt,
  row: TimedEvent<'observation'>,
): boolean {
  const counted = row.accepted !== false;
  return (
    isSame(owner, row.owner) &&
    isSame(invoke.effectId, row.effectId) &&
    isSame(invoke.subject, row.subject) &&
    (fate === 'maybe' || counted === (fate === 'counted'))
  );
}

/** A missing value matches anything. */
function isSame(a: string | undefined, b: string | undefined): boolean {
  return a === undefined || b === undefined || a === b;
}
