/** The command line: loads the command that was named, runs it, maps errors to exit codes. */
import { fstatSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { CommanderError } from 'commander';
import { exitCodes, type ExitCode } from '../base/domain/errors.ts';
import { redactUrl } from '../base/domain/redact.ts';
import { completeCommand, manCommand, type CommandEntry } from './commands/index.ts';
import { admitOwedRestoration, afterOutput, reportError } from '../cli/exit.ts';
import { flushOutput, processIo, type Io } from '../cli/io.ts';
import { outputRedactor } from '../cli/output-redactor.ts';
import { buildProgram } from './program.ts';

/** Runs one command line and ends the process with its exit code; never throws. */
export async function main(argv: readonly string[]): Promise<void> {
  hidePasswords(argv);
  const io = processIo(argv);
  process.on('uncaughtException', (error) => {
    process.exit(reportError(error, io));
  });
  process.on('exit', (code) => {
    admitOwedRestoration(code, io);
  });
  const code = await run(argv, io);
  // A report that the shell saves in the project must not count as a change of the code.
  if ([1, 2].some((descriptor) => fstatSync(descriptor).isFile()))
    process.on('exit', (await import('../chaos/store/own-files.ts')).noteOwnOutput);
  await flushOutput();
  await nextTurn();
  // Setting exitCode is not enough: a client library's leftover timer would delay the exit.
  process.exit(afterOutput(code, io));
}

async function run(argv: readonly string[], io: Io): Promise<ExitCode> {
  let code: ExitCode = exitCodes.ok;
  try {
    const program = await buildProgram(io, isNamedIn(argv), (exit) => {
      code = exit;
    });
    await program.parseAsync([...argv]);
    return code;
  } catch (error) {
    if (error instanceof CommanderError) {
      return error.exitCode === 0 ? exitCodes.ok : exitCodes.usage;
    }
    return reportError(error, io);
  }
}

/** Matches the command that was invoked, or whose help was requested. */
function isNamedIn(argv: readonly string[]): (command: CommandEntry) => boolean {
  const words = argv.slice(2).filter((word) => !word.startsWith('-'));
  const [first, second] = words;
  if (first === completeCommand) return (command) => words.includes(command.name);
  if (first === manCommand) return () => true;
  const name = first === 'help' ? second : first;
  return (command) => command.name === name;
}

/** Removes URL passwords from the process list. They are visible until this runs. */
function hidePasswords(argv: readonly string[]): void {
  const redact = outputRedactor(argv, {});
  const safe = argv.map((word, index) => withoutPassword(redact(word), argv[index - 1]));
  if (safe.some((word, index) => word !== argv[index])) process.title = safe.join(' ');
}

function withoutPassword(word: string, before = ''): string {
  const [, flag = '', value = ''] = /^(--[\w-]+=)?(.*)$/s.exec(word) ?? [];
  const isTarget = value.includes('://') || /^--(?:target|resource)=?$/.test(flag || before);
  return isTarget ? `${flag}${redactUrl(value)}` : word;
}
