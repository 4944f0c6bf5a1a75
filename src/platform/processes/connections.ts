/** The TCP connections of processes, from /proc. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { SocketAddress } from 'node:net';
import type { Endpoint } from '../../domain/target.ts';
import type { Ability } from '../../domain/lock/server-info.ts';

const states = { established: '01', listening: '0A' };

interface Socket {
  readonly link: string;
  readonly localPort: number;
  readonly remote: string;
  readonly state: string | undefined;
  /** It has bytes or, if it listens, connections that no process has taken. */
  readonly hasUnread: boolean;
}

/** A new socket is looked up this often, because it may not be connected yet. */
const lookupsPerSocket = 3;

/** Without it, the other functions here find nothing, and that proves nothing. */
export function processInspection(): Ability {
  return orNone(() => readdirSync('/proc/self/fd')).length > 0
    ? { can: true }
    : { can: false, reason: 'this system has no /proc' };
}

function socketLinks(pids: readonly (number | string)[]): readonly string[] {
  return pids
    .flatMap((pid) =>
      orNone(() => readdirSync(`/proc/${pid}/fd`)).flatMap((fd) =>
        orNone(() => [readlinkSync(`/proc/${pid}/fd/${fd}`)]),
      ),
    )
    .filter((link) => link.startsWith('socket:'));
}

function socketsOf(pids: readonly (number | string)[]): readonly Socket[] {
  const links = new Set(socketLinks(pids));
  return socketsWhere((fields) => links.has(`socket:[${fields[9] ?? ''}]`));
}

/** @param pid selects the network namespace */
function socketsWhere(
  matches: (fields: readonly string[]) => boolean,
  pid: number | 'self' = 'self',
): readonly Socket[] {
  return ['tcp', 'tcp6']
    .flatMap((table) =>
      orNone(() => readFileSync(`/proc/${pid}/net/${table}`, 'latin1').split('\n')),
    )
    .map((line) => line.trim().split(/\s+/))
    .filter(matches)
    .map(([, local = '', remote = '', state, ...rest]) => ({
      link: `socket:[${rest[5] ?? ''}]`,
      localPort: parseAddress(local).port,
      remote,
      state,
      hasUnread: rest[0]?.endsWith(':00000000') === false,
    }));
}

/**
 * @param accepted a connection on the loopback address
 * @returns a test of whether one of some processes has its other end open. Without /proc, none has.
 */
export function connectionOwnerTest(
  accepted: Readonly<Partial<Record<'localPort' | 'remotePort', number | undefined>>>,
): (pids: readonly number[]) => boolean {
  const portOf = (address: string): number => Number.parseInt(address.slice(-4), 16);
  const ends = socketsWhere(
    ([, local = '', remote = '']) =>
      portOf(local) === accepted.remotePort && portOf(remote) === accepted.localPort,
  ).map(({ link }) => link);
  return (pids) => socketLinks(pids).some((link) => ends.includes(link));
}

/** Those of the processes that are connected to the port of `accepted`, from any network namespace. */
export function clientsOf(
  accepted: { readonly localPort?: number | undefined },
  pids: readonly number[],
): readonly number[] {
  return pids.filter((pid) => {
    const links = socketLinks([pid]);
    return (
      links.length > 0 &&
      socketsWhere((fields) => links.includes(`socket:[${fields[9] ?? ''}]`), pid).some(
        ({ remote }) => parseAddress(remote).port === accepted.localPort,
      )
    );
  });
}

export function listeningPorts(pids: readonly number[]): readonly number[] {
  if (socketLinks(pids).length === 0) return [];
  const sockets = socketsOf(pids).filter(({ state }) => state === states.listening);
  return [...new Set(sockets.map(({ localPort }) => localPort))];
}

/** Whether bytes that a client has sent to a port of these processes wait in the kernel. */
export function hasUnreadRequest(pids: readonly number[]): boolean {
  const links = new Set(socketLinks(pids));
  const sockets = socketsWhere(([, , , state]) => Object.values(states).includes(state ?? ''));
  const ports = sockets.flatMap(({ state, link, localPort }) =>
    state === states.listening && links.has(link) ? localPort : [],
  );
  return sockets.some(({ hasUnread, localPort }) => hasUnread && ports.includes(localPort));
}

