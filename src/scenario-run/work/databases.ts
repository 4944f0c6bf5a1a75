/** Chooses, starts and prepares the databases of the scenarios that have the user's own statements. */
import pLimit from 'p-limit';
import { GuardRefused } from '../../base/domain/errors.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import type { WorkDatabaseKind } from '../../chaos/model/sql-work.ts';
import type { Lab } from '../../chaos/lab/lab.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import { compileWork, type CompiledWork } from './compile.ts';
import type { WorkSession, WorkSystem, WorkDatabase } from '../../chaos/services/work-database.ts';
import { prepareWork, type PreparedWork } from './prepare.ts';
import type { Environment } from '../../base/domain/env.ts';
import type { LabRecipe } from '../../chaos/lab/recipe.ts';
import { startDatabase, withServerClock } from './lab-database.ts';

export type Works = ReadonlyMap<string, CompiledWork>;

interface WorkRequest {
  readonly scenarios: readonly Scenario[];
  readonly resourceUrl: string | undefined;
  /** After this, nothing more is prepared, and the run reports what it did not finish. */
  readonly deadline: AbortSignal;
  /** The URLs of the databases of a Compose copy, by kind. */
  readonly databases: ReadonlyMap<string, string> | undefined;
}

/** What the command line provides for the databases. */
export interface WorkHost {
  readonly workSystem: (kind: WorkDatabaseKind) => Promise<WorkSystem>;
  readonly labRecipe: (kind: WorkDatabaseKind) => Promise<LabRecipe>;
  readonly databaseOfUrl: (url: string) => WorkDatabaseKind | undefined;
  /** Shows a URL without its account. */
  readonly addressOf: (url: string) => string;
  readonly env: Environment;
  readonly signal: AbortSignal;
  readonly onNote: (note: string) => void;
}

/** @returns the statements by scenario name @throws {InputFileError} */
export async function compileWorks(
  scenarios: readonly Scenario[],
  resourceUrl: string | undefined,
  host: WorkHost,
): Promise<Works> {
  const works = new Map<string, CompiledWork>();
  for (const { resource } of scenarios) {
    const { work } = resource;
    if (work === undefined) continue;
    for (const { file, line } of work.foldedComments)
      host.onNote(
        `warning: ${file}:${line}: YAML joins these lines, so the SQL after a comment becomes part of it and does not run; write it as a |- block`,
      );
    const database = host.databaseOfUrl(resourceUrl ?? '') ?? work.database;
    const compiled = compileWork({ ...work, database }, await host.workSystem(database));
    works.set(work.scenario, compiled);
  }
  return works;
}

/** The databases are open during `use`. @throws {InputFileError | TargetError | GuardRefused} */
export async function withPreparedWork<T>(
  works: Works,
  { scenarios, resourceUrl, databases, deadline }: WorkRequest,
  host: WorkHost,
  use: (prepared: ReadonlyMap<string, PreparedWork>) => Promise<T>,
): Promise<T> {
  const prepared = new Map<string, PreparedWork>();
  const inTurn = pLimit(1);
  const labs = new Map<string, Lab>();
  const byUrl = new Map<string, WorkDatabase>();
  let reservation: WorkSession | undefined;
  const signal = AbortSignal.any([host.signal, deadline]);
  try {
    for (const scenario of scenarios) {
      const work = works.get(scenario.name);
      if (work === undefined || deadline.aborted) continue;
      const system = await host.workSystem(work.database);
      const temporary = resourceUrl === undefined;
      const url = resourceUrl ?? (await temporaryUrl(work, databases, labs, host));
      const database =
        byUrl.get(url) ??
        (await openDatabase(system, url, temporary, labs.get(labKey(work)), host.onNote));
      byUrl.set(url, database);
      if (!temporary && reservation === undefined) {
        reservation = await reserve(database, system, host.addressOf(url));
        host.onNote(printable(`setup runs in ${await database.describeLocation()}`));
      }
      host.onNote(`${scenario.name}: checking the setup and the statements`);
      await prepareWork(
        scenario,
        { work, database, url: temporary ? url : database.url(), temporary },
        { signal, inTurn, onNote: host.onNote },
      ).then(
        (ready) => prepared.set(scenario.name, ready),
        (error: unknown) => {
          if (!deadline.aborted) throw error;
        },
      );
    }
    return await use(prepared);
  } finally {
    await reservation?.close();
    for (const database of byUrl.values()) await database.close();
    for (const lab of labs.values()) await lab.stop();
  }
}

/** Two runs would reset each other's data, and report violations that are not real. */
async function reserve(
  database: WorkDatabase,
  { reserveQuery }: WorkSystem,
  address: string,
): Promise<WorkSession> {
  const session = await database.openSession();
  if ((await session.run([reserveQuery])).rowCount === 1) return session;
  await session.close();
  throw new GuardRefused(`another run is using ${address}; nothing was changed`, {
    code: 'resource-busy',
    hint: 'wait for it to end, or give each run its own database',
  });
}

async function temporaryUrl(
  work: CompiledWork,
  databases: WorkRequest['databases'],
  labs: Map<string, Lab>,
  host: WorkHost,
): Promise<string> {
  const server = databases?.get(work.database) ?? (await labUrl(work, labs, host));
  const scripts = work.setup.map(({ text }) => text);
  return (await host.workSystem(work.database)).urlForScripts(server, scripts);
}

async function openDatabase(
  system: WorkSystem,
  url: string,
  isTemporary: boolean,
  lab: Lab | undefined,
  onNote: WorkHost['onNote'],
): Promise<WorkDatabase> {
  const database = await system.open(url, isTemporary ? 'temporary' : 'user');
  return lab === undefined ? database : withServerClock(database, system, lab, onNote);
}

/** Scenarios with the same setup files share a server. */
function labKey({ database, setup }: CompiledWork): string {
  return [database, ...setup.map(({ file }) => file)].join('\n');
}

async function labUrl(
  work: CompiledWork,
  labs: Map<string, Lab>,
  { labRecipe, workSystem, env, signal, onNote }: WorkHost,
): Promise<string> {
  const options = { env, signal, report: onNote, platform: process.platform };
  const lab =
    labs.get(labKey(work)) ??
    (await startDatabase(await labRecipe(work.database), await workSystem(work.database), options));
  labs.set(labKey(work), lab);
  return lab.target;
}
