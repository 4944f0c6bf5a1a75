/**
 * Full-screen terminal: the alternate screen, raw key input, and frames that redraw only changed
 * lines. The terminal is always restored.
 */
import type { Io } from './io.ts';

export interface ScreenSize {
  readonly columns: number;
  readonly rows: number;
}

/** A named key or a typed character. */
export type Key =
  | 'up'
  | 'down'
  | 'page-up'
  | 'page-down'
  | 'home'
  | 'end'
  | 'enter'
  | 'escape'
  | 'backspace'
  | { readonly char: string };

export interface FullScreen {
  size(): ScreenSize;
  /** Draws a frame, or drops it if the previous one is still being written. */
  draw(lines: readonly string[]): void;
  /** Restores the normal terminal while `use` runs. */
  away(use: () => Promise<void>): Promise<void>;
  /** Idempotent. */
  readonly close: () => void;
}

/** Returns the size to draw for. A terminal below the minimum shows only part of the frame. */
export function terminalSize(): ScreenSize {
  const { columns, rows } = process.stdout;
  return { columns: Math.max(20, columns), rows: Math.max(12, rows) };
}

// Enter the alternate screen, hide the cursor and disable wrapping; `leave` reverses this.
const enter = '\u001b[?1049h\u001b[?25l\u001b[?7l';
const leave = '\u001b[?7h\u001b[?25h\u001b[?1049l';
// Synchronized output shows a frame atomically. Terminals without support ignore it.
const frameBegin = '\u001b[?2026h';
const frameEnd = '\u001b[?2026l';

export interface ScreenEvents {
  readonly key: (key: Key) => void;
  /** Called after a resize or a return to the screen. */
  readonly redraw: () => void;
}

/** Takes over the terminal. The caller must check that there is one. */
export function openFullScreen(io: Io, on: ScreenEvents): FullScreen {
  return new ProcessScreen(io, on);
}

class ProcessScreen implements FullScreen {
  readonly #io: Io;
  readonly #on: ScreenEvents;
  #shown: readonly string[] = [];
  #state: 'here' | 'away' | 'closed' = 'away';
  #writing = false;

  constructor(io: Io, on: ScreenEvents) {
    this.#io = io;
    this.#on = on;
    // Restore the terminal even after an uncaught error.
    process.on('exit', this.close);
    process.stdout.on('resize', this.#drawAnew);
    this.#takeOver();
  }

  size(): ScreenSize {
    return terminalSize();
  }

  draw(lines: readonly string[]): void {
    if (this.#state !== 'here' || this.#writing) return;
    const frame = changedLines(this.#shown, lines);
    this.#shown = lines;
    if (frame === '') return;
    this.#writing = true;
    void this.#io.out(frameBegin + frame + frameEnd).then(() => {
      this.#writing = false;
    });
  }

  async away(use: () => Promise<void>): Promise<void> {
    this.#giveBack('away');
    try {
      await use();
    } finally {
      this.#takeOver();
    }
  }

  readonly close = (): void => {
    this.#giveBack('closed');
    process.off('exit', this.close);
    process.stdout.off('resize', this.#drawAnew);
  };

  readonly #drawAnew = (): void => {
    this.#shown = [];
    if (this.#state === 'here') this.#on.redraw();
  };

  readonly #takeOver = (): void => {
    if (this.#state !== 'away') return;
    this.#state = 'here';
    const { stdin, stdout } = process;
    stdin.setRawMode(true);
    stdin.on('data', this.#read);
    stdin.resume();
    stdout.write(enter);
    this.#drawAnew();
  };

  #giveBack(next: 'away' | 'closed'): void {
    const { stdin, stdout } = process;
    if (this.#state === 'here') {
      stdin.off('data', this.#read);
      stdin.setRawMode(false);
      stdin.pause();
      stdout.write(leave);
    }
    this.#state = next;
  }

  readonly #read = (bytes: Buffer): void => {
    for (const key of keysOf(bytes.toString('utf8'))) {
      if (this.#state !== 'here') return;
      // Raw mode suppresses SIGINT, so raise it for the usual handler.
      if (key === 'interrupt') process.kill(process.pid, 'SIGINT');
      else if (key === 'suspend') this.#suspend();
      else this.#on.key(key);
    }
  };

  #suspend(): void {
    this.#giveBack('away');
    process.once('SIGCONT', this.#takeOver);
    process.kill(process.pid, 'SIGTSTP');
  }
}

/** Returns the output that changes `before` into `after`. It is empty if they are equal. */
export function changedLines(before: readonly string[], after: readonly string[]): string {
  const whole = before.length !== after.length;
  const changed = after.map((line, at) => {
    if (!whole && line === before[at]) return '';
    return `\u001b[${at + 1};1H\u001b[2K${line}`;
  });
  return (whole ? '\u001b[2J' : '') + changed.join('');
}

const sequences: Readonly<Record<string, Key>> = {
  '[A': 'up',
  OA: 'up',
  '[B': 'down',
  OB: 'down',
  '[5~': 'page-up',
  '[6~': 'page-down',
  '[H': 'home',
  OH: 'home',
  '[1~': 'home',
  '[F': 'end',
  OF: 'end',
  '[4~': 'end',
};

const controls: Readonly<Record<string, Key | 'interrupt' | 'suspend'>> = {
  '\r': 'enter',
  '\n': 'enter',
  '\u007f': 'backspace',
  '\b': 'backspace',
  '\u0003': 'interrupt',
  '\u001a': 'suspend',
};

/** Parses a chunk of terminal input into keys. Unknown sequences are ignored. */
export function keysOf(text: string): readonly (Key | 'interrupt' | 'suspend')[] {
  const keys: (Key | 'interrupt' | 'suspend')[] = [];
  // oxlint-disable-next-line no-control-regex -- escape sequences begin with a control character
  for (const [part, sequence] of text.matchAll(/\u001b(O.|\[[\d;]*[A-Za-z~])|\u001b|./gsu)) {
    if (sequence !== undefined)
      keys.push(...(sequences[sequence] === undefined ? [] : [sequences[sequence]]));
    else if (part === '\u001b') keys.push('escape');
    else if (controls[part] !== undefined) keys.push(controls[part]);
    else if (part >= ' ') keys.push({ char: part });
  }
  return keys;
}
