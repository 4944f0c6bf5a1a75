/** Names every server that a test may change, and asks or refuses if the user may not have meant it. */
import type { ServersRequest } from '../../testbed/servers.ts';
import { databaseAddresses } from '../../../base/domain/database-addresses.ts';
import { GuardRefused } from '../../../base/domain/errors.ts';
import { displayTarget } from '../../../base/domain/target.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import type { Io } from '../../../cli/io.ts';
import {
  announceServers,
  canAsk,
  confirmOnTerminal,
  liveLockService,
  serverAddress,
} from '../../../cli/runs/live-servers.ts';
import { overridesOf } from '../../../cli/runs/permission.ts';
import type { TestOptions } from './options.ts';
import { erasesLocks, findOtherLocks, stepsOnLockService } from './other-locks.ts';
import { strayAddresses } from './stray-addresses.ts';
import { dependencyUrls } from './written-servers.ts';

type Request = Pick<ServersRequest, 'file' | 'systems' | 'lockSystem' | 'target' | 'env'>;

/** @throws {UsageError | GuardRefused} */
export async function confirmLiveServers(
  request: Request,
  options: TestOptions,
  io: Io,
): Promise<void> {
  const { target } = request;
  const urls = dependencyUrls(request);
  const lockService = target && liveLockService(target, options, io);
  const dependencies = Object.entries(urls).map(([name, url]) => ({
    role: `dependency "${name}"`,
    address: serverAddress(url),
  }));
  announceServers([...(lockService ? [lockService] : []), ...dependencies], io);
  const stray = strayAddresses(request, [
    ...(target?.endpoints ?? []),
    ...databaseAddresses(urls).map(({ endpoint }) => endpoint),
  ]);
  for (const address of stray)
    warn(`${address}, which the test does not replace. Override it in app.env.`, io);
  if (options.dryRun === true) return;
  const isImplied = lockService?.impliedBy !== undefined;
  const endangersLocks = await checkOtherLocks(request, options, io);
  if (isImplied || endangersLocks)
    await confirmOnTerminal('Use --lab for a temporary lock service.', io);
  else if (stray.length > 0)
    await confirmOnTerminal(
      'Declare each server under "dependencies", and pass it in app.env.',
      io,
    );
}

/**
 * @returns whether `setup` could delete the locks of other clients
 * @throws {GuardRefused} a step does, and nobody can be asked
 */
async function checkOtherLocks(
  { file, target }: Request,
  options: TestOptions,
  io: Io,
): Promise<boolean> {
  if (target === undefined || overridesOf(options.override ?? []).has('other-clients'))
    return false;
  const steps = stepsOnLockService(file, target);
  if (steps.length === 0) return false;
  const { names, tables, gap } = await findOtherLocks(target, file, options, io);
  if (names.length === 0) {
    if (steps.some((step) => erasesLocks(step, [])))
      warn(`"setup" deletes all data on ${displayTarget(target)} before every trial`, io);
    if (gap !== undefined) warn(`the search for other clients' locks is incomplete: ${gap}`, io);
    return false;
  }
  const erases = steps.some((step) => erasesLocks(step, [...names, ...tables]));
  const message = `"setup" ${erases ? 'would' : 'could'} delete the locks of other clients on ${displayTarget(target)}, such as ${names.join(', ')}`;
  if (!canAsk(io) && erases) {
    throw new GuardRefused(message, {
      code: 'lock-in-use',
      hint: 'Use --lab for a temporary lock service. To use this one, add --override other-clients=REASON.',
    });
  }
  warn(message, io);
  return true;
}

function warn(text: string, io: Io): void {
  io.err(`fencepost: warning: ${printable(text)}\n`);
}
