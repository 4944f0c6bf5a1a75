/** `fencepost clean`: options and wiring. */
import { addGuardedActOptions } from '../../../cli/shared-options.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import { addOutputOption } from '../../../cli/output.ts';
import { addConventionsOption, addTargetOptions } from '../../../cli/target-options.ts';
import type { ActOptions } from '../common/release-consent.ts';

const details = `
Without --execute, only the plan is printed.

Examples:
  fencepost clean import:eu --target redis://redis.example.com:6379
  fencepost clean import:eu --target redis://redis.example.com --execute
  fencepost clean import:eu --expect c1.5be2c07d --confirm import:eu --execute

Only entries that have expired by the server's clock are removed: fair-queue
waiters and semaphore permits. The lock and its counters are not changed. If the
lock is free, blocked waiters are notified. If any entry has changed since the
plan was made, none is removed.

Exit codes: 0 cleaned; 3 outcome unknown; 5 refused, unsupported, or nothing to
remove or notify; 6 the entries changed or are already gone.`;

export const registerClean: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('clean')
    .description('Remove the expired waiter and holder entries of a lock, and verify the result.')
    .argument('<name>', 'lock name as printed by `ls`; patterns are not allowed')
    .option('--execute', 'remove the expired entries instead of only printing the plan')
    .option(
      '--expect <token>',
      'remove the entries only if they have not changed since `show` printed this token',
    )
    .option('--confirm <name>', "the lock's name, to confirm without a terminal");
  addGuardedActOptions(command);
  addOutputOption(command, ['text', 'json']);
  addConventionsOption(command);
  addTargetOptions(command)
    .addHelpText('after', details)
    .action(async (name: string, options: ActOptions) => {
      const { runClean } = await import('./run.ts');
      setExit(await runClean(name, options, io));
    });
};
