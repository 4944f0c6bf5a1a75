/** `fencepost show`: options and wiring. */
import { patternOption, conventionOption } from '../../../cli/shared-options.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import { observeValue } from '../../../cli/option-values.ts';
import { addOutputOption } from '../../../cli/output.ts';
import { addConventionsOption, addTargetOptions } from '../../../cli/target-options.ts';
import { addRecordingOption } from '../common/recording-option.ts';
import { sampleOption } from '../common/sample-option.ts';
import type { ShowOptions } from './run.ts';

const details = `
Examples:
  fencepost show report:eod --target redis://redis.example.com:6379
  fencepost show /locks/deploy --target etcd://a,b,c --observe 30s
  fencepost show report:eod --target redis://redis.example.com --sample 5s
  fencepost show sku:12 --target redis://redis.example.com --convention redisson
  fencepost show report:eod --context prod --observe off -o json

By default the lease is observed for up to 20 s, or 5 s if its TTL is long.
A renewal shows that the holder is alive. The absence of one counts only if the
library's renewal schedule is known and a renewal is overdue.
The exit code is 6 if the lock does not exist, and 2 if the record does not
match --convention.`;

export const registerShow: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('show')
    .description(
      'Show the details of one lock, and observe its lease to check whether the holder is alive.',
    )
    .argument('<name>', 'lock name as printed by `ls`, or CONTEXT/NAME')
    .addOption(patternOption())
    .addOption(conventionOption())
    .option('--holder <owner>', 'select one holder by owner token if the lock has several')
    .option(
      '--observe <duration>',
      'how long to watch for lease renewals: auto, off, or a duration',
      observeValue,
      'auto',
    );
  command.addOption(sampleOption());
  command.option('--verbose', 'print every detail, and the reason for each unknown value');
  addOutputOption(command, ['text', 'json', 'jsonl', 'name']);
  addRecordingOption(command);
  addConventionsOption(command);
  addTargetOptions(command)
    .addHelpText('after', details)
    .action(async (name: string, options: ShowOptions) => {
      const { showLock } = await import('./run.ts');
      setExit(await showLock(name, options, io));
    });
};
