/** Reads the stacks of a program's processes from outside. It finds the processes through /proc. */
import { execFile } from 'node:child_process';
import { readFileSync, readlinkSync } from 'node:fs';
import { delimiter, dirname, isAbsolute } from 'node:path';
import { findOnPath } from '../../chaos/lab/programs.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { parseDump, type Runtime, type ThreadStack } from './stacks.ts';

export interface ReadableProcess {
  readonly pid: number;
  readonly runtime: Runtime;
  /** The path of `py-spy` or `jcmd`, if that is installed. */
  readonly tool: string | undefined;
}

interface Reader {
  readonly name: string;
  /** Matches the memory map of a process. `jcmd` sends SIGQUIT, which would end any other process. */
  readonly library: RegExp;
  readonly args: (pid: string) => readonly string[];
  readonly install: string;
}

export const readers: Readonly<Record<Runtime, Reader>> = {
  jvm: {
    name: 'jcmd',
    library: /\/libjvm\.so$/m,
    args: (pid) => ['-J-XX:TieredStopAtLevel=1', '-J-XX:+UseSerialGC', pid, 'Thread.print'],
    install: 'install a full JDK, which has jcmd',
  },
  python: {
    name: 'py-spy',
    library: /\/(?:lib)?python3[\d.]*\w?(?:\.so[\d.]*)?$/m,
    args: (pid) => ['dump', '--full-filenames', '--pid', pid],
    install: 'run "pip install py-spy"',
  },
};

const timeoutMs = 10_000;
const maxDumpBytes = 16 * 1024 ** 2;

/** The given processes that run Python or a JVM. */
export function readableProcesses(
  pids: readonly number[],
  env: Testbed['env'],
): readonly ReadableProcess[] {
  return pids.flatMap((pid) => {
    try {
      const maps = readFileSync(`/proc/${pid}/maps`, 'utf8');
      const runtime = (['jvm', 'python'] as const).find((one) => readers[one].library.test(maps));
      if (runtime === undefined) return [];
      // A virtual environment or a JDK has the reader beside the interpreter.
      const [command = ''] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
      const own = [command, readlinkSync(`/proc/${pid}/exe`)].filter((path) => isAbsolute(path));
      const PATH = [...own.map((path) => dirname(path)), env['PATH'] ?? []].flat().join(delimiter);
      return { pid, runtime, tool: findOnPath({ PATH }, readers[runtime].name) };
    } catch (error) {
      // The process has ended, or the system has no /proc.
      if (error instanceof Error && 'syscall' in error) return [];
      throw error;
    }
  });
}

/** @returns the threads, or why they could not be read */
export function readThreads(
  { pid, runtime, tool }: ReadableProcess,
  signal: AbortSignal,
): Promise<readonly ThreadStack[] | string> {
  const { name, args } = readers[runtime];
  if (tool === undefined) return Promise.resolve(`${name} is not installed`);
  // The reader must not load the agents in JAVA_TOOL_OPTIONS.
  const options = { env: {}, signal, timeout: timeoutMs, maxBuffer: maxDumpBytes };
  return new Promise((resolve) => {
    execFile(tool, args(String(pid)), options, (error, stdout, stderr) => {
      if (error === null) resolve(parseDump(runtime, pid, stdout));
      else if (/permission denied|not permitted/i.test(stderr))
        resolve(`${name} may not read the process (it requires ptrace permission)`);
      else resolve(`${name} ${error.killed === true ? 'timed out' : 'could not read the process'}`);
    });
  });
}
