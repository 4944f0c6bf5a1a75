/**
 * Classifies each attempt on the resource as counted, refused, repeated, absent or unknown. The
 * resource's ledger resolves attempts whose reply was lost.
 */
import { groupBy } from '../../../base/domain/group-by.ts';
import type { HistoryAction } from '../../model/history-event.ts';
import type { TimedEvent } from './timed-events.ts';
import type { Attempt, Fate, IndexedLock, Operation } from './history.ts';
import { lastSeq } from './witness.ts';

/** The attempts of business operations, in the order of their invocations. */
export function attemptsOf(
  business: readonly Operation[],
  observations: readonly TimedEvent<'observation'>[],
): readonly Attempt[] {
  const ledger = readLedger(observations);
  return business.map((operation) => attemptOf(operation, ledger));
}

/** Whether the attempt definitely reached the resource. */
export function arrived(attempt: Attempt): boolean {
  return attempt.fate === 'counted' || attempt.fate === 'refused' || attempt.fate === 'repeated';
}

/** Bookkeeping steps that share an effect's ID but are not the effect itself. */
const aboutEffects: readonly (string | undefined)[] = ['enqueue', 'complete-effect', 'mark-sent'];

/** Whether a ledger row is an accepted effect rather than a bookkeeping step. */
export function rowCounts(row: TimedEvent<'observation'>): boolean {
  return row.accepted !== false && !aboutEffects.includes(row.business);
}

/** Returns the complete ledger reads, in order. */
export function ledgerReads(lock: IndexedLock): readonly TimedEvent<'observation'>[] {
  return lock.observations.filter(
    (fact) => fact.fact === 'read-to-end' && fact.resource !== undefined,
  );
}

interface Ledger {
  readonly rows: ReadonlyMap<string, readonly TimedEvent<'observation'>[]>;
  /**
   * Event number of the last complete read, by resource. The key `undefined` means any resource.
   */
  readonly readSeq: ReadonlyMap<string | undefined, number>;
}

/** Work on the protected resource; the other actions are on the lock. */
export function isBusiness(action: HistoryAction): boolean {
  return action === 'write' || action === 'effect' || action === 'checkpoint';
}

function readLedger(observations: readonly TimedEvent<'observation'>[]): Ledger {
  const rows = groupBy(observations, ({ fact, effectId }) =>
    fact === 'effect-row' ? effectId : undefined,
  );
  const readSeq = new Map<string | undefined, number>();
  for (const fact of observations) {
    if (fact.fact === 'read-to-end' && fact.resource !== undefined) {
      readSeq.set(fact.resource, fact.seq).set(undefined, fact.seq);
    }
  }
  return { rows, readSeq };
}

function attemptOf(operation: Operation, ledger: Ledger): Attempt {
  const { invoke, complete, grant } = operation;
  const attempt: Attempt = {
    operation,
    fate: operation.outcome === 'unknown' ? 'maybe' : knownFate(operation),
    token: invoke.fence ?? grant?.fence,
    owner: invoke.owner ?? grant?.owner,
    row: JSON.stringify([invoke.resource, invoke.subject]),
    version: complete?.version,
    seq: lastSeq(operation),
  };
  return operation.outcome === 'unknown' ? settle(attempt, ledger) : attempt;
}

/** Uses the ledger to resolve an attempt whose reply was lost. */
function settle(attempt: Attempt, ledger: Ledger): Attempt {
  const { invoke } = attempt.operation;
  const row = matchingRow(attempt, ledger);
  if (row !== undefined) {
    const fate = row.accepted === false ? 'refused' : 'counted';
    return { ...attempt, fate, version: row.order, seq: row.seq };
  }
  const read = ledger.readSeq.get(invoke.resource) ?? -1;
  const settled = invoke.effectId !== undefined && read > lastSeq(attempt.operation);
  return settled ? { ...attempt, fate: 'absent' } : attempt;
}

function knownFate({ outcome, complete }: Operation): Fate {
  const code = complete?.code ?? '';
  if (outcome === 'ok') {
    return complete?.accepted === false || code === 'duplicate' ? 'repeated' : 'counted';
  }
  const refused = complete?.accepted === false || code.startsWith('stale');
  return refused ? 'refused' : 'absent';
}

function matchingRow(attempt: Attempt, ledger: Ledger): TimedEvent<'observation'> | undefined {
  const rows = ledger.rows.get(attempt.operation.invoke.effectId ?? '') ?? [];
  return rows.find(
    (row) =>
      [undefined, attempt.token].includes(row.fence) &&
      [undefined, attempt.owner].includes(row.owner),
  );
}
