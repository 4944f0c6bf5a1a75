/** Finds the programs that a private network needs, and the options with which this user may create one. */
import { spawnSync } from 'node:child_process';
import type { Environment } from '../../base/domain/env.ts';
import { GuardRefused, TargetError } from '../../base/domain/errors.ts';
import type { InstallOptions } from '../lab/install/install.ts';
import { findOnPath } from '../lab/programs.ts';
import type { NetworkTools } from './messages.ts';

export interface NetworkSupport {
  readonly tools: NetworkTools;
  readonly needsUserNamespace: boolean;
}

const probeTimeoutMs = 10_000;
const withoutIsolation =
  'To run without one, add --no-isolation. The program can then reach every server that you can.';

let found: Promise<NetworkSupport> | undefined;

/** @throws {GuardRefused} `no-isolation` */
export function requireNetworkSupport(
  env: Environment,
  report: InstallOptions['report'] = () => undefined,
): Promise<NetworkSupport> {
  return (found ??= findSupport({ env, report, platform: process.platform }));
}

/** The options of `unshare`. Inside a user namespace, root could not change its user. */
export function namespaceOptions(needsUserNamespace: boolean): readonly string[] {
  return [...(needsUserNamespace ? ['--map-current-user', '--keep-caps'] : []), '--net', '--mount'];
}

export function noIsolation(cause: string, remedy: string): GuardRefused {
  return new GuardRefused(`cannot run your program in a private network: ${cause}`, {
    code: 'no-isolation',
    hint: `${remedy}\n${withoutIsolation}`,
  });
}

export const permissionRemedy = [
  'On Ubuntu 24.04, run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0',
  'Start a container with: --security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined',
].join('\n');

async function findSupport(options: InstallOptions): Promise<NetworkSupport> {
  const { env } = options;
  if (process.platform !== 'linux')
    throw noIsolation('only Linux has network namespaces', 'Use a Linux machine or VM.');
  const unshare = findTool(env, 'unshare', 'util-linux');
  let cause = '';
  const needsUserNamespace = [false, true].find((isNeeded) => {
    const { status, stderr } = spawnSync(unshare, [...namespaceOptions(isNeeded), 'true'], {
      timeout: probeTimeoutMs,
      encoding: 'utf8',
      env: { PATH: searchPath(env) },
    });
    cause = stderr.trim().split('\n', 1).join('');
    return status === 0;
  });
  if (needsUserNamespace === undefined)
    throw noIsolation(`this system forbids namespaces (${cause})`, permissionRemedy);
  const tools = {
    unshare,
    nsenter: findTool(env, 'nsenter', 'util-linux'),
    env: findTool(env, 'env', 'coreutils'),
    mount: findTool(env, 'mount', 'mount'),
    umount: findTool(env, 'umount', 'mount'),
    ip: await findOrUnpack('ip', 'iproute2', options),
    nft: await findOrUnpack('nft', 'nftables', options),
  };
  return { tools, needsUserNamespace };
}

/** Debian leaves the folders for administrators out of an ordinary user's PATH. */
function searchPath(env: Environment): string {
  return `${env['PATH'] ?? ''}:/usr/bin:/bin:/usr/sbin:/sbin`;
}

async function findOrUnpack(
  name: string,
  packageName: string,
  options: InstallOptions,
): Promise<string> {
  const path = findOnPath({ ...options.env, PATH: searchPath(options.env) }, name);
  if (path !== undefined) return path;
  const { unpackTool } = await import('../lab/install/tools.ts');
  return unpackTool(name, packageName, options).catch((error: unknown) => {
    if (!(error instanceof TargetError)) throw error;
    const reason = error.code === 'lab-server-missing' ? '' : ` (${error.message})`;
    throw noIsolation(`"${name}" is not installed${reason}`, `Install the package ${packageName}.`);
  });
}

function findTool(env: Environment, name: string, packageName: string): string {
  const path = findOnPath({ ...env, PATH: searchPath(env) }, name);
  if (path !== undefined) return path;
  throw noIsolation(`"${name}" is not installed`, `Install the package ${packageName}.`);
}