/** The name of the process that listens on `port`, if it matches `names` and is visible to this user. */
export function listenerName(port: number, names: RegExp): string | undefined {
  const listens = ({ state, localPort }: Socket): boolean =>
    state === states.listening && localPort === port;
  for (const pid of orNone(() => readdirSync('/proc')).filter((name) => /^\d+$/.test(name))) {
    const [name = ''] = orNone(() => readFileSync(`/proc/${pid}/comm`, 'utf8').split('\n'));
    if (names.test(name) && socketsOf([pid]).some(listens)) return name;
  }
  return undefined;
}

/** Reading the kernel's table of connections can take 100 ms, so it is read only for new sockets. */
export class ConnectionSampler {
  readonly #lookups = new Map<string, number>();

  /** @returns the remote addresses, if there may be a new one; none on a system without /proc */
  sample(pids: readonly number[], links = socketLinks(pids)): readonly Endpoint[] {
    const fresh = links.filter((link) => (this.#lookups.get(link) ?? 0) < lookupsPerSocket);
    if (fresh.length === 0) return [];
    for (const link of fresh) this.#lookups.set(link, (this.#lookups.get(link) ?? 0) + 1);
    const sockets = socketsOf(pids);
    const listening = sockets.filter(({ state }) => state === states.listening);
    const established = sockets.filter(({ state }) => state === states.established);
    for (const { link } of [...listening, ...established])
      this.#lookups.set(link, lookupsPerSocket);
    const outgoing = established
      .filter(({ localPort }) => !listening.some((one) => one.localPort === localPort))
      .map(({ localPort, remote }) => ({ localPort, remote: parseAddress(remote) }));
    // An event loop, such as that of pika, may wake itself through a pair of TCP sockets.
    return outgoing
      .filter(
        ({ localPort, remote }) =>
          !outgoing.some((one) => one.localPort === remote.port && one.remote.port === localPort),
      )
      .map(({ remote }) => remote);
  }
}

/**
 * Polls a process and its children every few milliseconds, to see connections that last for one
 * statement. It uses at most a quarter of the time.
 * @param pid or a function that returns the processes, each of which is polled with its children
 * @returns a function that ends the watch
 */
export function watchConnections(
  pid: number | (() => readonly number[]),
  onConnections: (remotes: readonly Endpoint[]) => void,
): () => void {
  const sampler = new ConnectionSampler();
  const poll = (): void => {
    const pids = (typeof pid === 'number' ? [pid] : pid()).flatMap(withChildren);
    const startedMs = performance.now();
    const links = socketLinks(pids);
    const tookMs = performance.now() - startedMs;
    onConnections(sampler.sample(pids, links));
    timer = setTimeout(poll, Math.max(2, 3 * tookMs));
  };
  let timer = setTimeout(poll);
  return () => {
    clearTimeout(timer);
  };
}

/** Those of the main thread. */
export function childrenOf(pid: number): readonly number[] {
  const file = `/proc/${pid}/task/${pid}/children`;
  return orNone(() => readFileSync(file, 'latin1').match(/\d+/g) ?? []).map(Number);
}

/** Whether a thread of the process or its descendants runs, or waits for a processor or a disk. */
export function isRunnable(pid: number): boolean {
  return withChildren(pid).some((one) =>
    orNone(() => readdirSync(`/proc/${one}/task`)).some((thread) =>
      orNone(() => [readFileSync(`/proc/${one}/task/${thread}/stat`, 'latin1')]).some((stat) =>
        'RD'.includes(stat.charAt(stat.lastIndexOf(')') + 2)),
      ),
    ),
  );
}

export function withChildren(pid: number): readonly number[] {
  return [pid, ...childrenOf(pid).flatMap(withChildren)];
}

/** `0100007F:1538`: the address in little-endian 32-bit words, and the port. */
function parseAddress(text: string): Endpoint {
  const [hex = '', port = ''] = text.split(':');
  const bytes = Buffer.from(hex, 'hex').swap32();
  const host =
    bytes.length === 4
      ? bytes.join('.')
      : new SocketAddress({
          family: 'ipv6',
          address: bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:'),
        }).address;
  return { host: host.replace(/^::ffff:/, ''), port: Number.parseInt(port, 16) };
}

function orNone(read: () => readonly string[]): readonly string[] {
  try {
    return read();
  } catch {
    // The process or descriptor is gone, or there is no /proc.
    return [];
  }
}
