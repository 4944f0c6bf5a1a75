/** `fencepost clean`: options and wiring. */
import type { RegisterCommand } from '../command.ts';
import { commandValue, listValue } from '../../option-values.ts';
import { addOutputOption } from '../../output.ts';
import { addConventionsOption, addTargetOptions } from '../../target-options.ts';
import type { ActOptions } from '../../release-consent.ts';

const details = `
Without --execute this is a plan: everything is read, nothing is changed.

Examples:
  fencepost clean import:eu --target redis://10.0.0.4:6379
  fencepost clean import:eu --target redis://10.0.0.4 --execute
  fencepost clean import:eu --expect c1.5be2c07d --confirm import:eu --execute

Only what is past its time by the clock of the server is removed: waiters of a
fair queue that gave up, permits that ran out. The lock itself, fencing tokens
and counters of the application stay. Nobody holds it: whoever sleeps is woken.
One script compares every entry; when one differs, none is removed.
Exit codes: 0 cleaned; 3 unknown; 5 a guard refused, nothing could be removed
and no waiter was notified, or the target does not support cleaning;
6 it changed, or nothing is left.`;

export const registerClean: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('clean')
    .description('Remove exactly the leftovers that you saw, under guards, and prove it.')
    .argument('<name>', 'the name as `ls` prints it; no patterns')
    .option('--execute', 'do it; without this the plan is shown and nothing is changed')
    .option('--expect <token>', 'the leftovers to remove, as `show` prints them')
    .option('--confirm <name>', "the lock's name again, where there is no terminal to type it")
    .option('--override <guard=reason>', 'overrule a soft guard; recorded', listValue)
    .option('--reason <text>', 'why, or the ticket; recorded')
    .option('--pattern <glob>', 'names that make a plain record a lock (repeatable)', listValue)
    .option('--convention <id>', 'read the record in this layout, whatever it looks like')
    .option('--audit-log <file>', 'where it is recorded')
    .option(
      '--audit-copy <command>',
      'gets each line of that record, such as "logger -t fencepost" (also: FENCEPOST_AUDIT_COPY)',
      commandValue,
    );
  addOutputOption(command, ['text', 'json']);
  addConventionsOption(command);
  addTargetOptions(command)
    .addHelpText('after', details)
    .action(async (name: string, options: ActOptions) => {
      const { runClean } = await import('./run.ts');
      setExit(await runClean(name, options, io));
    });
};
