/** `fencepost clean`: options and wiring. */
import type { RegisterCommand } from '../command.ts';
import { commandValue, listValue } from '../../option-values.ts';
import { addOutputOption } from '../../output.ts';
import { addConventionsOption, addTargetOptions } from '../../target-options.ts';
import type { ActOptions } from '../../release-consent.ts';

const details = `
Without --execute this is a plan: everything is read, nothing is changed.

Examples:
  fencepost clean import:eu --target redis://redis.example.com:6379
  fencepost clean import:eu --target redis://redis.example.com --execute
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
    .description('Remove the expired waiter and holder entries of a lock, and verify the result.')
    .argument('<name>', 'the name as `ls` prints it; no patterns')
    .option('--execute', 'remove the entries instead of only printing the plan')
    .option('--expect <token>', 'token of the entries to remove, as `show` prints it')
    .option('--confirm <name>', "the lock's name, to confirm without a terminal")
    .option('--override <guard=reason>', 'override a guard and log the reason', listValue)
    .option('--reason <text>', 'reason or ticket for the release log')
    .option('--pattern <glob>', 'treat matching names as locks (repeatable)', listValue)
    .option('--convention <id>', 'use this convention instead of detecting one')
    .option('--audit-log <file>', 'path of the release log')
    .option(
      '--audit-copy <command>',
      'send each log line to a command, such as "logger -t fencepost" (also: FENCEPOST_AUDIT_COPY)',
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
