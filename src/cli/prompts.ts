/** Interactive prompts. They fail without a terminal. */
import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { Interrupted, UsageError } from '../base/domain/errors.ts';
import { Secret } from '../base/domain/target.ts';
import { keysOf, type Key } from './full-screen.ts';
import type { Io } from './io.ts';

/**
 * Asks one question on stderr and returns the line typed, without its line break.
 * @throws {UsageError} `no-terminal` when stdin is not a terminal: piped input is never consent
 * @throws {Interrupted} on Ctrl-C, Esc or end of input
 */
export async function askLine(question: string, io: Io): Promise<string> {
  const shown = writableTo((text) => {
    io.err(text);
  });
  try {
    return await ask(question, io, shown);
  } catch (error) {
    // Start the next message on a new line.
    if (error instanceof Interrupted) io.err('\n');
    throw error;
  }
}

/**
 * Like `askLine`, without echo.
 * @throws {UsageError} `no-terminal`
 * @throws {Interrupted} on Ctrl-C, Esc or end of input
 */
export async function askSecret(question: string, io: Io): Promise<Secret> {
  const shown = writableTo(() => undefined);
  // Print the prompt last, so that input typed after it is neither echoed nor dropped.
  const stands = (): void => {
    io.err(question);
  };
  try {
    return new Secret(await ask('', io, shown, stands));
  } finally {
    if (io.inIsTerminal) io.err('\n');
  }
}

function writableTo(write: (text: string) => void): Writable {
  return new Writable({
    write: (chunk: Buffer | string, _encoding, done) => {
      write(chunk.toString());
      done();
    },
  });
}

/**
 * Asks on stderr for a single key, which is not shown.
 * @throws {Interrupted} on Ctrl-C, end of input, or the signal
 */
export async function askKey(question: string, io: Io): Promise<Key> {
  await dropTypedAhead();
  const { stdin } = process;
  io.err(question);
  const ended = new AbortController();
  try {
    return await new Promise<Key>((resolve, reject) => {
      const interrupted = (): void => {
        reject(new Interrupted({ definite: true }));
      };
      const read = (bytes: Buffer): void => {
        const [key] = keysOf(bytes.toString('utf8'));
        if (key === 'interrupt') interrupted();
        else if (key !== undefined && key !== 'suspend') resolve(key);
      };
      io.signal.addEventListener('abort', interrupted, { signal: ended.signal });
      ended.signal.addEventListener('abort', () => {
        stdin.off('data', read).off('end', interrupted);
      });
      stdin.on('data', read).on('end', interrupted);
      stdin.resume();
    });
  } finally {
    ended.abort();
    stdin.pause();
    stdin.setRawMode(false);
    io.err('\n');
  }
}

/** @param stands called once input is being read */
async function ask(
  question: string,
  io: Io,
  echo: Writable,
  stands: () => void = () => undefined,
): Promise<string> {
  if (!io.inIsTerminal) {
    throw new UsageError('cannot prompt for input without a terminal', {
      code: 'no-terminal',
      hint: 'pass the value as an option; see `--help`',
    });
  }
  await dropTypedAhead();
  const lines = createInterface({ input: process.stdin, output: echo, terminal: true });
  return new Promise((resolve, reject) => {
    const interrupted = (): void => {
      lines.close();
    };
    const pressed = (_text: unknown, key: { readonly name?: string }): void => {
      if (key.name === 'escape') lines.close();
    };
    io.signal.addEventListener('abort', interrupted, { once: true });
    process.stdin.on('keypress', pressed);
    lines.on('SIGINT', interrupted);
    // The terminal is gone.
    lines.on('error', () => {
      reject(new Interrupted({ definite: true }));
    });
    lines.on('close', () => {
      process.stdin.off('keypress', pressed);
      io.signal.removeEventListener('abort', interrupted);
      reject(new Interrupted({ definite: true }));
    });
    lines.question(question, (answer) => {
      resolve(answer);
      lines.close();
    });
    stands();
  });
}

/** Buffered terminal input is read within one turn of the event loop. */
const dropMs = 30;
const ctrlC = 3;

/**
 * Discards keys typed before the prompt. Leaves the terminal in raw mode for the caller.
 * @throws {Interrupted} if one of them was Ctrl-C
 */
async function dropTypedAhead(): Promise<void> {
  const { stdin } = process;
  const dropped: Buffer[] = [];
  const drop = (bytes: Buffer): void => void dropped.push(bytes);
  stdin.setRawMode(true);
  stdin.on('data', drop);
  stdin.resume();
  await new Promise((resolve) => setTimeout(resolve, dropMs));
  stdin.pause();
  stdin.off('data', drop);
  if (!dropped.some((bytes) => bytes.includes(ctrlC))) return;
  stdin.setRawMode(false);
  throw new Interrupted({ definite: true });
}
