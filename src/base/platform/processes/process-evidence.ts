/**
 * A portable interface to process state. Reads /proc on Linux and `ps` elsewhere, and never relies
 * on the process itself.
 */
import { execFile } from 'node:child_process';
import { closeSync, openSync, readdirSync, readSync } from 'node:fs';
import { promisify } from 'node:util';
import { systemCode } from '../../domain/errors.ts';

/** Identifies a process even if its pid is later reused. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The start time in a platform-specific format. Compare only for equality. */
  readonly startTime: string;
}

export interface ProcessFacts extends ProcessIdentity {
  readonly pgid: number;
  /** `T` is stopped by a signal, `Z` a zombie, as ps and /proc print them. */
  readonly state: string;
  /** User plus system time, in ms: /proc counts ticks of 10 ms. */
  readonly cpuMs: number;
}

export interface ProcessReader {
  /** `/proc` or `ps`: the source named in evidence. */
  readonly source: string;
  /** Returns undefined if the process does not exist. Zombies are returned. */
  read(pid: number): Promise<ProcessFacts | undefined>;
  /** Every process of the group, by pid. Empty when the group is gone. */
  readGroup(pgid: number): Promise<readonly ProcessFacts[]>;
}

export function openProcessReader(platform: NodeJS.Platform = process.platform): ProcessReader {
  return platform === 'linux' ? procReader : psReader;
}

/**
 * Reads synchronously. /proc never waits for a disk, whereas an asynchronous read makes five trips
 * through the thread pool per process, and on a busy machine each trip waits for the scheduler.
 */
const procReader: ProcessReader = {
  source: '/proc',
  read: (pid) => Promise.resolve(pid).then(readProcStat),
  readGroup: (pgid) => Promise.resolve(pgid).then(readProcGroup),
};

/** A stat line has a short name and about 50 numbers. */
const statBuffer = Buffer.alloc(2048);

function readProcStat(pid: number): ProcessFacts | undefined {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(`/proc/${pid}/stat`, 'r');
    return parseProcStat(statBuffer.toString('latin1', 0, readSync(descriptor, statBuffer)));
  } catch (error) {
    if (isGone(error)) return undefined;
    throw error;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

function readProcGroup(pgid: number): readonly ProcessFacts[] {
  if (!groupExists(pgid)) return [];
  return readdirSync('/proc').flatMap((name) => {
    const facts = /^\d+$/.test(name) ? readProcStat(Number(name)) : undefined;
    return facts?.pgid === pgid ? [facts] : [];
  });
}

/** Signal 0 is not delivered: it only tests for existence. */
function groupExists(pgid: number): boolean {
  try {
    return process.kill(-pgid, 0);
  } catch (error) {
    return !isGone(error);
  }
}

/** ENOENT before the open, ESRCH when the process ends between open and read. */
function isGone(error: unknown): boolean {
  return ['ENOENT', 'ESRCH'].includes(systemCode(error, ''));
}

/** USER_HZ: Linux exports 100 to user space on every architecture Node runs on. */
const tickMs = 10;

/** @see proc(5): the command name is in parentheses and may itself hold any character. */
export function parseProcStat(line: string): ProcessFacts | undefined {
  const close = line.lastIndexOf(')');
  const pid = Number.parseInt(line, 10);
  const fields = line.slice(close + 2).split(' ');
  const [state, , pgid] = fields;
  const [user, system, startTime] = [fields[11], fields[12], fields[19]];
  if (close === -1 || state === undefined || startTime === undefined) return undefined;
  return {
    pid,
    startTime,
    pgid: Number(pgid),
    state,
    cpuMs: (Number(user) + Number(system)) * tickMs,
  };
}

const run = promisify(execFile);
const psColumns = 'pid=,pgid=,stat=,time=,lstart=';

const psReader: ProcessReader = {
  source: 'ps',
  async read(pid) {
    return (await ps(['-p', String(pid)]))[0];
  },
  async readGroup(pgid) {
    return (await ps(['-A'])).filter((facts) => facts.pgid === pgid);
  },
};

async function ps(selection: readonly string[]): Promise<readonly ProcessFacts[]> {
  try {
    const { stdout } = await run('ps', [...selection, '-o', psColumns], {
      env: { ...process.env, LC_ALL: 'C' },
    });
    return parsePs(stdout);
  } catch (error) {
    // ps exits 1 when nothing was selected; anything else is a real failure.
    if (systemCode(error, '') === '1') return [];
    throw error;
  }
}

const psLine = /^\s*(\d+)\s+(\d+)\s+(\S)\S*\s+([\d:.-]+)\s+(\S.*\S)\s*$/;

/** Parses `ps -o pid=,pgid=,stat=,time=,lstart=`. */
export function parsePs(output: string): readonly ProcessFacts[] {
  return output.split('\n').flatMap((line) => {
    const [, pid, pgid, state, time, startTime] = psLine.exec(line) ?? [];
    if (state === undefined || time === undefined || startTime === undefined) return [];
    return [{ pid: Number(pid), pgid: Number(pgid), state, cpuMs: parseCpuTime(time), startTime }];
  });
}

/** `[[dd-]hh:]mm:ss[.cc]` as ps prints it. */
function parseCpuTime(text: string): number {
  const [clock = '', days = '0'] = text.split('-').reverse();
  const seconds = clock.split(':').reduce((sum, part) => sum * 60 + Number(part), 0);
  return Math.round((Number(days) * 86_400 + seconds) * 1000);
}

/**
 * Signals a process group if its leader's identity still matches.
 * @returns false if the leader has exited or its pid was reused
 */
export async function signalGroup(
  group: ProcessIdentity,
  signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL',
  reader: ProcessReader = openProcessReader(),
): Promise<boolean> {
  const facts = await reader.read(group.pid);
  if (facts?.startTime !== group.startTime || facts.pgid !== group.pid) return false;
  try {
    process.kill(-group.pid, signal);
    return true;
  } catch (error) {
    if (isGone(error)) return false;
    // macOS reports EPERM for a group of zombies.
    if ((await reader.readGroup(group.pid)).every(({ state }) => state === 'Z')) return false;
    throw error;
  }
}

/** Kills the process group of a detached child. */
export function killChildGroup(pid: number | undefined): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // The group has already exited.
  }
}
