/** Output helpers: the `-o` option, batched lines, colors and transient progress. */
import { Option, type Command } from 'commander';
import { colorPaint, plainPaint, type Paint } from '../base/platform/terminal/paint.ts';
import { countWord } from '../base/domain/amount.ts';
import { formatDuration } from '../base/domain/duration.ts';
import { fitCells } from '../base/platform/terminal/width.ts';
import type { Io } from './io.ts';

/** Output formats of `run` and `report`. */
export const runFormats = ['table', 'json', 'junit', 'md', 'html'] as const;
export type RunFormat = (typeof runFormats)[number];

/** Adds `-o, --output`; the first format is the default. */
export function addOutputOption(command: Command, formats: readonly string[]): Command {
  return command.addOption(
    new Option('-o, --output <format>', 'output format').choices(formats).default(formats[0]),
  );
}

/** Returns the colors for stdout, loading them only if enabled. */
export async function paintFor(io: Io): Promise<Paint> {
  return io.color ? colorPaint() : plainPaint;
}

export interface LineWriter {
  /** Writes in call order. Resolves when more may be written. */
  text(text: string): Promise<void>;
  /** Like `text`, with a line break. */
  line(text: string): Promise<void>;
  /** Flushes the remaining output. */
  end(): Promise<void>;
}

const batchChars = 16_384;
/** Shared, because a promise per line would cost more than the line. */
const written = Promise.resolve();

/**
 * Writes lines to stdout in batches, because a write per line would cost more than reading it. The
 * batch is flushed before the process waits for more input.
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

/** A progress line on stderr that is overwritten in place. Shown only on a terminal. */
export interface ProgressLine {
  readonly show: (text: string) => void;
  /** Erases the line. Call it before printing anything else. */
  readonly clear: () => void;
}

export function progressOn(io: Io): ProgressLine {
  let shown = false;
  const clear = (): void => {
    if (shown) io.err('\r\u001b[K');
    shown = false;
  };
  return {
    show: (text) => {
      if (!io.errIsTerminal) return;
      // Truncate, because a wrapped row would not be erased.
      io.err(`\r\u001b[K${fitCells(text, (io.columns ?? 80) - 1)}`);
      shown = true;
    },
    clear,
  };
}

/** Formats the progress of a read. */
export function readWords(count: number, what = 'records'): string {
  return `${countWord(count)} ${what} read…`;
}

/** Work that takes longer than this shows its progress. */
const timeoutMs = 500;

/**
 * Shows `words` every half second until `work` ends. Work without a count can show the elapsed
 * time.
 */
export async function ticking<T>(
  progress: ProgressLine,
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
 * Like `ticking`, for work that reports its own progress through `say`. Until it does, `what` is
 * shown with the elapsed time. `tell` writes a permanent line, even without a terminal.
 */
export function withProgress<T>(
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

export function asLines(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}
