/** Finds the Unix sockets of the machine. They are files, so a network namespace does not cut them off. */
import { readdirSync, readFileSync, realpathSync, statSync, type Stats } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { processIds, unlessGone } from '../../base/platform/processes/proc-table.ts';

export interface HostSocket {
  /** Without symbolic links. */
  readonly path: string;
  /** It changes when its server creates it again. */
  readonly createdMs: number;
  /** Its clients send datagrams, or the C library uses it on its own, as it does a name cache. */
  readonly isAmbient: boolean;
}

const ambientPath = /^\/run\/(?:nscd|systemd|dbus|user\/\d+\/bus)\b|^\/var\/lib\/sss\/|winbind/;
const datagramType = '0002';
/**
 * The type, inode and name of a socket that can be reached: one for datagrams, or one that is not connected (state 03).
 * The sockets of fencepost's own networks and temporary servers are named through /proc.
 */
const reachableRow = /^\w+: \w+ \w+ \w+ (0002|\w+(?! 03)) \w+ +(\d+) (?!@|\/proc\/)(.+)$/gm;
const runDepth = 3;

/** Undefined if it is missing, or this user may not see it. */
export function statOf(path: string): Stats | undefined {
  return unlessGone(() => statSync(path, { throwIfNoEntry: false }), undefined);
}

/** Resolves the symbolic links in the part that exists, such as /var/run. */
export function realPath(path: string): string {
  if (statOf(path) !== undefined) return unlessGone(() => realpathSync.native(path), path);
  return join(realPath(dirname(path)), basename(path));
}

/** Those that the processes in the network of fencepost have bound. It is cheap enough to poll. */
export function ownNetworkSockets(): readonly HostSocket[] {
  return socketsInTable('self');
}

/**
 * Also those of other networks, such as that of a container whose socket is in a shared folder.
 * @param keepers the networks of these processes are left out
 */
export function allSockets(keepers: readonly number[]): readonly HostSocket[] {
  const tableOf = (pid: number): number | undefined => statOf(`/proc/${pid}/net/unix`)?.ino;
  const networks = new Map(processIds().map((pid) => [tableOf(pid), pid]));
  for (const pid of keepers) networks.delete(tableOf(pid));
  return [
    ...socketsBelow('/run', runDepth).flatMap((path) => socketAt(path, false)),
    ...[...networks.values()].flatMap(socketsInTable),
  ];
}

/** By the inode of the socket, which a server changes when it binds again. */
const resolved = new Map<string, readonly HostSocket[]>();

function socketsInTable(pid: number | 'self'): readonly HostSocket[] {
  const table = unlessGone(() => readFileSync(`/proc/${pid}/net/unix`, 'utf8'), '');
  return [...table.matchAll(reachableRow)].flatMap(([, type, inode = '', name = '']) =>
    getOrInsert(resolved, inode, () =>
      pathsFor(name).flatMap((path) => socketAt(path, type === datagramType)),
    ),
  );
}

/** The table has the name as its server gave it. */
function pathsFor(name: string): readonly string[] {
  if (isAbsolute(name)) return [name];
  return processIds().map((pid) => `/proc/${pid}/cwd/${name}`);
}

function socketAt(path: string, isForDatagrams: boolean): readonly HostSocket[] {
  const stats = statOf(path);
  if (stats?.isSocket() !== true) return [];
  const real = realPath(path);
  // The working directory of a container may have no path on the machine, and no mount can cover it.
  if (real.startsWith('/proc/')) return [];
  const isAmbient = isForDatagrams || ambientPath.test(real);
  return [{ path: real, createdMs: stats.ctimeMs, isAmbient }];
}

function socketsBelow(folder: string, depth: number): readonly string[] {
  const entries = unlessGone(() => readdirSync(folder, { withFileTypes: true }), []);
  return entries.flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory() && depth > 0) return socketsBelow(path, depth - 1);
    return entry.isSocket() ? path : [];
  });
}
