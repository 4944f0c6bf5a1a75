/** A temporary database for the user's statements, with a clock that an order can move. */
import { TargetError } from '../../base/domain/errors.ts';
import { installServers, type InstallOptions } from '../../chaos/lab/install/install.ts';
import { testLabSpec } from '../../chaos/lab/lab-spec.ts';
import type { Lab } from '../../chaos/lab/lab.ts';
import type { LabRecipe } from '../../chaos/lab/recipe.ts';
import {
  hasClockFile,
  preloadError,
  setClockAhead,
  withMovableClocks,
} from '../../chaos/lab/server-clock.ts';
import { startLab } from '../../chaos/lab/start-lab.ts';
import type { WorkDatabase, WorkSystem } from '../../chaos/services/work-database.ts';

const trialJumpMs = 3_600_000;
const installRemedy = "Install libfaketime with the system's package manager";
const reinstallRemedy =
  "Install or reinstall libfaketime with the system's package manager, for the architecture of the server";

export async function startDatabase(
  recipe: LabRecipe,
  { labClock, labOptions }: WorkSystem,
  options: InstallOptions,
): Promise<Lab> {
  await installServers([recipe], options);
  const plain = testLabSpec(recipe, recipe.id, 1);
  const spec = { ...plain, options: { ...plain.options, ...labOptions } };
  if ('sessionSetting' in labClock || options.platform !== 'linux')
    return startLab(recipe, spec, options);
  try {
    return await startLab(await withMovableClocks(recipe, options), spec, options);
  } catch (error) {
    if (!(error instanceof TargetError)) throw error;
    options.report(`starting the database without libfaketime: ${error.message}`);
    return startLab(recipe, spec, options);
  }
}

/** The database gets the lab's clock only if its server is seen to follow it. @param report says at once that it does not */
export async function withServerClock(
  database: WorkDatabase,
  { labClock }: WorkSystem,
  { servers: [server] }: Lab,
  report: (note: string) => void,
): Promise<WorkDatabase> {
  if ('sessionSetting' in labClock) return withSessionClocks(database, labClock.sessionSetting);
  if (server === undefined || process.platform !== 'linux') return database;
  if (!hasClockFile(server)) return { ...database, clockRemedy: installRemedy };
  let baseMs = 0;
  let currentMs = 0;
  const set = (aheadMs: number): void => {
    if (aheadMs !== currentMs) setClockAhead(server, aheadMs);
    currentMs = aheadMs;
  };
  set(trialJumpMs);
  const [row] = await database.query(labClock.epochQuery);
  set(0);
  const hasMoved = Number(row?.['seconds']) * 1000 - Date.now() > trialJumpMs / 2;
  if (!hasMoved) {
    const reason = preloadError(server) ?? 'the server ignores libfaketime';
    report(
      `the clock of the lab's database does not move (${reason}), so only the times in the text of the statements will. ${reinstallRemedy}`,
    );
    return { ...database, clockRemedy: reinstallRemedy };
  }
  return {
    ...database,
    setTime(epochMs) {
      baseMs = offsetMs(epochMs);
      set(baseMs);
    },
    setClockAhead(aheadMs) {
      set(baseMs + aheadMs);
    },
    findFixedClock: () => Promise.resolve(undefined),
    query: (statement) => database.query(statement),
    async openSession() {
      const session = await database.openSession();
      return { ...session, run: (parts) => session.run(parts) };
    },
  };
}

function withSessionClocks(
  database: WorkDatabase,
  setting: (epochMs: number) => string,
): WorkDatabase {
  let baseMs = 0;
  return {
    ...database,
    setTime(epochMs) {
      baseMs = offsetMs(epochMs);
    },
    // Without a line break, the errors of the script keep their line numbers.
    execute: (script, signal) =>
      database.execute(
        baseMs === 0 ? script : `${setting(Date.now() + baseMs)}; ${script}`,
        signal,
      ),
    query: (statement, aheadMs = 0) => database.query(statement, baseMs + aheadMs),
    async openSession() {
      const session = await database.openSession();
      return { ...session, run: (parts, aheadMs = 0) => session.run(parts, baseMs + aheadMs) };
    },
  };
}

/** Never negative: on a clock that is behind, the timeouts of PostgreSQL fire too early. */
function offsetMs(epochMs: number | undefined): number {
  return epochMs === undefined ? 0 : Math.max(0, epochMs - Date.now());
}
