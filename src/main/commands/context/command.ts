/** `fencepost context`: options and wiring of its subcommands. */
import { Option, type Command } from 'commander';
import { patternOption } from '../../../cli/shared-options.ts';
import type { ExitCode } from '../../../base/domain/errors.ts';
import type { Io } from '../../../cli/io.ts';
import { listValue, wordsValue } from '../../../cli/option-values.ts';
import { addOutputOption } from '../../../cli/output.ts';
import { addConfigOption, addConventionsOption, addTimeouts } from '../../../cli/target-options.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import type { AddContextOptions } from './add.ts';
import type { ContextOptions, ListContextsOptions } from './run.ts';
import type { TestContextsOptions } from './test.ts';

const details = `
Examples:
  fencepost context add prod redis://redis.example.com --username inspector \\
    --password-env PROD_REDIS_PASSWORD --production
  fencepost context ls
  fencepost context use prod

A context is a named connection for --context. Contexts are stored in
~/.config/fencepost/config.yaml (XDG_CONFIG_HOME), or in the file given by
--config or FENCEPOST_CONFIG. The file stores password sources, not passwords.`;

export const registerContext: RegisterCommand = (program, io, setExit) => {
  const context = program
    .command('context')
    .description('Manage named connections to lock services.')
    .addHelpText('after', details);
  registerList(context, io);
  registerUse(context, io);
  registerAdd(context, io);
  registerRemove(context, io);
  registerTest(context, io, setExit);
};

function registerTest(context: Command, io: Io, setExit: (code: ExitCode) => void): void {
  const command = context
    .command('test')
    .description("Check whether a context's account can read and release locks. Changes nothing.")
    .argument('[context...]', 'context names (default: all)');
  addOutputOption(command, ['text', 'json']);
  addConventionsOption(command);
  addTimeouts(addConfigOption(command))
    .addHelpText(
      'after',
      `
Examples:
  fencepost context test prod
  fencepost context test -o json

Missing permissions are listed. The exit code is 4 if a context is unreachable.`,
    )
    .action(async (names: readonly string[], options: TestContextsOptions) => {
      const { testContexts } = await import('./test.ts');
      setExit(await testContexts(names, options, io));
    });
}

function registerList(context: Command, io: Io): void {
  const command = context
    .command('ls')
    .description('List the contexts in the config file without connecting to them.')
    .option('--no-headers', 'omit the table header');
  addOutputOption(command, ['table', 'json', 'jsonl', 'name']);
  addConfigOption(command)
    .addHelpText(
      'after',
      `
Examples:
  fencepost context ls
  fencepost context ls -o name --config ./team.yaml`,
    )
    .action(async (options: ListContextsOptions) => {
      const { listContexts } = await import('./run.ts');
      await listContexts(options, io);
    });
}

function registerUse(context: Command, io: Io): void {
  const command = context
    .command('use')
    .description(
      'Set the default context. --target, --context and FENCEPOST_TARGET take precedence.',
    )
    .argument('<context>', 'context name');
  addConfigOption(command)
    .addHelpText(
      'after',
      `
Examples:
  fencepost context use staging-etcd
  fencepost context use local --config ./team.yaml`,
    )
    .action(async (name: string, options: ContextOptions) => {
      const { chooseContext } = await import('./run.ts');
      await chooseContext(name, options, io);
    });
}

function registerRemove(context: Command, io: Io): void {
  const command = context
    .command('rm')
    .description('Remove a context from the config file. The server is not affected.')
    .argument('<context>', 'context name');
  addConfigOption(command)
    .addHelpText(
      'after',
      `
Examples:
  fencepost context rm old-redis
  fencepost context rm old-redis --config ./team.yaml`,
    )
    .action(async (name: string, options: ContextOptions) => {
      const { dropContext } = await import('./run.ts');
      await dropContext(name, options, io);
    });
}

const addDetails = `
Examples:
  fencepost context add prod redis://redis.example.com --username inspector \\
    --password-env PROD_REDIS_PASSWORD --production \\
    --release-username releaser --release-password-command 'pass show releaser'
  fencepost context add staging-etcd etcd://a,b,c --pattern 'jobs/*' --use \\
    --owner-link 'log=https://logs.example.com/search?q={host}'

The file is rewritten with mode 600, and its comments are preserved. In a link,
{host}, {pid} and {owner} are replaced with the holder's percent-encoded values.
In a fence key, {name} is replaced with the lock name.`;

function registerAdd(context: Command, io: Io): void {
  const command = context
    .command('add')
    .description('Add a context to the config file without connecting to it.')
    .argument('<new-name>', 'context name: letters, digits, ".", "_" and "-"')
    .argument('<target>', 'URL of the lock service, without a password');
  addAccountOptions(command)
    .option(
      '--production',
      'mark the context as production: every release then requires --expect, a reason and confirmation',
    )
    .option('--allow-chaos', 'allow fault injection on these servers')
    .addOption(
      new Option(
        '--convention <ids>',
        'recognize only these lock formats, from `fencepost conventions` (comma-separated or repeatable)',
      ).argParser(wordsValue),
    )
    .addOption(patternOption())
    .option(
      '--fence-key <glob=key>',
      'for locks that match the glob, the etcd key in which `release` raises the minimum valid fencing token (repeatable)',
      listValue,
    )
    .option(
      '--owner-link <name=url>',
      'link that `show` prints for a lock holder, such as a log search; can contain {host}, {pid} and {owner} (repeatable)',
      listValue,
    )
    .option(
      '--recording <file>',
      'file that `watch --record` writes, and `ls`, `show`, `history` and `release` read',
    )
    .option('--use', 'make this the default context')
    .option('--force', 'replace an existing context with the same name');
  addConfigOption(command)
    .addHelpText('after', addDetails)
    .action(async (name: string, target: string, options: AddContextOptions) => {
      const { addNamed } = await import('./add.ts');
      await addNamed(name, target, options, io);
    });
}

function addAccountOptions(command: Command): Command {
  return command
    .option('--username <name>', 'user name for reading locks')
    .option(
      '--password-env <variable>',
      "read the account's password from this environment variable",
    )
    .option('--password-file <file>', "read the account's password from this file")
    .option(
      '--password-command <command>',
      "read the account's password from this command's first output line",
    )
    .option('--release-username <name>', 'separate user name for releasing locks')
    .option(
      '--release-password-env <variable>',
      "read the release account's password from this environment variable",
    )
    .option('--release-password-file <file>', "read the release account's password from this file")
    .option(
      '--release-password-command <command>',
      "read the release account's password from this command's first output line",
    );
}
