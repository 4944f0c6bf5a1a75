import type { Command } from 'commander';
import { describe, expect, test } from 'vitest';
import { displayWidth } from '../../../src/base/platform/terminal/width.ts';
import { fullName, helpText, visibleCommands, wholeProgram } from './program-tree.ts';
import { packageFolder } from '../../../src/base/platform/package-files.ts';

const names = visibleCommands(await wholeProgram()).map(fullName);

async function named(name: string): Promise<Command> {
  const found = visibleCommands(await wholeProgram()).find((one) => fullName(one) === name);
  if (found === undefined) throw new Error(`no command "${name}"`);
  return found;
}

/** Returns the lines under `Examples:`, with backslash continuations joined. */
function examplesIn(help: string): readonly string[] {
  const [, block = ''] = /^Examples:\n((?: {2}.*\n?)*)/m.exec(help) ?? [];
  const lines = block.replaceAll(/\\\n\s*/g, '').split('\n');
  return lines.map((line) => line.trim()).filter((line) => line !== '');
}

/**
 * Returns the arguments that a shell would pass to `fencepost`, up to a pipe, redirection or
 * comment.
 */
function argumentsOf(example: string): readonly string[] {
  const [, line = ''] = /(?:^|[\s(])fencepost(\s.*)?$/.exec(example) ?? [];
  const words: string[] = [];
  for (const [word] of line.matchAll(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g)) {
    if (/^[|>#&;]/.test(word)) break;
    words.push(word.replaceAll(/["']/g, '').replace(/\)$/, ''));
    if (word.endsWith(')')) break;
  }
  return words;
}

interface Parsed {
  readonly command: string;
  readonly refused?: string;
}

/** Parses the arguments without running the command. */
async function parse(args: readonly string[]): Promise<Parsed> {
  const program = await wholeProgram();
  let command = '';
  const silence = { writeOut: () => undefined, writeErr: () => undefined };
  for (const one of visibleCommands(program)) {
    one.configureOutput(silence).exitOverride();
    one.action(() => {
      command = fullName(one);
    });
  }
  try {
    await program.configureOutput(silence).parseAsync(args, { from: 'user' });
    return { command };
  } catch (error) {
    return { command, refused: String(error) };
  }
}

describe.each(names)('help for %s', (name) => {
  test('has at least two examples, and all of them parse', async () => {
    const command = await named(name);
    const examples = examplesIn(helpText(command, 80));
    expect(examples.length).toBeGreaterThanOrEqual(2);
    for (const example of examples) {
      const parsed = await parse(argumentsOf(example));
      // A parent command shows examples of its subcommands.
      const fits = command.commands.length > 0 ? parsed.command.split(' ')[0] : parsed.command;
      expect({ example, ...parsed, command: fits }).toEqual({ example, command: name });
    }
  });

  test('fits a terminal of 80 columns', async () => {
    const lines = helpText(await named(name), 80)
      .replaceAll(packageFolder, '')
      .split('\n');
    expect(lines.filter((line) => displayWidth(line) > 80)).toEqual([]);
  });
});

test('the example parser rejects an unknown option or command', async () => {
  expect((await parse(argumentsOf('fencepost ls --gone x'))).refused).toContain('--gone');
  expect((await parse(argumentsOf('fencepost shwo x'))).refused).toContain('shwo');
});

test('top-level help fits in 80 columns', async () => {
  const lines = helpText(await wholeProgram(), 80).split('\n');
  expect(lines.filter((line) => displayWidth(line) > 80)).toEqual([]);
});
