/** `fencepost watch`: options and wiring. */
import { Option, type Command } from 'commander';
import { changeKinds } from '../../../locks/watch/change-words.ts';
import { followDefaults } from '../../../locks/watch/follow.ts';
import type { RegisterCommand } from '../command.ts';
import {
  addressValue,
  choiceListValue,
  countValue,
  durationValue,
  listValue,
  patternValue,
} from '../../option-values.ts';
import { addRecordOptions } from '../../record-options.ts';
import { addConventionsOption, addTargetOptions } from '../../target-options.ts';
import type { WatchOptions } from './options.ts';

const details = `
Examples:
  fencepost watch --target redis://10.0.0.4:6379
  fencepost watch 'orders:*' --target etcd://a,b,c --target zk://a,b,c
  fencepost watch --target redis://10.0.0.4 -o jsonl | jq -r .text
  fencepost watch --target redis://10.0.0.4 -o text --kind fence-fell
  fencepost watch --target redis://10.0.0.4 --record locks.jsonl --metrics :9464

On a terminal this is a live screen; ? tells its keys. Elsewhere each change is
a line of JSON: each lock once as it is (kind "seen"), then what changes of it.
etcd tells of writes itself; other locks, and leases, are looked at again every
--every: what begins and ends between two looks is not seen. A target that goes
away is waited for, and the time in which nobody looked is told (kind "gap").

--record appends to FILE, at most a second late; at 32 MiB it becomes FILE.1 in
the place of the one before. Several recorders may share it; it holds owner
tokens. --metrics groups locks by their names without ids and tells no owners;
--resource reads the table or view lock_attempts, as "history --help" tells.`;

export const registerWatch: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('watch')
    .description('Show locks of one or more lock services as they change, until q or Ctrl-C.')
    .argument('[pattern]', 'only names that match this glob, or begin so: locks/', patternValue)
    .addOption(
      new Option('-o, --output <format>', 'form of the output')
        .choices(['screen', 'text', 'jsonl'])
        .default(undefined, 'screen on a terminal, else jsonl'),
    )
    .addOption(
      new Option('--kind <kind>', 'lines of these changes only (repeatable)')
        .choices(changeKinds)
        .argParser(choiceListValue(changeKinds)),
    )
    .addOption(
      new Option('--every <duration>', 'look again this often where the server tells nothing')
        .argParser(durationValue)
        .default(followDefaults.everyMs, '1s'),
    )
    .option('--rate <n>', 'read at most this many records a second', countValue)
    .addOption(
      new Option('--limit <n>', 'follow at most this many locks of a target')
        .argParser(countValue)
        .default(followDefaults.limit),
    )
    .option('--for <duration>', 'end after this long', durationValue);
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
    .option('--record <file>', 'append what changes to this file, for history and show')
    .addOption(
      new Option('--metrics <[host]:port>', 'serve metrics to Prometheus').argParser(addressValue),
    )
    .addOption(new Option('--events <file>', 'count the events of applications too, - for stdin'))
    .option('--resource <url>', 'count what the PostgreSQL of the resource refused as stale')
    .addOption(
      new Option('--metrics-group <glob>', 'count these names together (repeatable)')
        .argParser(listValue)
        .default(undefined, 'names without their ids'),
    )
    .addOption(
      new Option('--metrics-top <n>', 'tell so many hot locks by name')
        .argParser(countValue)
        .default(10),
    );
}
