/**
 * Parses a page's console blocks as one shell session. Commands start with `$ ` and are followed by
 * their output. `exit N` gives a nonzero exit code, and `…` marks omitted lines.
 */
import { blocksOf, type Block } from './documents.ts';

export interface ConsoleCommand {
  /** 1-based line of the page. */
  readonly line: number;
  readonly command: string;
  readonly output: readonly string[];
  readonly exitCode: number;
}

/** Returns the commands of all console blocks, in order. A trailing `\` continues a command. */
export function readConsoleBlocks(markdown: string): readonly ConsoleCommand[] {
  return blocksOf(markdown)
    .filter(({ language }) => language === 'console')
    .flatMap(commandsOf);
}

function commandsOf(block: Block): readonly ConsoleCommand[] {
  const commands: { line: number; command: string; output: string[]; exitCode: number }[] = [];
  let continues = false;
  block.lines.forEach((text, index) => {
    const last = commands.at(-1);
    if (text.startsWith('$ ')) {
      const line = block.line + index + 1;
      commands.push({ line, command: text.slice(2), output: [], exitCode: 0 });
    } else if (last === undefined) {
      throw new Error(`line ${block.line + index + 1} is the output of no command: ${text}`);
    } else if (continues) {
      last.command += `\n${text}`;
    } else {
      const code = /^exit (\d+)$/.exec(text)?.[1];
      if (code === undefined) last.output.push(text);
      else last.exitCode = Number(code);
    }
    continues = (text.startsWith('$ ') || continues) && text.endsWith('\\');
  });
  return commands;
}

/**
 * Replaces values that vary between runs (numbers, durations, IDs, addresses) with placeholders.
 */
export function normalise(line: string): string {
  return line
    .replace(/\b\d{8}-\d{6}-\w{4}\b/g, '<run>')
    .replace(/(?<=\br1\.\w+)@[\w.-]+/g, '@<marks>')
    .replace(/\b[0-9a-f]{6,}\b/g, '<id>')
    .replace(/\b\d+(?:[.,]\d+)*\s?(?:ms|s|m|h|d)?(?:\d+(?:s|m|h))?\b/g, '<n>')
    .replace(/█+/g, '<bar>')
    .replace(/ {2,}/g, '  ')
    .trimEnd();
}

/** A final `…` stands for the rest of the line. */
function sameLine(documented = '', printed = ''): boolean {
  return documented.endsWith(' …')
    ? printed.startsWith(documented.slice(0, -1))
    : documented === printed;
}

/** Compares actual and documented output. A documented `…` matches any number of lines. */
export function sameOutput(documented: readonly string[], printed: readonly string[]): boolean {
  const pattern = documented.map(normalise);
  // `run` reports its retries, which depend on the machine.
  const lines = printed
    .filter((line) => !/ once: (?:scheduler-lag|clock-step)/.test(line))
    .map(normalise);
  const match = (at: number, line: number): boolean => {
    if (at === pattern.length) return line === lines.length;
    if (pattern[at]?.trim() === '…') {
      return match(at + 1, line) || (line < lines.length && match(at, line + 1));
    }
    return line < lines.length && sameLine(pattern[at], lines[line]) && match(at + 1, line + 1);
  };
  return match(0, 0);
}
