/** Names every server that a test may change, and asks or refuses if the user may not have meant it. */
import type { ServersRequest } from '../../testbed/servers.ts';
import { urlWithoutPassword } from '../../../base/domain/full-url.ts';
import { lockChannel } from '../../../chaos/model/app-report.ts';
import { displayTarget } from '../../../base/domain/target.ts';
import type { Io } from '../../../cli/io.ts';
import {
  confirm,
  confirmServers,
  liveLockService,
  serverAddress,
} from '../../../cli/runs/live-servers.ts';
import { overridesOf } from '../../../cli/runs/permission.ts';
import type { TestOptions } from './options.ts';
import { findOtherLocks, hasStepOnLockService } from './other-locks.ts';
import { requireIsolation } from './isolation.ts';
import { dependencyUrls, writesOfTest } from './written-servers.ts';

/** @throws {UsageError | GuardRefused} */
export async function confirmLiveServers(
  request: ServersRequest,
  options: TestOptions,
  io: Io,
): Promise<void> {
  const { target } = request;
  const urls = dependencyUrls(request);
  const lockService = target && liveLockService(target, options, io);
  const dependencies = Object.entries(urls).map(([name, url]) => ({
    name,
    role: `dependency "${name}"`,
    address: serverAddress(url),
  }));
  await requireIsolation(request, {
    chosenUrls: [...(target ? [urlWithoutPassword(target)] : []), ...Object.values(urls)],
    isDryRun: options.dryRun === true,
  });
  const servers = [...(lockService ? [lockService] : []), ...dependencies];
  await confirmServers(servers, writesOfTest(request), options, io);
  if (options.dryRun !== true) await confirmOtherLocks(request, options, io);
}

/** A bare `--allow-writes lock` follows the URL, which may since lead to a server that others use. */
async function confirmOtherLocks(
  { file, target }: ServersRequest,
  options: TestOptions,
  io: Io,
): Promise<void> {
  const { allowWrites = [], override = [] } = options;
  const isAllowed =
    allowWrites.some((word) => word.startsWith(`${lockChannel}/`)) ||
    overridesOf(override).has('other-clients');
  if (target === undefined || isAllowed || !hasStepOnLockService(file, target)) return;
  const names = await findOtherLocks(target, file, options, io);
  if (names.length === 0) return;
  await confirm(
    `"setup" could delete the locks of other clients on ${displayTarget(target)}, such as ${names.join(', ')}`,
    'Use --lab for a temporary lock service. To use this one, add --override other-clients=REASON.',
    io,
  );
}
