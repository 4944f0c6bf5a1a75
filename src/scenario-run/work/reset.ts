/** Returns the user's database to the state after `setup`. */
import { Interrupted, TargetError } from '../../base/domain/errors.ts';
import { timeoutSignal, untilAborted } from '../../base/domain/waiting.ts';
import type { RestoreData } from '../../chaos/services/server-data.ts';
import { badWork, type CompiledWork } from './compile.ts';
import type { WorkDatabase } from '../../chaos/services/work-database.ts';

export interface OpenWork {
  readonly work: CompiledWork;
  readonly database: WorkDatabase;
  readonly url: string;
  /** A temporary database is emptied before `setup`. */
  readonly temporary: boolean;
  /** The time at which `setup` and each order begin, unless that is the real time. */
  readonly startEpochMs?: number | undefined;
}

const setupTimeoutMs = 10 * 60_000;
/** `setup` may store the time. If that goes on, a snapshot is kept for only this many times its cost. */
const snapshotLifeFactor = 10;

interface Snapshot {
  readonly open: OpenWork;
  readonly restore: RestoreData;
  readonly epochMs: number | undefined;
  readonly expiresMs: number;
}

/** Scenarios can share a database. Any `setup` on it discards its snapshot. */
const snapshots = new WeakMap<WorkDatabase, Snapshot>();

/** Runs `setup` only if no snapshot can be restored. */
export async function resetData(open: OpenWork, signal: AbortSignal): Promise<void> {
  const { database, temporary, startEpochMs } = open;
  const saved = snapshots.get(database);
  const startedMs = performance.now();
  if (saved?.open === open && startedMs < saved.expiresMs) {
    const isRestored = await untilAborted(saved.restore(), signal);
    database.setTime?.(saved.epochMs);
    if (isRestored) return;
  }
  await runSetup(open, signal);
  const epochMs = startEpochMs && startEpochMs + Math.ceil(performance.now() - startedMs);
  const restore = temporary ? await database.snapshot() : undefined;
  const lifeMs =
    epochMs === undefined ? snapshotLifeFactor * (performance.now() - startedMs) : Infinity;
  if (restore !== undefined)
    snapshots.set(database, { open, restore, epochMs, expiresMs: startedMs + lifeMs });
  database.setTime?.(epochMs);
}

/** @throws {InputFileError} at the statement that failed */
export async function runSetup(open: OpenWork, signal: AbortSignal): Promise<void> {
  const { work, database, temporary, startEpochMs } = open;
  snapshots.delete(database);
  database.setTime?.(startEpochMs);
  if (temporary) {
    await database.erase();
    await runScripts(open, signal);
  } else {
    const scripts = work.setup.map(({ text }) => text);
    await database.withoutOwnTables(scripts, () => runScripts(open, signal));
  }
}

async function runScripts({ work, database }: OpenWork, signal: AbortSignal): Promise<void> {
  for (const { file, text } of work.setup) {
    try {
      signal.throwIfAborted();
      await database.execute(text, AbortSignal.any([signal, timeoutSignal(setupTimeoutMs)]));
    } catch (error) {
      if (signal.aborted) throw new Interrupted({ definite: false });
      if (!(error instanceof TargetError) || error.code !== 'sql-failed') throw error;
      const [, line = '1', reason = error.message] =
        /^line (\d+): ([^]*)/.exec(error.message) ?? [];
      throw badWork(
        `setup failed: ${reason}`,
        { file, line: Number(line), column: 1 },
        `correct the statement for ${work.database}, or change \`resource.database\`; setup runs before each ordering, so it must be repeatable, and it does not replace a table that it did not create`,
      );
    }
  }
}
