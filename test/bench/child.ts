/** Runs a program and measures its wall time, CPU time, peak memory and output lines. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Build, Sample } from './bench.ts';

export interface ProgramRun {
  readonly file: string;
  readonly args: readonly string[];
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** A run that prints fewer lines fails. */
  readonly minLines?: number;
  /** Default: 0. */
  readonly exitCode?: number | readonly number[];
  /** Interrupts a program that would keep running, at its first output. */
  readonly untilOutput?: boolean | undefined;
  readonly onStderr?: (text: string) => void;
}

/** Resource usage after the last poll is missed. */
const pollIntervalMs = 25;

/** Describes a run of the built CLI. */
export function fencepost(build: Build, args: readonly string[], minLines?: number): ProgramRun {
  return node([build.program, ...args], minLines);
}

/** Describes a run of a minimal program in floors/. */
export function floor(name: string, args: readonly string[], minLines?: number): ProgramRun {
  const file = fileURLToPath(new URL(`./floors/${name}.js`, import.meta.url));
  return node([file, ...args], minLines);
}

export function node(args: readonly string[], minLines?: number): ProgramRun {
  return {
    file: process.execPath,
    args,
    ...(minLines === undefined ? {} : { minLines }),
  };
}

/** @throws {Error} when the program fails, or prints too little */
export async function measure(run: ProgramRun): Promise<Sample> {
  const startedMs = performance.now();
  const child = spawn(run.file, run.args, {
    env: { ...process.env, ...run.env },
    cwd: run.cwd,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let [lines, outputBytes] = [0, 0];
  child.stdout.on('data', (chunk: Buffer) => {
    if (run.untilOutput === true && lines === 0) child.kill('SIGINT');
    outputBytes += chunk.length;
    for (let at = chunk.indexOf(10); at >= 0; at = chunk.indexOf(10, at + 1)) lines += 1;
  });
  let complaint = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    run.onStderr?.(text);
    outputBytes += text.length;
    complaint = (complaint + text).slice(-2000);
  });
  let seen: Pick<Sample, 'cpuMs' | 'peakMib'> = {};
  const timer = setInterval(() => {
    if (child.pid !== undefined) seen = inspect(child.pid) ?? seen;
  }, pollIntervalMs);
  const code = await new Promise<number | null>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', resolve);
  }).finally(() => {
    clearInterval(timer);
  });
  const ms = performance.now() - startedMs;
  if (![run.exitCode ?? 0].flat().includes(code ?? -1) || lines < (run.minLines ?? 0)) {
    throw new Error(
      `${run.file} ${run.args.join(' ')} ended with ${String(code)} after ${lines} lines: ${complaint}`,
    );
  }
  return { ms, outputBytes, ...seen };
}

/** Returns the process's resource usage, or undefined if it has exited or /proc is missing. */
export function inspect(pid: number): Pick<Sample, 'cpuMs' | 'peakMib'> | undefined {
  let status: string, stat: string;
  try {
    status = readFileSync(`/proc/${pid}/status`, 'utf8');
    stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch {
    // /proc is missing or the process has exited. The caller keeps the last sample.
    return undefined;
  }
  const kib = /^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1];
  if (kib === undefined) return undefined;
  // Fields 14 and 15 (utime, stime), indexed from after the command's closing parenthesis.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const ticks = Number(fields[11]) + Number(fields[12]);
  return { cpuMs: (ticks * 1000) / ticksPerSecond, peakMib: Number(kib) / 1024 };
}

/** Kernel accounting rate. It is the same on every Linux that Node supports. */
const ticksPerSecond = 100;
