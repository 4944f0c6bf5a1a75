/** Runs the built program as a child process, as a user's shell would. */
import { spawn, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { shellQuote } from '../../src/base/platform/terminal/escape.ts';
import { canRunWarm, runWarm } from './warm-programs.ts';

/** The file that `npx fencepost` runs. */
export const program = fileURLToPath(new URL('../../bin/fencepost.js', import.meta.url));

export interface Ran {
  readonly stdout: string;
  readonly stderr: string;
  /** Undefined if the process was killed by a signal. */
  readonly code: number | undefined;
}

export interface Running {
  readonly child: ChildProcess;
  readonly ended: Promise<Ran>;
}

type Environment = Readonly<Record<string, string>>;

/**
 * Runs `fencepost ARGS` without a terminal. `env` extends the current environment. A short command
 * may get a process that has run others.
 */
export function fencepost(args: readonly string[], env: Environment = {}): Promise<Ran> {
  if (!canRunWarm(args, env)) return startFencepost(args, env).ended;
  return runWarm([process.execPath, program, ...args], {
    ...process.env,
    ...noColorWishes,
    ...env,
  });
}

/** Starts `fencepost ARGS` in a new process without a terminal. */
export function startFencepost(args: readonly string[], env: Environment = {}): Running {
  return start(process.execPath, [program, ...args], env);
}

/** Runs a line of bash, in which `fencepost` is the built program. */
export function inShell(line: string, env: Environment = {}): Promise<Ran> {
  const node = shellQuote(process.execPath);
  const defined = `fencepost() { ${node} ${shellQuote(program)} "$@"; }\n`;
  return start('bash', ['--norc', '-c', defined + line], env).ended;
}

export interface Terminal {
  readonly columns?: number;
  readonly env?: Environment;
  /** Keys to type once the screen shows `after`. By default, there is no input. */
  readonly typed?: { readonly after: string; readonly keys: string };
}

/** Runs `fencepost ARGS` on a terminal. The result's stdout contains both streams. */
export function onTerminal(
  args: readonly string[],
  { columns = 80, env = {}, typed }: Terminal = {},
): Promise<Ran> {
  const command = [process.execPath, program, ...args].map(shellQuote).join(' ');
  const line = `stty cols ${columns}; exec ${command}`;
  const terminal = { TERM: 'xterm', ...env };
  const { child, ended } = start('script', ['-qec', line, '/dev/null'], terminal, typed);
  if (typed !== undefined) {
    let screen = '';
    child.stdout?.on('data', (text: string) => {
      const before = screen.includes(typed.after);
      screen += text;
      if (!before && screen.includes(typed.after)) child.stdin?.write(typed.keys);
    });
  }
  return ended;
}

export function start(
  file: string,
  args: readonly string[],
  env: Environment,
  typed?: Terminal['typed'],
): Running {
  const child = spawn(file, args, {
    env: { ...process.env, ...noColorWishes, ...env },
    stdio: [typed === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
  });
  let [stdout, stderr] = ['', ''];
  child.stdout?.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (stderr += text));
  const ended = new Promise<Ran>((resolve, reject) => {
    child.once('error', reject).once('close', (code) => {
      resolve({ stdout, stderr, code: code ?? undefined });
    });
  });
  return { child, ended };
}

/** Clears the test runner's color and width settings. */
const noColorWishes = { NO_COLOR: undefined, FORCE_COLOR: undefined, COLUMNS: undefined };
