/** `fencepost ls`: options and wiring of the listing. */
import { Option, type Command } from 'commander';
import { lockStates } from '../../reports/words.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import {
  choiceListValue,
  countValue,
  durationValue,
  observeValue,
  patternValue,
} from '../../../cli/option-values.ts';
import { addOutputOption } from '../../../cli/output.ts';
import { addRecordOptions } from '../../../cli/shared-options.ts';
import { addConventionsOption, addTargetOptions } from '../../../cli/target-options.ts';
import { addRecordingOption } from '../common/recording-option.ts';
import { sampleOption } from '../common/sample-option.ts';
import type { ListOptions } from './options.ts';

const examples = `
Examples:
  fencepost ls --target redis://redis.example.com:6379
  fencepost ls --stuck --target redis://redis.example.com
  fencepost ls --stuck --sample 5s --target redis://redis.example.com
  fencepost ls 'orders:*' --target redis://redis.example.com --state no-ttl
  fencepost ls --target etcd://a,b,c --target zk://a,b,c -o jsonl | jq -r .name
  FENCEPOST_TARGET=redis://redis.example.com fencepost ls -o wide
  fencepost ls --target redis://redis.example.com --save before.jsonl
  fencepost ls --context prod --owner worker-7 --save dead.jsonl
  fencepost ls 'orders:*' --from before.jsonl --state no-ttl
  fencepost ls --target redis://redis.example.com --diff before.jsonl
  fencepost ls --target etcd://a,b,c --explain

With several targets, -o name prints the target, a tab and the lock name. With
several contexts (--context a,b), it prints CONTEXT/NAME.

In the table, "?" means unknown, "none" means absent and "–" means not
applicable. A narrow terminal hides some columns; -o wide shows all of them.
Control characters in names and owners are escaped. Every command accepts the
escaped form.`;

export const registerLs: RegisterCommand = (program, io, setExit) => {
  const command: Command = program
    .command('ls')
    .description('List the locks of one or more lock services, without blocking them.')
    .argument(
      '[pattern]',
      'glob that lock names must match, a prefix ending in / or :, or a word to search for',
      patternValue,
    )
    .addOption(
      new Option('--state <state>', 'list only locks in this state (repeatable)')
        .choices(lockStates)
        .argParser(choiceListValue(lockStates)),
    )
    .option(
      '--owner <name>',
      'list only locks whose owner, host or application has exactly this name',
    )
    .option(
      '--stuck',
      'rank the locks, the most likely to be stuck first, with evidence and a suggested command',
    )
    .option(
      '--observe <duration>',
      'how long --stuck observes the locks: auto (3s), off, or a duration',
      observeValue,
    )
    .addOption(sampleOption().conflicts(['from', 'diff', 'explain']))
    .option(
      '--max-hold <duration>',
      'with --stuck: the longest time that a healthy holder keeps these locks',
      durationValue,
    )
    .option('--verbose', 'with --stuck: print the evidence and a command for more rows')
    .addOption(
      new Option('--table <name>', 'list the locks or possible claims in this SQL table').conflicts(
        ['from', 'diff'],
      ),
    )
    .option('--rate <n>', 'maximum number of records to read per second', countValue)
    .option('--limit <n>', 'stop after this many locks', countValue);
  addCaptureOptions(command)
    .option('--explain', 'describe the table columns instead of listing locks')
    .option('--no-headers', 'omit the table header');
  addOutputOption(command, ['table', 'wide', 'json', 'jsonl', 'name']);
  addRecordOptions(command);
  addRecordingOption(command);
  addConventionsOption(command);
  addTargetOptions(command)
    .addHelpText('after', examples)
    .action(async (pattern: string | undefined, options: ListOptions) => {
      const { listLocks } = await import('./run.ts');
      const isSampled = typeof options.sample === 'number';
      setExit(await listLocks(pattern, isSampled ? { ...options, stuck: true } : options, io));
    });
};

function addCaptureOptions(command: Command): Command {
  return command
    .option(
      '--save <file>',
      'also save exactly the listed locks, for --from, --diff and `release --from`',
    )
    .option('--force', 'allow --save to overwrite an existing file')
    .option('--from <file>', 'list the locks in this capture file instead of querying a server')
    .option(
      '--diff <file>',
      'show the changes between this capture file and the target (or --from)',
    );
}
