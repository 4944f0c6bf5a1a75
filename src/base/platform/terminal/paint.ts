/** Semantic colors for reports. */

export interface Paint {
  heading(text: string): string;
  good(text: string): string;
  warn(text: string): string;
  bad(text: string): string;
  faint(text: string): string;
}

const same = (text: string): string => text;

/** No color, for pipes, files and NO_COLOR. */
export const plainPaint: Paint = { heading: same, good: same, warn: same, bad: same, faint: same };

/** Terminal colors. Loads chalk lazily. */
export async function colorPaint(): Promise<Paint> {
  const { Chalk } = await import('chalk');
  // The caller has already chosen color, so skip chalk's detection.
  const chalk = new Chalk({ level: 1 });
  return {
    heading: (text) => chalk.bold(text),
    good: (text) => chalk.green(text),
    warn: (text) => chalk.yellow(text),
    bad: (text) => chalk.red(text),
    faint: (text) => chalk.dim(text),
  };
}
