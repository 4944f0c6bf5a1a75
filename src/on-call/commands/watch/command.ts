/** `fencepost watch`: options and wiring. */
import { Option, type Command } from 'commander';
import { changeKinds } from '../../watch/change-words.ts';
import { followDefaults } from '../../watch/follow.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import {
  addressValue,
  choiceListValue,
  countValue,
  durationValue,
  listValue,
  patternValue,
} from '../../../cli/option-values.ts';
import { addRecordOptions } from '../../../cli/shared-options.ts';
import { addConventionsOption, addTargetOptions } from '../../../cli/target-options.ts';
import { sampleOption } from '../common/sample-option.ts';
import type { WatchOptions } from './options.ts';

const details = `
Examples:
  fencepost watch --target redis://redis.example.com:6379
  fencepost watch 'orders:*' --target etcd://a,b,c --target zk://a,b,c
  fencepost watch --target redis://redis.example.com -o jsonl | jq -r .text
  fencepost watch --context prod -o text --kind fence-fell
  fencepost watch --context prod --record
  fencepost watch --context prod --record locks.jsonl --metrics :9464

On a terminal, watch shows a live table; press ? for the keys. Otherwise it
prints one JSON line for each existing lock (kind "seen"), then one per change.

etcd and ZooKeeper push changes. Redis reports every write under the prefix of
the pattern, or of the locks found; a holder that left before it could be read
has the kind "missed". Everything else is polled at the --every interval, which
misses shorter holds. If a target is unavailable, watch retries and reports the
missed time (kind "gap").

--sample runs once, before the watch begins. Its lines have the kind "sampled".

--record writes each change within a second. At 32 MiB, FILE is renamed to
FILE.1, replacing the previous one. FILE.2 keeps the last holders of each lock
from the replaced files. Several recorders can share a file.
The folder FILE.summary has the current holds and the longest earlier ones.
Recordings contain owner tokens; metrics do not.

--resource reads the lock_attempts table described in "history --help".`;

export const registerWatch: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('watch')
    .description(
      'Show lock changes on one or more lock services as they happen. Press Ctrl-C to stop.',
    )
    .argument(
      '[pattern]',
      'glob that lock names must match, or a prefix ending in / or :',
      patternValue,
    )
    .addOption(
      new Option('-o, --output <format>', 'output format')
        .choices(['screen', 'text', 'jsonl'])
        .default(undefined, 'screen on a terminal, otherwise jsonl'),
    )
    .addOption(
      new Option(
        '--kind <kind>',
        'print only this kind of change in text or jsonl output (repeatable)',
      )
        .choices(changeKinds)
        .argParser(choiceListValue(changeKinds)),
    )
    .addOption(
      new Option('--every <duration>', 'polling interval for changes that the server does not push')
        .argParser(durationValue)
        .default(followDefaults.everyMs, '1s'),
    )
    .option('--rate <n>', 'maximum number of records to read per second', countValue)
    .addOption(
      new Option('--limit <n>', 'maximum number of locks to watch per target')
        .argParser(countValue)
        .default(followDefaults.limit),
    )
    .option('--for <duration>', 'stop watching after this duration', durationValue);
  command.addOption(sampleOption());
  addRecordOptions(command);
  addKeepingOptions(command);
  addConventionsOption(command);
  addTargetOptions(command)
    .addHelpText('after', details)
    .action(async (pattern: string | undefined, options: WatchOptions) => {
      const { runWatch } = await import('./run.ts');
      setExit(await runWatch(pattern, options, io));
    });
};

function addKeepingOptions(command: Command): void {
  command
    .option(
      '--record [file]',
      'append lock changes to this file, for `ls`, `show`, `history` and `release` (default: the recording of the context)',
    )
    .addOption(
      new Option(
        '--metrics <[host]:port>',
        'serve Prometheus metrics, with no login, at this address (default host: 127.0.0.1)',
      ).argParser(addressValue),
    )
    .addOption(
      new Option(
        '--events <file>',
        'also export metrics from this file of application events (- for stdin)',
      ),
    )
    .option(
      '--resource <url>',
      'also export the number of stale writes that this PostgreSQL database logged as rejected in its lock_attempts table',
    )
    .addOption(
      new Option(
        '--metrics-group <glob>',
        'aggregate the metrics of locks that match this glob (repeatable)',
      )
        .argParser(listValue)
        .default(undefined, 'group by name with IDs removed'),
    )
    .addOption(
      new Option('--metrics-top <n>', 'number of busiest locks to export with a name label')
        .argParser(countValue)
        .default(10),
    );
}
