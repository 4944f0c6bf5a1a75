/** `run --compose`: the servers that the scenarios need from the file, and the run on their copy. */
import { composeDriver, composeServers, shapeOf } from '../../../chaos/drivers/compose.ts';
import { InternalError } from '../../../base/domain/errors.ts';
import { lockChannel } from '../../../chaos/model/app-report.ts';
import type { ServerNeed } from '../../../chaos/lab/compose/groups.ts';
import type { ComposePlan } from '../../../chaos/lab/compose/plan.ts';
import type { ChaosCatalog } from '../../faults/catalog.ts';
import { isRunDatabase } from '../../../chaos/services/resource/run-database.ts';
import {
  describeCopy,
  planCompose,
  warnOfInitScripts,
  withCopy,
  type StartedCopy,
} from '../../../cli/runs/compose.ts';
import type { Io } from '../../../cli/io.ts';
import type { ChosenDeployment, ChosenRun } from './deployment.ts';
import type { RunOptions } from './options.ts';

interface ComposeRun extends Pick<ChosenRun, 'scenarios' | 'columns'> {
  readonly catalog: ChaosCatalog;
  readonly hasResource: boolean;
}

/** Calls `run` with what `--compose` changes in the deployment. A dry run starts nothing. */
export async function withComposeServers<T>(
  request: ComposeRun,
  options: RunOptions,
  io: Io,
  run: (changes: Partial<ChosenDeployment>) => Promise<T>,
): Promise<T> {
  const plan = await planCompose(options, needsOf(request, options), io);

  warnOfInitScripts(plan, 'setup', io);
  if (options.dryRun === true) return run(described(plan));
  return withCopy(plan, options, io, async (copy) => {
    const lock = lockIn(copy.deployments);
    const servers = await composeServers(request.catalog, lock);
    try {
      return await run({
        ...described(plan, copy),
        driver: composeDriver(copy, lock, servers),
        password: lock.target.password,
        databases: new Map(
          [...copy.deployments.values()]
            .filter((one) => one !== lock)
            .map((one) => [one.kind, one.secretUrl]),
        ),
      });
    } finally {
      await servers.close();
    }
  });
}

function needsOf(
  { catalog, scenarios, columns, hasResource }: ComposeRun,
  { matrix = '', plan }: RunOptions,
): readonly ServerNeed[] {
  // A column that is named after a protocol runs on any kind of server that has it.
  const named = columns
    .filter(({ kind }) => plan !== undefined || matrix.split(/[\s,/]+/).includes(kind))
    .map(({ kind }) => kind);
  const kinds =
    named.length > 0 ? [...new Set(named)] : catalog.kinds.filter((kind) => !isRunDatabase(kind));
  const databases = new Set(
    hasResource ? [] : scenarios.flatMap(({ scenario }) => scenario.resource.work?.database ?? []),
  );
  return [
    { name: lockChannel, kinds },
    ...[...databases].map((kind) => ({
      name: databases.size > 1 ? kind : 'resource',
      kinds: [kind],
      isOptional: true,
    })),
  ];
}

function described(plan: ComposePlan, copy?: StartedCopy): Partial<ChosenDeployment> {
  const lock = lockIn(copy?.deployments ?? plan.expected);
  return {
    kind: lock.kind,
    copy: shapeOf(lock, copy?.health.get(lockChannel)),
    compose: describeCopy(plan, copy),
  };
}

export function lockIn<T>(deployments: ReadonlyMap<string, T>): T {
  const lock = deployments.get(lockChannel);
  if (lock === undefined) throw new InternalError('the copy has no lock server', { code: 'bug' });
  return lock;
}
