/** The process table of a system without /proc, from `ps` and `lsof`. Their options are valid on macOS and Linux. */
import { execFile, spawnSync } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import type { Environment } from '../../domain/env.ts';
import type { Endpoint } from '../../domain/target.ts';
import type { Pids, ProcessTable, SocketReader, TcpSocket } from './table.ts';

type ToolCall = readonly [tool: 'ps' | 'lsof', ...args: string[]];

interface ProcessRow {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly state: string;
}

const restMs = 500;
const limits = { encoding: 'latin1', maxBuffer: 256 * 1024 ** 2, timeout: 20_000 } as const;
const listProcesses: ToolCall = ['ps', '-A', '-o', 'pid=,ppid=,pgid=,stat='];
const listEnvironments: ToolCall = ['ps', 'xeww', '-o', 'pid=,command='];

function listSockets(ids: Pids, by: '-p' | '-g' = '-p'): ToolCall {
  return ['lsof', '-nPlw', '-a', '-iTCP', by, ids.join(), '-Tqs', '-FfnT'];
}

export class CommandTable implements ProcessTable {
  readonly #env: Environment;
  readonly #failed = new Set<ToolCall[0]>();

  constructor(env: Environment) {
    this.#env = { ...env, LC_ALL: 'C' };
  }

  all(): Pids | undefined {
    return this.#rows()?.map(({ pid }) => pid);
  }

  childrenOf(parent: number): Pids | undefined {
    return this.#rows()?.flatMap((row) => (row.parent === parent ? row.pid : []));
  }

  withDescendants(pids: Pids): Pids | undefined {
    const rows = this.#rows();
    return rows && familyOf(pids, rows);
  }

  /** On macOS, the state is that of the busiest thread, and `U` stands for Linux's `D`. */
  isRunnable(pids: Pids): boolean | undefined {
    const rows = this.#rows();
    if (rows === undefined) return undefined;
    const family = familyOf(pids, rows);
    return rows.some(({ pid, state }) => family.includes(pid) && /^[RDU]/.test(state));
  }

  withVariable(text: string, pids?: Pids): Pids | undefined {
    return this.#run(listEnvironments)
      ?.split('\n')
      .filter((line) => line.includes(` ${text}`))
      .map((line) => Number.parseInt(line, 10))
      .filter((pid) => pids?.includes(pid) ?? true);
  }

  sockets(pids: Pids): readonly TcpSocket[] | undefined {
    return pids.length === 0 ? [] : parseSockets(this.#run(listSockets(pids)));
  }

  socketSnapshot(): SocketReader {
    return (pids) => this.sockets(pids);
  }

  socketSampler(): SocketReader {
    return (pids) => this.sockets(pids);
  }

  /**
   * A poll takes tens of milliseconds, during which the proxies must keep working. It selects process
   * groups, because a short process can end between `ps` and `lsof`.
   */
  watchSockets(roots: () => Pids, onSockets: (sockets: readonly TcpSocket[]) => void): () => void {
    let listener: typeof onSockets | undefined = onSockets;
    let rows: readonly ProcessRow[] | undefined = [];
    const poll = async (): Promise<void> => {
      if (rows === undefined) return;
      const groups = groupsOf(roots(), rows);
      const [processes, files] = await Promise.all([
        this.#start(listProcesses),
        groups.length === 0 ? '' : this.#start(listSockets(groups, '-g')),
      ]);
      rows = parseRows(processes);
      const sockets = parseSockets(files);
      if (sockets === undefined) return;
      listener?.(sockets);
      await delay(restMs);
      if (listener !== undefined) void poll();
    };
    void poll();
    return () => {
      listener = undefined;
    };
  }

  blindSpots(): readonly string[] {
    if (this.#failed.size === 0)
      return ['brief connections to a server without a proxy (lsof can miss them)'];
    const busy = this.#failed.has('ps') ? ', or is still busy while it is silent' : '';
    const reason = `this system has no /proc, and ${[...this.#failed].join(' and ')} failed`;
    return [`whether the program uses a server without a proxy${busy} (${reason})`];
  }

  #rows(): readonly ProcessRow[] | undefined {
    return parseRows(this.#run(listProcesses));
  }

  #run([tool, ...args]: ToolCall): string | undefined {
    const { status, stdout, stderr } = spawnSync(tool, args, { ...limits, env: this.#env });
    return this.#hasAnswered(tool, status, stderr) ? stdout : undefined;
  }

  #start([tool, ...args]: ToolCall): Promise<string | undefined> {
    return new Promise((resolve) => {
      execFile(tool, args, { ...limits, env: this.#env }, (error, stdout, stderr) => {
        resolve(this.#hasAnswered(tool, error ? error.code : 0, stderr) ? stdout : undefined);
      });
    });
  }

  /** lsof exits 1 without a message if a process has no socket. */
  #hasAnswered(tool: ToolCall[0], status: unknown, stderr: string): boolean {
    if (status === 0 || (tool === 'lsof' && status === 1 && stderr === '')) return true;
    this.#failed.add(tool);
    return false;
  }
}

function parseRows(output: string | undefined): readonly ProcessRow[] | undefined {
  if (output === undefined) return undefined;
  return [...output.matchAll(/^ *(\d+) +(\d+) +(\d+) +(\S+)/gm)].map(
    ([, pid, parent, group, state = '']) => ({
      pid: Number(pid),
      parent: Number(parent),
      group: Number(group),
      state,
    }),
  );
}

function familyOf(roots: Pids, rows: readonly ProcessRow[]): Pids {
  const found = new Set(roots.filter((root) => rows.some(({ pid }) => pid === root)));
  for (const one of found) for (const { pid, parent } of rows) if (parent === one) found.add(pid);
  return [...found];
}

/** The groups that the roots or their descendants lead. */
function groupsOf(roots: Pids, rows: readonly ProcessRow[]): Pids {
  const leaders = familyOf(roots, rows).filter((pid) => rows.some(({ group }) => group === pid));
  return [...new Set([...roots.filter((pid) => pid > 0), ...leaders])];
}

/** Each socket has lines such as `f12`, `n[::1]:50312->[::1]:5432`, `TST=ESTABLISHED` and `TQR=0`. */
function parseSockets(output: string | undefined): readonly TcpSocket[] | undefined {
  return output?.split(/^f/m).flatMap((fields) => {
    const [local, remote] = /^n(.+)/m.exec(fields)?.[1]?.split('->').map(parseAddress) ?? [];
    if (local === undefined || (remote === undefined && !/^TST=LISTEN/m.test(fields))) return [];
    return {
      localPort: local.port,
      remote,
      isEstablished: /^TST=ESTABLISHED/m.test(fields),
      hasUnread: /^TQR=[1-9]/m.test(fields),
    };
  });
}

function parseAddress(text: string): Endpoint {
  const at = text.lastIndexOf(':');
  const host = text.slice(0, at).replace(/^\[(?:::ffff:)?(.*)\]$/, '$1');
  return { host, port: Number(text.slice(at + 1)) };
}
