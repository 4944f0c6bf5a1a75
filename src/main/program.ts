/** Builds the Commander command tree. */
import { Command, Option } from 'commander';
import { InternalError, type ExitCode } from '../base/domain/errors.ts';
import { blot, redactSecrets } from '../base/domain/redact.ts';
import { printable } from '../base/platform/terminal/escape.ts';
import { commands, type CommandEntry } from './commands/index.ts';
import { exitCodeHelp } from '../cli/exit.ts';
import type { Io } from '../cli/io.ts';
import { groupOptions } from './option-groups.ts';
import { version } from '../cli/version.ts';

const firstSteps = `Chaos in CI: a lock, then your own invariant, then your own cluster:
  fencepost run core --lab
  fencepost run init && fencepost run core wallet.yaml --lab
  fencepost run core wallet.yaml --context staging \\
    --allow lose-replica,lose-primary

The same for your unmodified program:
  fencepost test init --detect -- npm start
  fencepost run core fencepost.app.yaml --lab
  fencepost test --lab

On call, to find and release a stuck lock (redis, etcd, zk, postgres, mysql):
  export FENCEPOST_TARGET=redis://HOST
  fencepost ls --stuck
  fencepost release NAME --execute

The release checklist:
  fencepost checklist init --context staging
  fencepost checklist --collect --context staging --allow lose-primary`;

/**
 * Builds the program. Commands for which `wanted` is false are stubs, so that listing them loads no
 * modules.
 */
export async function buildProgram(
  io: Io,
  wanted: (command: CommandEntry) => boolean,
  setExit: (code: ExitCode) => void,
): Promise<Command> {
  const program = new Command('fencepost')
    .description(
      'Inspect distributed locks on call, chaos-test them in CI, and gate a release on a checklist.',
    )
    .usage('COMMAND [options]')
    .version(version(), '-V, --version')
    .option('--no-color', 'disable color (also: NO_COLOR)')
    .exitOverride()
    .configureHelp({ subcommandTerm: (command) => command.name() })
    .configureOutput({
      writeErr: (text) => {
        io.err(text);
      },
    })
    .enablePositionalOptions()
    .addHelpText('after', `\n${firstSteps}\n\n${exitCodeHelp}`);
  for (const entry of commands) {
    if (wanted(entry)) (await entry.load())(program, io, setExit);
    else addStub(program, entry);
    program.commands
      .at(-1)
      ?.summary(entry.summary)
      .helpGroup(entry.group ?? '');
  }
  program.commandsGroup('Setup:').helpCommand(true);
  groupOptions(program);
  nameHelp(program);
  for (const command of program.commands) acceptNoColor(command);
  return program;
}

/** Makes a usage error point to the help of its command. That of an invalid value has its own hint. */
function nameHelp(command: Command, before = ''): void {
  const words = `${before}${command.name()}`;
  const what = command.commands.length > 0 ? 'commands and options' : 'options';
  const hint = `  \`${words} --help\` lists its ${what}\n`;
  command.configureOutput({
    outputError: (text, write) => {
      write(usageMessage(text) + (text.includes(' is invalid') ? '' : hint));
    },
  });
  for (const one of command.commands) nameHelp(one, `${words} `);
}

/** Accepts `--no-color` after the command name too. `processIo` has already applied it. */
function acceptNoColor(command: Command): void {
  if (command.commands.length === 0) command.addOption(new Option('--no-color').hideHelp());
  for (const one of command.commands) acceptNoColor(one);
}

function addStub(program: Command, entry: CommandEntry): void {
  program.command(entry.name, { hidden: entry.hidden ?? false }).action(() => {
    throw new InternalError(`command "${entry.name}" was not loaded`, { code: 'not-loaded' });
  });
}

/** Reformats a Commander error and sanitizes the arguments that it quotes. */
function usageMessage(text: string): string {
  const sentence = text
    .replace(/^error: /, 'fencepost: ')
    // The value attached to another client's flag may be a password, as in `-pSECRET`.
    .replace(/(unknown option '(?:-[ap]|--[\w-]+=)).+'/s, `$1${blot}'`)
    .replace(/unknown option '-\d[^']*'/, '$&; if it is a lock name, put it last, after --')
    .replace(/\n\(Did you mean (.*)\?\)/, '; did you mean $1?');
  return redactSecrets(printable(sentence));
}
