/** A progress line for long work. Without a terminal, it is printed every few seconds. */
import { formatDuration } from '../../base/domain/duration.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import { fitCells } from '../../base/platform/terminal/width.ts';
import type { Io } from '../io.ts';
import { progressOn, type ProgressLine } from '../output.ts';

const lineEveryMs = 5000;
const maxCells = 160;

/** A note stays, whereas the progress line is overwritten. Only the first on a topic is printed. */
export function notePrinter(
  progress: ProgressLine,
  io: Io,
): (text: string, topic?: string) => void {
  const topics = new Set<string>();
  return (text, topic = text) => {
    if (topics.has(topic)) return;
    topics.add(topic);
    progress.clear();
    io.err(`fencepost: ${printable(text)}\n`);
  };
}

export function timedProgress(io: Io): ProgressLine {
  const line = progressOn(io);
  const startedMs = performance.now();
  let latest = '';
  let ticker: NodeJS.Timeout | undefined;
  const print = (): void => {
    const elapsed = formatDuration(Math.round((performance.now() - startedMs) / 1000) * 1000);
    io.err(
      `fencepost: ${fitCells(latest, maxCells)}${ticker === undefined ? '' : ` [${elapsed}]`}\n`,
    );
  };
  return {
    show(text) {
      latest = printable(text);
      line.show(latest);
      if (io.errIsTerminal || ticker !== undefined) return;
      print();
      ticker = setInterval(print, lineEveryMs).unref();
    },
    clear() {
      clearInterval(ticker);
      ticker = undefined;
      line.clear();
    },
  };
}
