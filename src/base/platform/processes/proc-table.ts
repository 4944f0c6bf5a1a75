/** The process table of Linux, from /proc. */
import { closeSync, openSync, readdirSync, readFileSync, readlinkSync, readSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { isIPv4, SocketAddress } from 'node:net';
import type { Endpoint } from '../../domain/target.ts';
import type { Pids, ProcessTable, TcpSocket } from './table.ts';

const states = { established: '01', listening: '0A' };

/** A new socket is looked up this often, because it may not be connected yet. */
const lookupsPerSocket = 3;

/** The fields of each line of the kernel's table, by the target of a descriptor's link. */
type SocketRows = ReadonlyMap<string, readonly string[]>;

export const procTable: ProcessTable = {
  all: processIds,
  childrenOf,
  withDescendants,
  isRunnable: (pids) => withDescendants(pids).some(hasRunnableThread),
  withVariable: (text, pids = processIds()) =>
    pids.filter((pid) => read(`${pid}/environ`).includes(text)),
  sockets(pids) {
    const member = pids.find((pid) => socketLinks([pid]).length > 0);
    return member === undefined ? [] : socketsAt(socketLinks(pids), socketRows(member));
  },
  socketSnapshot() {
    const rows = socketRows();
    return (pids) => socketsAt(socketLinks(pids), rows);
  },
  socketSampler() {
    const lookups = new Map<string, number>();
    return (pids) => sample(socketLinks(pids), lookups);
  },
  watchSockets,
  blindSpots: () => [],
};

type SocketListener = (sockets: readonly TcpSocket[]) => void;

/**
 * Looks up only the sockets that last from one poll to the next. Another thread reads the kernel's
 * table, so that no proxy stalls.
 */
function watchSockets(roots: () => Pids, onSockets: SocketListener): () => void {
  const lookups = new Map<string, number>();
  const ended = new AbortController();
  let earlier = new Set<string>();
  const poll = async (): Promise<void> => {
    const startedMs = performance.now();
    const links = socketLinks(withDescendants(roots()));
    const tookMs = performance.now() - startedMs;
    if (freshLinks(links, lookups).some((link) => earlier.has(link))) {
      const tables = ['tcp', 'tcp6'].map((name) =>
        readFile(`/proc/self/net/${name}`, 'latin1').catch(() => ''),
      );
      const rows = rowsIn(await Promise.all(tables));
      if (!ended.signal.aborted) onSockets(sample(links, lookups, () => rows));
    }
    earlier = new Set(links);
    await delay(Math.max(25, 20 * tookMs), undefined, { ref: false });
    if (!ended.signal.aborted) void poll();
  };
  void poll();
  return () => {
    ended.abort();
  };
}

export function hasProc(): boolean {
  return list('self/fd').length > 0;
}

/** An emulation of Linux, such as WSL 1, may have an empty table. It then counts no sockets either. */
export function hasSocketTable(): boolean {
  return /^sockets: used [1-9]|^TCP: .*alloc [1-9]/m.test(read('self/net/sockstat'));
}

/** Of all processes in the network namespace of fencepost. */
export function listeningPortsOfNetwork(): readonly number[] {
  const rows = socketRows();
  const listeners = socketsAt([...rows.keys()], rows).filter(({ remote }) => remote === undefined);
  return [...new Set(listeners.map(({ localPort }) => localPort))];
}

export interface SocketOwner {
  readonly uid: number;
  /** The target of a descriptor's link. */
  readonly link: string;
}

/** Who has opened a connection between these IPv4 addresses. Undefined if it is not listed. */
export function connectionOwner(
  client: Endpoint,
  server: Endpoint,
): SocketOwner | 'closed' | undefined {
  if (!isIPv4(client.host)) return undefined;
  const from = formatAddress(client);
  const to = formatAddress(server);
  // Java connects from an IPv6 socket.
  for (const [table, prefix] of Object.entries({ tcp: '', tcp6: '0000000000000000FFFF0000' })) {
    const row = unlessGone(() => findRow(table, ` ${prefix}${from} ${prefix}${to} `), undefined);
    const [uid, , inode] = row?.trim().split(/\s+/).slice(6) ?? [];
    if (inode === undefined) continue;
    return inode === '0' ? 'closed' : { uid: Number(uid), link: `socket:[${inode}]` };
  }
  return undefined;
}

const page = Buffer.allocUnsafe(65_536);

/** The kernel makes the table as it is read, in whole rows, so stopping at the row saves time. */
function findRow(table: string, start: string): string | undefined {
  const descriptor = openSync(`/proc/self/net/${table}`, 'r');
  try {
    for (;;) {
      const rows = page.toString('latin1', 0, readSync(descriptor, page));
      const at = rows.indexOf(start);
      if (at !== -1) return rows.slice(at, rows.indexOf('\n', at));
      if (rows === '') return undefined;
    }
  } finally {
    closeSync(descriptor);
  }
}

/** Whether a descendant of `root` has the socket. If its sockets cannot be listed, its user decides. */
export function isInProcessTree({ uid, link }: SocketOwner, root: number): boolean {
  return withDescendants([root]).some((pid) => {
    const links = socketLinks([pid]);
    if (links.length > 0 || process.geteuid?.() === 0) return links.includes(link);
    return statusOf(pid, 'Uid')[1] === uid;
  });
}

/** Whether this user has a process in a PID namespace below ours. */
export function hasContainedProcess(uid: number): boolean {
  const depth = statusOf(process.pid, 'NSpid').length;
  return processIds().some(
    (pid) => statusOf(pid, 'NSpid').length > depth && statusOf(pid, 'Uid')[1] === uid,
  );
}

function statusOf(pid: number, field: string): readonly number[] {
  const line = new RegExp(`^${field}:.*`, 'm').exec(read(`${pid}/status`))?.[0];
  return line?.match(/\d+/g)?.map(Number) ?? [];
}

export function processIds(): Pids {
  return readdirSync('/proc').map(Number).filter(Number.isInteger);
}

/** Those of the main thread. */
function childrenOf(pid: number): Pids {
  return read(`${pid}/task/${pid}/children`).match(/\d+/g)?.map(Number) ?? [];
}

function withDescendants(pids: Pids): Pids {
  const found = new Set(pids);
  for (const pid of found) for (const child of childrenOf(pid)) found.add(child);
  return [...found];
}

function hasRunnableThread(pid: number): boolean {
  return list(`${pid}/task`).some((thread) =>
    /\) [RD] [^)]*$/.test(read(`${pid}/task/${thread}/stat`)),
  );
}

