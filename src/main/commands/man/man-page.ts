/** Generates the manual page from the help of the commands. */
import type { Command } from 'commander';
import { displayWidth } from '../../../base/platform/terminal/width.ts';
import { exitCodeHelp } from '../../../cli/exit.ts';
import { version } from '../../../cli/version.ts';
import { packageFolder } from '../../../base/platform/package-files.ts';

/** Environment variables and user files, which the option help does not cover. */
const environment: readonly (readonly [string, string])[] = [
  ['FENCEPOST_TARGET', 'Lock services to query, as URLs separated by spaces.'],
  ['FENCEPOST_CONFIG', 'File of contexts, as --config.'],
  ['FENCEPOST_CONVENTIONS', 'File of custom conventions, as --conventions.'],
  ['FENCEPOST_PASSWORD', 'Password of the lock service.'],
  ['FENCEPOST_AUDIT_COPY', 'Command that receives each release log line, as --audit-copy.'],
  ['FENCEPOST_BUSYBOX_IMAGE', 'Image that partitions a Compose copy. Default: busybox:1.37.'],
  [
    'FENCEPOST_MAX_RENEWAL_LEASE',
    'Longest lease whose renewal is tested by default. Default: 60s.',
  ],
  ['FENCEPOST_PROFILE', 'File of thresholds and lock groups, as --profile of audit.'],
  ['FENCEPOST_WAIVERS', 'File of waivers, as --waivers of audit.'],
  [
    'FENCEPOST_RESOURCE',
    'Database of the business resource in scenarios, as --resource of run. --lab and --compose ignore it.',
  ],
  [
    'FENCEPOST_NO_ISOLATION',
    'Set to 1 to run programs without a private network, as --no-isolation.',
  ],
  [
    'FENCEPOST_LAB_PROGRAM',
    'Executable that the lab runs. PROGRAM is REDIS, ETCD, ZOOKEEPER, JAVA, POSTGRES or MYSQL.',
  ],
  ['FENCEPOST_SERVER', "The server's name, set for the server commands of a context."],
  ['FENCEPOST_ADDRESS', "The server's host and port, set for the same commands."],
  ['FENCEPOST_LOCK', 'The lock name, set for the command of a custom invariant.'],
  [
    'FENCEPOST_RESOURCE_ADDRESS',
    "The resource's host and port, set for the command of a custom invariant.",
  ],
  ['FENCEPOST_DATABASE', 'The URL of the database of your statements, set for the same command.'],
  ['FENCEPOST_PROCESS_TAG', 'Set by test for your program, to identify its child processes.'],
  ['FENCEPOST_DEBUG', 'Set to 1 to print the stack trace of an internal error.'],
  ['NO_COLOR, FORCE_COLOR', 'Disable color, or enable it even if stdout is not a terminal.'],
  ['COLUMNS', 'Terminal width, if it cannot be detected.'],
];

const files: readonly (readonly [string, string])[] = [
  ['$XDG_CONFIG_HOME/fencepost/config.yaml', 'Contexts; the default folder is ~/.config.'],
  ['$XDG_CONFIG_HOME/fencepost/conventions.yaml', 'Custom conventions.'],
  ['$XDG_STATE_HOME/fencepost', 'Log of releases, labs and undo journals; in ~/.local/state.'],
];

/**
 * Renders the page in `man` macros, one section per command. `program` must have every command
 * loaded. The date is omitted so that the output is reproducible.
 */
export function manPage(program: Command): string {
  const commands = visible(program);
  return [
    `.TH FENCEPOST 1 "" ${quoted(`fencepost ${version()}`)} "User Commands"`,
    '.SH NAME',
    `fencepost \\- ${plain(withoutStop(program.description()).toLowerCase())}`,
    '.SH SYNOPSIS',
    ...commands.flatMap((command) => ['.P', `.B ${synopsis(command)}`]),
    '.SH DESCRIPTION',
    '.P',
    plain(program.description()),
    ...literal(textAfter(program).split('\n\nExit codes:')[0] ?? ''),
    ...commands.flatMap(section),
    '.SH EXIT STATUS',
    ...literal(exitCodeHelp.slice(exitCodeHelp.indexOf('\n') + 1)),
    '.SH ENVIRONMENT',
    ...environment.flatMap(([name, text]) => entry(name, text)),
    '.SH FILES',
    ...files.flatMap(([name, text]) => entry(name, text)),
    '',
  ].join('\n');
}

/** Returns the commands in help order, each followed by its subcommands. */
function visible(command: Command): readonly Command[] {
  const below = command
    .createHelp()
    .visibleCommands(command)
    .filter((one) => one.name() !== 'help');
  return below.flatMap((one) => [one, ...visible(one)]);
}

function fullName(command: Command): string {
  const { parent } = command;
  return parent === null ? command.name() : `${fullName(parent)} ${command.name()}`;
}

function synopsis(command: Command): string {
  return plain(command.createHelp().commandUsage(command));
}

function section(command: Command): readonly string[] {
  const help = command.createHelp();
  const taken = help.visibleArguments(command);
  return [
    `.SH ${quoted(fullName(command).toUpperCase())}`,
    '.P',
    `.B ${synopsis(command)}`,
    '.P',
    plain(help.commandDescription(command)),
    ...taken.flatMap((one) => entry(help.argumentTerm(one), help.argumentDescription(one))),
    ...help
      .visibleOptions(command)
      .filter((one) => one.long !== '--help')
      .flatMap((one) => entry(help.optionTerm(one), help.optionDescription(one))),
    ...literal(textAfter(command)),
  ];
}

function entry(term: string, description: string): readonly string[] {
  return ['.TP', `.B ${plain(term)}`, plain(description)];
}

/** Returns the examples and notes that a command appends to its help. */
function textAfter(command: Command): string {
  let text = '';
  const writeOut = (part: string): void => {
    text += part;
  };
  command.configureOutput({ writeOut }).outputHelp();
  // The page is generated before the package's place is known.
  return text
    .slice(command.helpInformation().length)
    .trim()
    .replaceAll(packageFolder, '$(npm root -g)/fencepost/');
}

const pageColumns = 80;
const usualIndent = 7;

/** Renders text verbatim, to preserve examples and alignment. Wide text is indented less. */
function literal(text: string): readonly string[] {
  if (text === '') return [];
  const lines = text.split('\n');
  const widest = Math.max(...lines.map(displayWidth));
  const indent = Math.max(0, Math.min(usualIndent, pageColumns - widest));
  return ['.P', '.nf', `.in ${indent}n`, ...lines.map(plain), '.in', '.fi'];
}

/** Escapes text so that roff sees no requests and hyphens can be pasted into a shell. */
function plain(text: string): string {
  return text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll('^', '\\(ha')
    .replaceAll('~', '\\(ti')
    .replaceAll('`', '\\(ga')
    .replaceAll("'", '\\(aq')
    .replaceAll(/^(?=[.\s])/gm, '\\&');
}

function quoted(text: string): string {
  return `"${plain(text).replaceAll('"', '\\(dq')}"`;
}

function withoutStop(sentence: string): string {
  return sentence.replace(/\.$/, '');
}
