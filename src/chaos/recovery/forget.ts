/** Drops journal entries that can never be undone, such as those of a cluster that no longer exists. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../../base/domain/env.ts';
import { UsageError } from '../../base/domain/errors.ts';
import { stateFolder } from '../lab/folders.ts';
import {
  journalProcessState,
  listJournals,
  markDone,
  removeIfDone,
  type JournalState,
  type PendingUndo,
} from './undo-journal.ts';

export function entryId({ runId }: JournalState, { id }: PendingUndo): string {
  return `${runId}/${id}`;
}

/**
 * Records the entries and the reason in `forgotten.jsonl`, in the state folder.
 * @param wanted the ID of an entry, or of a run for all its entries
 * @throws {UsageError} `unknown-entry`
 */
export async function forgetEntries(
  env: Environment,
  wanted: string,
  reason: string,
): Promise<{ readonly runId: string; readonly forgotten: readonly string[] }> {
  const known: string[] = [];
  for (const journal of listJournals(env)) {
    if ((await journalProcessState(journal)) !== 'gone') continue;
    const { runId, pending, file } = journal;
    known.push(...pending.map((entry) => entryId(journal, entry)));
    const entries = pending.filter((entry) => [runId, entryId(journal, entry)].includes(wanted));
    if (entries.length === 0) continue;
    const result = { runId, forgotten: entries.map(({ what }) => what) };
    const line = JSON.stringify({ schemaVersion: 1, at: new Date(), ...result, reason });
    appendFileSync(join(stateFolder(env), 'forgotten.jsonl'), `${line}\n`, { mode: 0o600 });
    for (const { id } of entries) markDone(file, id);
    removeIfDone(file);
    return result;
  }
  throw new UsageError(`no finished run has the journal entry "${wanted}"`, {
    code: 'unknown-entry',
    hint: known.length === 0 ? 'nothing is left to undo' : `use one of: ${known.join(', ')}`,
  });
}
