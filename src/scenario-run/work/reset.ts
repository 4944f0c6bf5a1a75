/** Returns the user's database to the state after `setup`. */
import { Interrupted, TargetError } from '../../domain/errors.ts';
import { timeoutSignal, untilAborted } from '../../domain/waiting.ts';
import type { RestoreData } from '../../services/server-data.ts';
import { badWork, type CompiledWork } from './compile.ts';
import type { WorkDatabase } from '../../services/work-database.ts';

export interface OpenWork {
  readonly work: CompiledWork;
  readonly database: WorkDatabase;
  readonly url: string;
  /** A temporary database is emptied before `setup`. */
  readonly temporary: boolean;
}

const setupTimeoutMs = 10 * 60_000;
/** `setup` may store the current time, so a snapshot is kept for only this many times its cost. */
const snapshotLifeFactor = 10;

/** For a series of orders, between which nothing else uses the database. */
export function resetter(open: OpenWork, signal: AbortSignal): () => Promise<void> {
  let restore: RestoreData | undefined;
  let expiresMs = 0;
  return async () => {
    open.database.setClockAhead?.(0);
    const startedMs = performance.now();
    if (restore !== undefined && startedMs < expiresMs && (await untilAborted(restore(), signal)))
      return;
    await runSetup(open, signal);
    if (open.temporary) restore = await open.database.snapshot();
    expiresMs = startedMs + snapshotLifeFactor * (performance.now() - startedMs);
  };
}

/** @throws {InputFileError} at the statement that failed */
export async function runSetup(
  { work, database, temporary }: OpenWork,
  signal: AbortSignal,
): Promise<void> {
  database.setClockAhead?.(0);
  if (temporary) await database.erase();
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
        `correct the statement for ${work.database}, or change \`resource.database\`; setup runs before each order, so it must be repeatable`,
      );
    }
  }
}
