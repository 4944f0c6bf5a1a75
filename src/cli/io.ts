/** The process as commands see it: streams, terminal facts, and the signal of Ctrl-C. */
import { setMaxListeners } from 'node:events';
import { closeSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { systemReason } from '../domain/errors.ts';
import { outputRedactor, type Redactor } from './output-redactor.ts';

export interface Io {
  /** Data. Resolves when the stream can take more (back-pressure). */
  out(text: string): Promise<void>;
  /**
   * What an act on a server has to say: to stderr where stdout takes nothing more. The exit code of
   * the command then stays as it is.
   */
  tell(text: string): Promise<void>;
  /** Progress and notes. */
  err(text: string): void;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** stdout is a terminal. */
  readonly outIsTerminal: boolean;
  readonly errIsTerminal: boolean;
  /** stdin is a terminal: only then may a question be asked. */
  readonly inIsTerminal: boolean;
  /** Terminal width, or undefined when stdout is not a terminal. */
  readonly columns: number | undefined;
  /** Colour on stdout: FORCE_COLOR, or a terminal without NO_COLOR and --no-color. */
  readonly color: boolean;
  /**
   * Aborted by the first SIGINT, SIGTERM or SIGHUP, when nobody reads stdout any more (reason `EPIPE`), and
   * when stdout cannot be written (reason: the system's error, also in `lost`).
   */
  readonly signal: AbortSignal;
  /** Of output that could not be written, a closed pipe aside: the system's error. */
  readonly lost: Lost | undefined;
  /**
   * Until the returned function is called, a second Ctrl-C does not end the process: something must
   * be undone first.
   */
  holdExit(): () => void;
}

export interface Lost {
  readonly stream: 'standard output' | 'standard error';
  readonly error: Error;
  /** What it would have said was told elsewhere. */
  readonly reportedElsewhere: boolean;
}

/**
 * Opens the real process streams. A closed stdout does not end the process on the spot (an undo
 * may be due): it aborts the signal, and what is still written goes nowhere.
 */
export function processIo(argv: readonly string[]): Io {
  const abort = new AbortController();
  // Every request under way listens to it: more than ten are no leak.
  setMaxListeners(0, abort.signal);
  let lost: Lost | undefined;
  const redact = outputRedactor(argv, process.env);
  const stdout = outputStream(process.stdout, redact, (error) => {
    const closed = nobodyThere(error);
    if (closed === undefined) lost = { stream: 'standard output', error, reportedElsewhere: false };
    abort.abort(closed ?? error);
  });
  const stderr = outputStream(process.stderr, redact, (error) => {
    if (error.code !== 'EPIPE')
      lost ??= { stream: 'standard error', error, reportedElsewhere: false };
  });
  let requested = false;
  let undoing = 0;
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(name, () => {
      if (!requested) abort.abort(name);
      // A terminal that closes sends it twice: by the kernel, and by the shell.
      else if (name === 'SIGHUP') return;
      // The second one means it, unless something would be left broken.
      else if (undoing === 0) process.exit(130);
      else void stderr.write('fencepost: still undoing changes; wait for it to finish\n');
      requested = true;
    });
  }
  leaveClosedTerminal();
  const env = process.env;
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
    env,
    outIsTerminal,
    errIsTerminal: process.stderr.isTTY,
    // A getter: opening stdin costs milliseconds, and few commands ask.
    get inIsTerminal() {
      const { stdin } = process;
      if (stdin.isTTY) stdin.off('error', nothingNew).on('error', nothingNew);
      return stdin.isTTY;
    },
    columns: outIsTerminal ? terminalWidth(env) : undefined,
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
 * At its end Node gives the terminal its mode back, and crashes where that is gone: instead of an exit code
 * there would be a signal. Streams that are closed it leaves alone.
 */
function leaveClosedTerminal(): void {
  const onTerminal = [0, 1, 2].filter(isatty);
  process.once('exit', () => {
    for (const stream of onTerminal) if (!isatty(stream)) closeSync(stream);
  });
}

/** A terminal that closes sends SIGHUP, and ends what is typed: that it takes no more settings adds nothing. */
function nothingNew(): void {
  // Said above.
}

/** What it means that stdout fails because nobody is there any more: a closed pipe, or terminal. */
function nobodyThere({ code }: NodeJS.ErrnoException): 'EPIPE' | 'SIGHUP' | undefined {
  if (code === 'EPIPE') return code;
  return code === 'EIO' && process.stdout.isTTY ? 'SIGHUP' : undefined;
}

function outputStream(
  stream: NodeJS.WriteStream,
  redact: Redactor,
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

/** One sentence: which stream, and the system's reason. */
export function lossSentence({ stream, error }: Lost): string {
  return `fencepost: ${stream} could not be written: ${systemReason(error)}`;
}

function terminalWidth(env: Io['env']): number {
  const [fromEnvironment, fromTerminal] = [Number(env['COLUMNS']), process.stdout.columns];
  return fromEnvironment > 0 ? fromEnvironment : fromTerminal > 0 ? fromTerminal : 80;
}

function wantsColor(argv: readonly string[], env: Io['env'], outIsTerminal: boolean): boolean {
  if ((env['NO_COLOR'] ?? '') !== '' || argv.includes('--no-color')) return false;
  const forced = env['FORCE_COLOR'];
  if (forced !== undefined && forced !== '') return forced !== '0' && forced !== 'false';
  return outIsTerminal && env['TERM'] !== 'dumb';
}
