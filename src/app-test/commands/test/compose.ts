/** `test --compose`: the servers that an application file needs from a Compose file. */
import { temporaryServersFor } from '../../testbed/temporary-servers.ts';
import { systemsFor } from '../../../chaos/services/services.ts';
import { lockChannel } from '../../../chaos/model/app-report.ts';
import {
  planCompose,
  describeCopy,
  warnOfInitScripts,
  withCopy,
  type StartedCopy,
} from '../../../cli/runs/compose.ts';
import type { Io } from '../../../cli/io.ts';
import { refuseLiveServerOptions, usage } from '../../../cli/runs/lab-options.ts';
import { usesLockService, type ChosenServers } from './consent.ts';
import type { TestOptions, InitOptions } from './options.ts';
import { shapeOf } from '../../../chaos/drivers/compose.ts';
import type { ComposeCopy } from '../../../chaos/lab/compose/start-copy.ts';
import type { ServerNeed } from '../../../chaos/lab/compose/groups.ts';
import type { ServersRequest } from '../../testbed/servers.ts';
import { targetKinds } from '../../../systems/registry.ts';

type Application = Pick<ServersRequest, 'file' | 'systems'>;

/** A dry run starts nothing. @throws {UsageError | TargetError} */
export async function withTestCopy<T>(
  application: Application,
  options: TestOptions,
  io: Io,
  test: (chosen: ChosenServers) => Promise<T>,
): Promise<T> {
  refuseLiveServerOptions(options);
  if ((options.jobs ?? 1) > 1)
    throw usage(
      'bad-option',
      '--jobs cannot be used with --compose',
      'Remove --jobs, or split the test with --shard.',
    );
  const plan = await planCompose(options, needsOf(application), io);
  warnOfInitScripts(plan, 'prepare', io);
  const testOn = (copy?: StartedCopy): Promise<T> => {
    const lock = (copy?.deployments ?? plan.expected).get(lockChannel);
    return test({
      lockSystem: lock?.kind,
      target: undefined,
      permissions: undefined,
      copied: copy?.deployments,
      copy: lock && shapeOf(lock, copy?.health.get(lockChannel)),
      compose: describeCopy(plan, copy),
    });
  };
  return options.dryRun === true ? testOn() : withCopy(plan, options, io, testOn);
}

function needsOf({ file, systems }: Application): readonly ServerNeed[] {
  const databases = systemsFor(systems, 'sql');
  const { system } = file.lock;
  const lockKinds = systemsFor(systems, 'lock').filter((kind) => !databases.includes(kind));
  const kinds = system === undefined ? lockKinds : [system];
  const remedyFor = (kind: string): string | undefined =>
    lockKinds.includes(kind)
      ? `to use that ${kind}, write \`system: ${kind}\` under \`lock\` in the application file`
      : undefined;
  const dependencies = temporaryServersFor({ file, lockSystem: undefined, target: undefined });
  return [
    ...(usesLockService(file) ? [{ name: lockChannel, kinds, remedyFor }] : []),
    ...[...dependencies].map(([name, kind]) => ({ name, kinds: [kind], isOptional: true })),
  ];
}

/** Detection tries each server in several roles, so its deployments are by system. */
export async function withDetectionCopy<T>(
  servers: readonly string[],
  options: InitOptions,
  io: Io,
  detect: (copy: ComposeCopy) => Promise<T>,
): Promise<T> {
  const needs = servers
    .filter((one) => targetKinds().includes(one))
    .map((kind) => ({ name: kind, kinds: [kind], isOptional: true }));
  const plan = await planCompose(options, needs, io);
  warnOfInitScripts(plan, '--setup', io);
  return withCopy(plan, options, io, detect);
}
