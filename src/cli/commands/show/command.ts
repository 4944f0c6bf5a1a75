/** `fencepost show`: options and wiring. */
import type { RegisterCommand } from '../command.ts';
import { observeValue, listValue } from '../../option-values.ts';
import { addOutputOption } from '../../output.ts';
import { addConventionsOption, addTargetOptions } from '../../target-options.ts';
import type { ShowOptions } from './run.ts';

const details = `
Examples:
  fencepost show report:eod --target redis://10.0.0.4:6379
  fencepost show /locks/deploy --target etcd://a,b,c --observe 30s
  fencepost show sku:12 --target redis://10.0.0.4 --convention redisson
  fencepost show report:eod --target redis://10.0.0.4 --observe off -o json

By default the lease is observed for up to 20 s, or 5 s if its TTL is long.
A renewal shows that the holder is alive. The absence of one counts only if the
library's renewal schedule is known and a renewal is overdue.
Exit code 6 when there is no such lock, 2 when the record cannot be in the
layout that was forced.`;

export const registerShow: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('show')
    .description('Show one lock in full, watch its lease, and judge whether its holder lives.')
    .argument('<name>', 'the name as `ls` prints it, or CONTEXT/NAME')
    .option('--pattern <glob>', 'names that make a plain record a lock (repeatable)', listValue)
    .option('--convention <id>', 'read the record in this layout, whatever it looks like')
    .option('--holder <owner>', 'of several holders the one whose grant is meant')
    .option(
      '--observe <duration>',
      'watch the lease: auto, off, or for so long',
      observeValue,
      'auto',
    );
  command.option(
    '--recording <file>',
    'add what `watch --record` saw: since when it is held, its latest renewal',
  );
  addOutputOption(command, ['text', 'json', 'jsonl', 'name']);
  addConventionsOption(command);
  addTargetOptions(command)
    .addHelpText('after', details)
    .action(async (name: string, options: ShowOptions) => {
      const { showLock } = await import('./run.ts');
      setExit(await showLock(name, options, io));
    });
};
