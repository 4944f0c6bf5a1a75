/** Connects the scenarios that have the user's own statements to the database systems. */
import { loadFeature } from '../../../base/domain/feature.ts';
import type { WorkDatabaseKind } from '../../../chaos/model/sql-work.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import type { WorkSystem } from '../../../chaos/services/work-database.ts';
import type { WorkHost, Works } from '../../work/databases.ts';
import { databaseOfUrl, labRecipe, systemOf } from '../../../systems/registry.ts';
import type { Io } from '../../../cli/io.ts';
import { serverAddress } from '../../../cli/runs/live-servers.ts';

export function workHost(io: Io): WorkHost {
  const onNote = (note: string): void => {
    io.err(`fencepost: ${note}\n`);
  };
  return {
    workSystem,
    labRecipe,
    databaseOfUrl,
    addressOf: serverAddress,
    env: io.env,
    signal: io.signal,
    onNote,
  };
}

export function workSystem(kind: WorkDatabaseKind): Promise<WorkSystem> {
  const { work = { unsupported: 'it is not an SQL database' }, title } = systemOf(kind);
  return loadFeature(work, `run statements on ${title}`);
}

export function announceSetup(works: Works, resourceUrl: string | undefined, io: Io): void {
  if (resourceUrl === undefined) return;
  for (const { setup, file } of works.values()) {
    const files = setup.map((one) => one.file).join(', ');
    const line = `${files} and the statements of ${file} run on ${serverAddress(resourceUrl)} for each ordering; their changes are not undone`;
    io.err(`fencepost: ${printable(line)}\n`);
  }
}
