/** Decides which servers a test may use, before anything is started. */
import type { AppFile } from '../../file/read.ts';
import { variablesIn } from '../../file/templates.ts';
import type { ServersRequest } from '../../testbed/servers.ts';
import { lockChannel } from '../../../chaos/model/app-report.ts';
import type { LivePermissions } from '../../../chaos/drivers/live-permissions.ts';
import type { Target } from '../../../base/domain/target.ts';
import { urlsOfEnvironment } from '../../../cli/chosen-targets.ts';
import type { Io } from '../../../cli/io.ts';
import { namedTarget } from '../../../cli/target-options.ts';
import { namesServers, refuseLiveServerOptions, usage } from '../../../cli/runs/lab-options.ts';
import { permissionsOf } from '../../../cli/runs/permission.ts';
import type { TestOptions } from './options.ts';
import { refuseProduction } from '../../../cli/runs/production.ts';
import type { ComposeReport } from '../../../chaos/model/compose-report.ts';
import { appFaultNames } from '../../../chaos/fault-table/table.ts';

export interface ChosenServers extends Pick<ServersRequest, 'copied' | 'copy'> {
  readonly compose?: ComposeReport;
  readonly lockSystem: string | undefined;
  readonly target: Target | undefined;
  readonly permissions: LivePermissions | undefined;
}

/** @throws {UsageError} */
export async function chooseLockService(
  file: AppFile,
  supported: readonly string[],
  options: TestOptions,
  io: Io,
): Promise<ChosenServers> {
  const system = lockSystemOf(file, supported, options);
  const named = namesServers(options);
  const choices = `Use one of: ${supported.join(', ')}.`;
  const hasTarget = named || urlsOfEnvironment(io) !== undefined;
  if (options.lab ?? (!hasTarget && options.dryRun)) {
    if (!named && system === undefined && usesLockService(file))
      throw usage('no-target', '--lab requires lock.system in the application file', choices);
    refuseLiveServerOptions(options);
    return { lockSystem: system, target: undefined, permissions: undefined };
  }
  if (!hasTarget) {
    throw usage(
      'no-target',
      'no lock service was given',
      'Add --lab for a temporary one, --compose FILE for a copy of yours, or --target URL for your own.',
    );
  }
  const chosen = await namedTarget(options, io);
  await refuseProduction(chosen, options, io);
  const { kind } = chosen.target;
  if (!supported.includes(kind))
    throw usage('which-target', `application tests do not support ${kind}`, choices);
  if (system !== undefined && system !== kind) {
    throw usage(
      'which-target',
      `lock.system is ${system}, but the target is ${kind}`,
      `Set lock.system to ${kind}, or use a matching target or --lab.`,
    );
  }
  const permissions = await permissionsOf({ faultNames: appFaultNames }, chosen, options, io);
  return { lockSystem: kind, target: chosen.target, permissions };
}

/** @throws {UsageError} `unknown-system` */
function lockSystemOf(
  file: AppFile,
  supported: readonly string[],
  { lockSystem }: TestOptions,
): string | undefined {
  if (lockSystem !== undefined && !supported.includes(lockSystem))
    throw usage(
      'unknown-system',
      `application tests do not support ${lockSystem}`,
      `Use one of: ${supported.join(', ')}.`,
    );
  return file.lock.system ?? (usesLockService(file) ? lockSystem : undefined);
}

/** Without one, the test observes only the dependencies. */
export function usesLockService({
  lock,
  app,
  dependencies,
  prepare,
  setup,
  invariants,
}: AppFile): boolean {
  const templates = variablesIn(JSON.stringify([app, dependencies, prepare, setup, invariants]));
  return (
    Object.keys(lock).length > 0 ||
    Object.keys(dependencies).length === 0 ||
    templates.some((name) => name.startsWith(`${lockChannel}.`))
  );
}
