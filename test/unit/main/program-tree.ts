/** Helpers for inspecting the command tree without running commands. */
import type { Command } from 'commander';
import type { Io } from '../../../src/cli/io.ts';
import { buildProgram } from '../../../src/main/program.ts';

const nowhere: Io = {
  out: () => Promise.resolve(),
  tell: () => Promise.resolve(),
  err: () => undefined,
  env: {},
  outIsTerminal: false,
  errIsTerminal: false,
  inIsTerminal: false,
  columns: undefined,
  color: false,
  lost: undefined,
  signal: new AbortController().signal,
  holdExit: () => () => undefined,
};

/** Loads every command with its options. */
export function wholeProgram(): Promise<Command> {
  return buildProgram(
    nowhere,
    () => true,
    () => undefined,
  );
}

/** Returns all visible commands recursively, excluding the root and `help`. */
export function visibleCommands(command: Command): readonly Command[] {
  const below = command.createHelp().visibleCommands(command);
  const subcommands = below.filter((sub) => sub.name() !== 'help').flatMap(visibleCommands);
  return command.parent === null ? subcommands : [command, ...subcommands];
}

/** Returns the command path after the program name, such as `lab up`. */
export function fullName(command: Command): string {
  const { parent } = command;
  return parent === null ? '' : `${fullName(parent)} ${command.name()}`.trim();
}

/** Returns the `--help` output at the given terminal width. */
export function helpText(command: Command, columns: number): string {
  let text = '';
  command.configureOutput({
    getOutHelpWidth: () => columns,
    writeOut: (part) => {
      text += part;
    },
  });
  command.outputHelp();
  return text;
}
