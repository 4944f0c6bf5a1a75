/** The user's servers to which the user's own code writes in a `run`. */
import { lockChannel } from '../../../chaos/model/app-report.ts';
import { allStatements } from '../../../chaos/model/sql-work.ts';
import type { PreparedRun } from '../../prepare-run.ts';
import { serverAddress } from '../../../cli/runs/live-servers.ts';
import { dependencyTarget } from '../../../cli/runs/production.ts';
import { workSystem } from './sql-work.ts';
import {
  lockStore,
  type PlannedWrites,
  type WrittenServer,
} from '../../../cli/runs/write-check.ts';
import type { ChosenDeployment } from './deployment.ts';

const resourceName = 'resource';
export const runServerNames: readonly string[] = [lockChannel, resourceName];

/** Built-in workers are left out. They write only under the run's prefix, and in the run's own schema. */
export function writesOfRun(prepared: PreparedRun, deployment: ChosenDeployment): PlannedWrites {
  return {
    servers: [...lockService(prepared, deployment), ...database(prepared)],
    otherNames: runServerNames,
  };
}

function lockService(
  { request }: PreparedRun,
  { target, permissions }: ChosenDeployment,
): readonly WrittenServer[] {
  const program = request.scenarios.flatMap(({ worker }) => worker?.command.join(' ') ?? []);
  if (target === undefined || program.length === 0) return [];
  const store = {
    ...lockStore(target, permissions?.origin?.context),
    isUsedInDryRun: true,
    writers: { scripts: [], commands: [], commandFiles: [], program },
  };
  return [{ name: lockChannel, requiresConsent: false, store }];
}

function database({ works, request: { resourceUrl } }: PreparedRun): readonly WrittenServer[] {
  const all = [...works.values()];
  const [first] = all;
  if (resourceUrl === undefined || first === undefined) return [];
  const scripts = all.flatMap((work) => [...work.setup, ...allStatements(work)]);
  const store = {
    target: dependencyTarget(resourceUrl, true),
    address: serverAddress(resourceUrl),
    writers: {
      scripts: scripts.map(({ text }) => text),
      commands: [],
      commandFiles: [],
      program: [],
    },
    open: async () => (await workSystem(first.database)).open(resourceUrl, 'user'),
  };
  return [{ name: resourceName, requiresConsent: false, store }];
}