function socketLinks(pids: Pids): readonly string[] {
  return pids
    .flatMap((pid) =>
      list(`${pid}/fd`).map((fd) => unlessGone(() => readlinkSync(`/proc/${pid}/fd/${fd}`), '')),
    )
    .filter((link) => link.startsWith('socket:'));
}

function socketRows(namespaceOf: number | 'self' = 'self'): SocketRows {
  return rowsIn(['tcp', 'tcp6'].map((table) => read(`${namespaceOf}/net/${table}`)));
}

function rowsIn(tables: readonly string[]): SocketRows {
  return new Map(
    tables
      .flatMap((table) => table.split('\n').slice(1, -1))
      .map((line) => line.trim().split(/\s+/))
      .map((fields) => [`socket:[${fields[9] ?? ''}]`, fields]),
  );
}

/** These never appear in the table of connections. The standard streams of a child process are among them. */
function unixSocketLinks(): readonly string[] {
  return read('self/net/unix')
    .split('\n')
    .map((line) => `socket:[${line.split(/\s+/)[6] ?? ''}]`);
}

function socketsAt(links: readonly string[], rows: SocketRows): readonly TcpSocket[] {
  return [...new Set(links)].flatMap((link) => {
    const [, local, remote = '', state, queues = ''] = rows.get(link) ?? [];
    if (local === undefined) return [];
    return {
      localPort: parseAddress(local).port,
      remote: state === states.listening ? undefined : parseAddress(remote),
      isEstablished: state === states.established,
      hasUnread: !queues.endsWith(':00000000'),
    };
  });
}

function freshLinks(
  links: readonly string[],
  lookups: ReadonlyMap<string, number>,
): readonly string[] {
  return links.filter((link) => (lookups.get(link) ?? 0) < lookupsPerSocket);
}

/** Reading the kernel's table of connections can take 100 ms, so it is read only for new sockets. */
function sample(
  links: readonly string[],
  lookups: Map<string, number>,
  readRows: () => SocketRows = socketRows,
): readonly TcpSocket[] {
  const fresh = freshLinks(links, lookups);
  if (fresh.length === 0) return [];
  const rows = readRows();
  const unix = fresh.every((link) => rows.has(link)) ? [] : unixSocketLinks();
  for (const link of fresh) {
    const isSettled =
      unix.includes(link) || Object.values(states).includes(rows.get(link)?.[3] ?? '');
    lookups.set(link, isSettled ? lookupsPerSocket : (lookups.get(link) ?? 0) + 1);
  }
  return socketsAt(links, rows);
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

function formatAddress({ host, port }: Endpoint): string {
  const hex = Buffer.from(host.split('.').map(Number)).swap32().toString('hex');
  return `${hex}:${port.toString(16).padStart(4, '0')}`.toUpperCase();
}

/** With any other encoding, Node.js allocates 64 KiB for each file of /proc. */
function read(path: string): string {
  return unlessGone(() => readFileSync(`/proc/${path}`, 'utf8'), '');
}

function list(path: string): readonly string[] {
  return unlessGone(() => readdirSync(`/proc/${path}`), []);
}

export function unlessGone<T>(request: () => T, nothing: T): T {
  try {
    return request();
  } catch {
    // The process or descriptor is gone, or belongs to another user.
    return nothing;
  }
}
