/** Writing results: the `-o` option, lines in batches, colours, and progress that leaves no trace. */
import { Option, type Command } from 'commander';
import { plainPaint, type Paint } from '../platform/terminal/paint.ts';
import { countWord } from '../domain/amount.ts';
import { formatDuration } from '../domain/duration.ts';
import { fitCells } from '../platform/terminal/width.ts';
import type { Io } from './io.ts';

/** Forms in which `run` and `report` tell a run; `text` is another name of `table`. */
export const runFormats = ['table', 'text', 'json', 'junit', 'md', 'html'] as const;
export type RunFormat = (typeof runFormats)[number];

/** Adds `-o, --output`; the first format is the default. */
export function addOutputOption(command: Command, formats: readonly string[]): Command {
  return command.addOption(
    new Option('-o, --output <format>', 'output format').choices(formats).default(formats[0]),
  );
}

/** Colours for stdout, loaded only when they are wanted. */
export async function paintFor(io: Io): Promise<Paint> {
  if (!io.color) return plainPaint;
  const { colorPaint } = await import('../platform/terminal/paint.ts');
  return colorPaint();
}

export interface LineWriter {
  /** Resolves when more may be written. Order is that of the calls. */
  text(text: string): Promise<void>;
  /** As `text`, with a line break. */
  line(text: string): Promise<void>;
  /** Writes what is left. */
  end(): Promise<void>;
}

const batchChars = 16_384;
/** One for all: a promise for each of a million lines would cost more than the line. */
const written = Promise.resolve();

/**
 * Writes lines to stdout in batches: a write for each of a million lines would cost more than
 * reading them. What has gathered goes out before the process waits for its next input.
 */
export function lineWriter(io: Io): LineWriter {
  let batch = '';
  let scheduled = false;
  const flush = (): Promise<void> => {
    const text = batch;
    batch = '';
    return text === '' ? written : io.out(text);
  };
  const write = (text: string): Promise<void> => {
    batch += text;
    if (batch.length >= batchChars) return flush();
    if (!scheduled) {
      scheduled = true;
      setImmediate(() => {
        scheduled = false;
        void flush();
      });
    }
    return written;
  };
  return { text: write, line: (text) => write(`${text}\n`), end: flush };
}

/** One line on a terminal's stderr that is overwritten as things proceed; silent elsewhere. */
export interface Progress {
  show(text: string): void;
  /** Removes the line, before anything else is printed. */
  clear(): void;
}

export function progressOn(io: Io): Progress {
  let shown = false;
  const clear = (): void => {
    if (shown) io.err('\r\u001b[K');
    shown = false;
  };
  return {
    show: (text) => {
      if (!io.errIsTerminal) return;
      // A second row would stay when the line is removed.
      io.err(`\r\u001b[K${fitCells(text, (io.columns ?? 80) - 1)}`);
      shown = true;
    },
    clear,
  };
}

/** How far a reading is. */
export function readWords(count: number, what = 'records'): string {
  return `${countWord(count)} ${what} read…`;
}

/** What lasts longer than this shows that it goes on, and how far it is. */
const timeoutMs = 500;

/**
 * Shows what `words` says, from half a second on and twice a second, until `work` has ended. What has
 * no count tells the seconds.
 */
export async function ticking<T>(
  progress: Progress,
  words: (elapsedMs: number) => string,
  work: () => Promise<T>,
): Promise<T> {
  const startedMs = performance.now();
  const ticker = setInterval(() => {
    progress.show(words(performance.now() - startedMs));
  }, timeoutMs);
  try {
    return await work();
  } finally {
    clearInterval(ticker);
    progress.clear();
  }
}

/**
 * As `ticking`, for work that says by itself how far it is. Until it does, `what` is shown with the time
 * that it has taken. `tell` writes a line that stays, on a terminal or not.
 */
export function telling<T>(
  what: string,
  io: Io,
  work: (say: (text: string) => void, tell: (line: string) => void) => Promise<T>,
): Promise<T> {
  const progress = progressOn(io);
  let said: string | undefined;
  return ticking(
    progress,
    (elapsedMs) => said ?? `${what}: ${formatDuration(elapsedMs)}…`,
    () =>
      work(
        (text) => {
          said = text;
          progress.show(text);
        },
        (line) => {
          progress.clear();
          io.err(`${line}\n`);
        },
      ),
  );
}
