/** The process interface for commands: streams, terminal properties and the abort signal. */
import { setMaxListeners } from 'node:events';
import { closeSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { systemReason } from '../base/domain/errors.ts';
import { outputRedactor, type OutputRedactor } from './output-redactor.ts';
import { wrapDiagnostic } from './wrap-diagnostic.ts';

export interface Io {
  /** The filter that hides passwords on both streams. */
  readonly redact?: OutputRedactor;
  /** Writes data. Resolves when the stream can accept more (back-pressure). */
  out(text: string): Promise<void>;
  /**
   * Writes the outcome of a change to a server. If stdout fails, it falls back to stderr and the
   * exit code is unaffected.
   */
  tell(text: string): Promise<void>;
  /** Progress and notes. */
  err(text: string): void;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** stdout is a terminal. */
  readonly outIsTerminal: boolean;
  readonly errIsTerminal: boolean;
  /** stdin is a terminal, which prompts require. */
  readonly inIsTerminal: boolean;
  /** Terminal width, or undefined when stdout is not a terminal. */
  readonly columns: number | undefined;
  /** Color on stdout: FORCE_COLOR, or a terminal without NO_COLOR and --no-color. */
  readonly color: boolean;
  /**
   * Aborted by the first SIGINT, SIGTERM or SIGHUP, by a closed stdout pipe (reason `EPIPE`), or by
   * a stdout write error (the reason is that error, also in `lost`).
   */
  readonly signal: AbortSignal;
  /** The write error, if output failed for a reason other than a closed pipe. */
  readonly lost: Lost | undefined;
  /**
   * Keeps a second Ctrl-C from ending the process until the returned function is called, so that
   * changes can be undone.
   */
  holdExit(): () => void;
}

export interface Lost {
  readonly stream: 'standard output' | 'standard error';
  readonly error: Error;
  /** The output was written to the other stream. */
  readonly reportedElsewhere: boolean;
}

/**
 * Opens the process streams. A closed stdout does not end the process, because an undo may be
 * pending. It aborts the signal, and later output is discarded.
 */
export function processIo(argv: readonly string[]): Io {
  const abort = sharedAbort();
  let lost: Lost | undefined;
  const { env } = process;
  const redact = outputRedactor(argv, env);
  const stdout = outputStream(process.stdout, redact, (error) => {
    const closed = nobodyThere(error);
    if (closed === undefined) lost = { stream: 'standard output', error, reportedElsewhere: false };
    abort.abort(closed ?? error);
  });
  const stderr = outputStream(process.stderr, diagnosticFormatter(redact), (error) => {
    if (error.code !== 'EPIPE')
      lost ??= { stream: 'standard error', error, reportedElsewhere: false };
  });
  let requested = false;
  let undoing = 0;
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(name, () => {
      if (!requested) abort.abort(name);
      // When a terminal closes, both the kernel and the shell send SIGHUP.
      else if (name === 'SIGHUP') return;
      // A second signal exits immediately, unless an undo is pending.
      else if (undoing === 0) process.exit(130);
      else void stderr.write('fencepost: still undoing changes; wait for it to finish\n');
      requested = true;
    });
  }
  leaveClosedTerminal();
  const outIsTerminal = process.stdout.isTTY;
  return {
    out: (text) => stdout.write(text),
    tell: async (text) => {
      await stdout.write(text);
      await nextTurn();
      if (lost === undefined) return;
      if (lost.stream === 'standard output') void stderr.write(`${lossSentence(lost)}\n${text}`);
      lost = { ...lost, reportedElsewhere: true };
    },
    err: (text) => void stderr.write(text),
    get lost() {
      return lost;
    },
    redact,
    env,
    outIsTerminal,
    errIsTerminal: process.stderr.isTTY,
    // Lazy, because opening stdin takes milliseconds and few commands need it.
    get inIsTerminal() {
      const { stdin } = process;
      if (stdin.isTTY) stdin.off('error', nothingNew).on('error', nothingNew);
      return stdin.isTTY;
    },
    columns: outIsTerminal ? terminalWidth(env, process.stdout) : undefined,
    color: wantsColor(argv, env, outIsTerminal),
    signal: abort.signal,
    holdExit: () => {
      undoing += 1;
      return () => {
        undoing -= 1;
      };
    },
  };
}

/**
 * At exit, Node restores the terminal mode and crashes if the terminal is gone, which replaces the
 * exit code with a signal. It skips closed descriptors.
 */
function leaveClosedTerminal(): void {
  const onTerminal = [0, 1, 2].filter(isatty);
  process.once('exit', () => {
    for (const stream of onTerminal) if (!isatty(stream)) closeSync(stream);
  });
}

/** Ignores stdin errors from setting the mode of a closed terminal. */
function nothingNew(): void {
  // SIGHUP and the end of input already report the closure.
}

/** Returns the abort reason if stdout failed because its pipe or terminal closed. */
function nobodyThere({ code }: NodeJS.ErrnoException): 'EPIPE' | 'SIGHUP' | undefined {
  if (code === 'EPIPE') return code;
  return code === 'EIO' && process.stdout.isTTY ? 'SIGHUP' : undefined;
}

function outputStream(
  stream: NodeJS.WriteStream,
  redact: OutputRedactor,
  onFailed: (error: NodeJS.ErrnoException) => void,
): { write(text: string): Promise<void> } {
  let closed = false;
  stream.on('error', (error: NodeJS.ErrnoException) => {
    closed = true;
    onFailed(error);
    stream.emit('drain');
  });
  return {
    write: (text) =>
      new Promise((resolve) => {
        if (closed || stream.write(redact(text))) resolve();
        else stream.once('drain', resolve);
      }),
  };
}

/** Resolves once both streams have written everything, or failed. A pipe takes only 64 KiB at once. */
export async function flushOutput(): Promise<void> {
  const pending = [process.stdout, process.stderr].filter((stream) => stream.writableLength > 0);
  await Promise.all(pending.map((stream) => new Promise((resolve) => stream.write('', resolve))));
}

/** Describes which stream failed and why. */
export function lossSentence({ stream, error }: Lost): string {
  return `fencepost: ${stream} could not be written: ${systemReason(error)}`;
}

function terminalWidth(env: Io['env'], stream: NodeJS.WriteStream): number {
  const [fromEnvironment, fromTerminal] = [Number(env['COLUMNS']), stream.columns];
  return fromEnvironment > 0 ? fromEnvironment : fromTerminal > 0 ? fromTerminal : 80;
}

function diagnosticFormatter(redact: OutputRedactor): OutputRedactor {
  if (!process.stderr.isTTY) return redact;
  return (text) => wrapDiagnostic(redact(text), terminalWidth(process.env, process.stderr));
}

function wantsColor(argv: readonly string[], env: Io['env'], outIsTerminal: boolean): boolean {
  if ((env['NO_COLOR'] ?? '') !== '' || argv.includes('--no-color')) return false;
  const forced = env['FORCE_COLOR'];
  if (forced !== undefined && forced !== '') return forced !== '0' && forced !== 'false';
  return outIsTerminal && env['TERM'] !== 'dumb';
}

/** Every pending request adds a listener, so more than ten is not a leak. */
function sharedAbort(): AbortController {
  const abort = new AbortController();
  setMaxListeners(0, abort.signal);
  return abort;
}
