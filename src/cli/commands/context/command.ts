/** `fencepost context`: options and wiring of its subcommands. */
import { Option, type Command } from 'commander';
import type { ExitCode } from '../../../domain/errors.ts';
import type { Io } from '../../io.ts';
import { listValue, wordsValue } from '../../option-values.ts';
import { addOutputOption } from '../../output.ts';
import { addConventionsOption, addTimeouts } from '../../target-options.ts';
import type { RegisterCommand } from '../command.ts';
import type { AddContextOptions } from './add.ts';
import type { ContextOptions, ListContextsOptions } from './run.ts';
import type { TestContextsOptions } from './test.ts';

const details = `
Examples:
  fencepost context add prod-redis redis://10.0.0.4:6379 --username inspector \\
    --password-env PROD_REDIS_PASSWORD --production
  fencepost context ls
  fencepost context use prod-redis

A context is a lock service by name, for --context. It is kept in
~/.config/fencepost/config.yaml (XDG_CONFIG_HOME), or in the file of --config or
FENCEPOST_CONFIG: it holds no password, only where each one is.`;

export const registerContext: RegisterCommand = (program, io, setExit) => {
  const context = program
    .command('context')
    .description('Names for your lock services, as a config file has them.')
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
    .description('Say what the account of a context may read and release. Reads only.')
    .argument('[context...]', 'their names (default: all)');
  addOutputOption(command, ['text', 'json']);
  addConventionsOption(command);
  addTimeouts(addConfigOption(command))
    .addHelpText(
      'after',
      `
Examples:
  fencepost context test prod-redis
  fencepost context test -o json

What the account may not do is named with the permission that would help. Exit
code 4 when one of the contexts cannot be asked.`,
    )
    .action(async (names: readonly string[], options: TestContextsOptions) => {
      const { testContexts } = await import('./test.ts');
      setExit(await testContexts(names, options, io));
    });
}

function addConfigOption(command: Command): Command {
  return command.option(
    '--config <file>',
    'file of contexts (also: FENCEPOST_CONFIG, ~/.config/fencepost/config.yaml)',
  );
}

function registerList(context: Command, io: Io): void {
  const command = context
    .command('ls')
    .description('List the contexts of the config file. Nothing is asked, and no password is read.')
    .option('--no-headers', 'no heading above the table');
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
      'Make a context the one that is asked where no command line and no FENCEPOST_TARGET names a target.',
    )
    .argument('<context>', 'its name');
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
    .description('Take a context out of the config file. The service itself is not touched.')
    .argument('<context>', 'its name');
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
  fencepost context add prod-redis redis://10.0.0.4:6379 --username inspector \\
    --password-env PROD_REDIS_PASSWORD --production \\
    --release-username releaser --release-password-command 'pass show releaser'
  fencepost context add staging-etcd etcd://a,b,c --pattern 'jobs/*' --use \\
    --owner-link 'log=https://logs.internal/search?q={host}'

The file is replaced as a whole, readable by you alone; comments stay. In a link
{host}, {pid} and {owner} are what is known of the holder, percent-encoded;
in a fence key {name} stands for the lock.`;

function registerAdd(context: Command, io: Io): void {
  const command = context
    .command('add')
    .description('Add a context to the config file. Nothing is asked.')
    .argument('<new-name>', 'letters, digits, ".", "_" and "-"')
    .argument('<target>', 'its URL, without a password');
  addAccountOptions(command)
    .option('--production', 'a release wants the grant, a reason and the typed name')
    .option('--allow-chaos', 'faults may be injected here')
    .addOption(
      new Option(
        '--convention <ids>',
        'read records in these layouts only (comma-separated or repeatable)',
      ).argParser(wordsValue),
    )
    .option('--pattern <glob>', 'names that make a plain record a lock (repeatable)', listValue)
    .option(
      '--fence-key <glob=key>',
      'the key in which the resource of such locks reads its fence floor (repeatable)',
      listValue,
    )
    .option('--owner-link <name=url>', 'a link to the owner, for `show` (repeatable)', listValue)
    .option('--use', 'make it the current one')
    .option('--force', 'replace a context of that name');
  addConfigOption(command)
    .addHelpText('after', addDetails)
    .action(async (name: string, target: string, options: AddContextOptions) => {
      const { addNamed } = await import('./add.ts');
      await addNamed(name, target, options, io);
    });
}

function addAccountOptions(command: Command): Command {
  return command
    .option('--username <name>', 'account that looks')
    .option('--password-env <variable>', 'its password is in this variable')
    .option('--password-file <file>', 'its password is in this file')
    .option('--password-command <command>', 'its password is the first line that this prints')
    .option('--release-username <name>', 'account that only `release` uses')
    .option('--release-password-env <variable>', 'its password is in this variable')
    .option('--release-password-file <file>', 'its password is in this file')
    .option(
      '--release-password-command <command>',
      'its password is the first line that this prints',
    );
}
