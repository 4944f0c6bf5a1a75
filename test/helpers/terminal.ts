/** Runs the built program in a real pseudo-terminal, made by `script` (util-linux, bsdutils). */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { shellQuote } from '../../src/base/platform/terminal/escape.ts';
import { until } from './until.ts';

const program = fileURLToPath(new URL('../../bin/fencepost.js', import.meta.url));

export interface TerminalSession {
  /** Everything shown so far: stdout, stderr and the echo of what was typed. */
  shown(): string;
  /** Waits until the screen shows this. */
  shows(text: string): Promise<void>;
  /** Types keys; `\r` is Enter, `\u0003` Ctrl-C, `\u0004` end of input. */
  type(keys: string): void;
  /** Exit code of the program, once it has ended. */
  ended(): Promise<number>;
}

/** Starts `fencepost ARGS` on a terminal. Without `size`, the terminal reports no dimensions. */
export function onTerminal(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  size?: { readonly columns: number; readonly rows: number },
): TerminalSession {
  return onCommand([process.execPath, program, ...args].map(shellQuote).join(' '), env, size);
}

/** The `onShell` prompt, which contains the previous exit code. */
export const prompt = (code: number): string => `[${code}]> `;

/** Starts bash on a terminal, in which `fencepost` is the built program. */
export function onShell(
  env: Readonly<Record<string, string>>,
  size: { readonly columns: number; readonly rows: number },
): TerminalSession {
  const define = `fencepost() { ${[process.execPath, program].map(shellQuote).join(' ')} "$@"; }`;
  // Disable bracketed paste, and line editing, which redraws lines wider than the terminal.
  const rc = `${define}; PS1='[$?]> '; bind 'set enable-bracketed-paste off'; set +o emacs`;
  return onCommand(`bash --rcfile <(echo ${shellQuote(rc)}) -i`, env, size);
}

/** Starts a command line on a terminal. */
export function onCommand(
  line: string,
  env: Readonly<Record<string, string>>,
  size?: { readonly columns: number; readonly rows: number },
): TerminalSession {
  const sized =
    size === undefined ? line : `stty cols ${size.columns} rows ${size.rows}; exec ${line}`;
  const child = spawn('script', ['-qfec', sized, '/dev/null'], {
    env: { ...process.env, NO_COLOR: '1', SHELL: '/bin/bash', ...env },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  let shown = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (shown += text));
  const ended = new Promise<number>((resolve, reject) => {
    child.once('error', reject).once('close', (code) => {
      resolve(code ?? -1);
    });
  });
  return {
    shown: () => shown,
    async shows(text) {
      await until(`the terminal shows "${text}"`, () => shown.includes(text), 20_000).catch(
        (error: unknown) => {
          throw new Error(`${String(error)}; it shows:\n${shown}`);
        },
      );
    },
    type: (keys) => void child.stdin.write(keys),
    ended: () => ended,
  };
}
