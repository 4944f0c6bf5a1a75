/** `fencepost ls`: options and wiring of the listing. */
import { Option, type Command } from 'commander';
import { lockStates } from '../../../reports/locks/words.ts';
import type { RegisterCommand } from '../command.ts';
import { choiceListValue, countValue, observeValue, patternValue } from '../../option-values.ts';
import { addOutputOption } from '../../output.ts';
import { addRecordOptions } from '../../record-options.ts';
import { addConventionsOption, addTargetOptions } from '../../target-options.ts';
import type { ListOptions } from './options.ts';

const examples = `
Examples:
  fencepost ls --target redis://10.0.0.4:6379
  fencepost ls --stuck --target redis://10.0.0.4
  fencepost ls 'orders:*' --target redis://10.0.0.4 --state no-ttl
  fencepost ls --target etcd://a,b,c --target zk://a,b,c -o jsonl | jq -r .name
  FENCEPOST_TARGET=redis://10.0.0.4 fencepost ls -o wide
  fencepost ls --target redis://10.0.0.4 --save before.jsonl
  fencepost ls 'orders:*' --from before.jsonl --state no-ttl
  fencepost ls --target redis://10.0.0.4 --diff before.jsonl
  fencepost ls --target etcd://a,b,c --explain

With several targets, -o name prints the target, a tab and the name; with
several contexts (--context a,b) CONTEXT/NAME, as other commands take it.
In the table "?" is unknown, "none" is known to be absent, "–" does not apply.
Names and owners are escaped where they hold control characters; every command
takes them in that form.`;

export const registerLs: RegisterCommand = (program, io, setExit) => {
  const command: Command = program
    .command('ls')
    .description('List the locks of one or more lock services, without blocking them.')
    .argument('[pattern]', 'only names that match this glob, or begin so: locks/', patternValue)
    .addOption(
      new Option('--state <state>', 'only locks in this state (repeatable)')
        .choices(lockStates)
        .argParser(choiceListValue(lockStates)),
    )
    .option('--stuck', 'only locks that need attention, worst first, with cause and cure')
    .option(
      '--observe <duration>',
      'observation period of --stuck: auto (3s), off, or a duration',
      observeValue,
    )
    .option('--rate <n>', 'read at most this many records a second', countValue)
    .option('--limit <n>', 'stop after this many locks', countValue)
    .option('--save <file>', 'keep the listing in this file as well, for --from and --diff')
    .option('--force', 'let --save replace a file')
    .option('--from <file>', 'list the locks of a file that --save wrote; no target is asked')
    .option('--diff <file>', 'only what changed hands since that file, on a target or in --from')
    .option('--explain', 'say what each column means on this target, and list nothing')
    .option('--no-headers', 'no heading above a table');
  addOutputOption(command, ['table', 'wide', 'json', 'jsonl', 'name']);
  addRecordOptions(command);
  addConventionsOption(command);
  addTargetOptions(command)
    .addHelpText('after', examples)
    .action(async (pattern: string | undefined, options: ListOptions) => {
      const { listLocks } = await import('./run.ts');
      setExit(await listLocks(pattern, options, io));
    });
};
