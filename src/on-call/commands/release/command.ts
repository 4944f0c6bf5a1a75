/** `fencepost release`: options and wiring. */
import { Option, type Command } from 'commander';
import { addGuardedActOptions } from '../../../cli/shared-options.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import {
  commandValue,
  durationValue,
  listValue,
  observeValue,
} from '../../../cli/option-values.ts';
import { addOutputOption } from '../../../cli/output.ts';
import { addConventionsOption, addTargetOptions } from '../../../cli/target-options.ts';
import { addRecordingOption } from '../common/recording-option.ts';
import { sampleOption } from '../common/sample-option.ts';
import type { ReleaseCommandOptions } from './options.ts';

const details = `
Without --execute, only the plan is printed. A release does not stop the holder.

Examples:
  fencepost release report:eod --target redis://redis.example.com --execute
  fencepost release --from stuck.jsonl --execute
  fencepost release exports:17 --set status=queued --set locked_by=NULL
  fencepost release report:eod --expect r1.5be2c07d@mxk3q1ab.n \\
    --confirm report:eod --holder-stopped "pod batch-7 is gone" --execute

On a terminal, fencepost asks whether the holder has stopped or, if it is alive,
why it must lose the lock. A script passes --holder-stopped, or --override for
evidence such as a renewal. Scripts and production contexts require --expect.
Scripts also require --confirm.

Exit codes: 0 released, or the plan can be executed; 3 outcome unknown, or the
old holder came back; 5 refused; 6 the lock changed hands or was already gone.`;

const singleLockOptions = ['expect', 'holder', 'hold', 'fenceFloor', 'waitExpiry', 'sample'];

export const registerRelease: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('release')
    .description(
      'Force the release of a lock if its holder has not changed, and verify the result.',
    )
    .argument('[name]', 'lock name as printed by `ls`, or CONTEXT/NAME; patterns are not allowed');
  addReleaseOptions(command);
  command.addOption(sampleOption().conflicts('waitExpiry'));
  addSideEffectOptions(command);
  addGuardedActOptions(command);
  addOutputOption(command, ['text', 'table', 'json']);
  addRecordingOption(command);
  addConventionsOption(command);
  addTargetOptions(command)
    .addHelpText('after', details)
    .action(async (name: string | undefined, given: ReleaseCommandOptions) => {
      // Other commands call their format for people `table`.
      const options = given.output === 'table' ? { ...given, output: 'text' } : given;
      if (options.undo !== undefined) {
        if (name !== undefined) command.error('error: specify a lock name or --undo, not both');
        const { runUndo } = await import('./undo.ts');
        setExit(await runUndo(options.undo, options, io));
      } else if (options.from !== undefined) {
        if (name !== undefined) command.error('error: specify a lock name or --from, not both');
        const { runBulkRelease } = await import('./bulk.ts');
        setExit(await runBulkRelease(options.from, options, io));
      } else if (name === undefined) {
        command.error("error: missing required argument 'name'", {
          code: 'commander.missingArgument',
        });
      } else {
        const { runRelease } = await import('./run.ts');
        setExit(await runRelease(name, options, io));
      }
    });
};

function addReleaseOptions(command: Command): void {
  command
    .option('--execute', 'release the lock instead of only printing the plan')
    .addOption(
      new Option('--from <file>', 'release the locks saved by `ls --save`').conflicts(
        singleLockOptions,
      ),
    )
    .addOption(
      new Option(
        '--undo <log-id>',
        'put back the lock that this entry of `fencepost log` released',
      ).conflicts([
        ...singleLockOptions,
        'from',
        'set',
        'deleteRow',
        'endSession',
        'notify',
        'holderStopped',
      ]),
    )
    .option('--verbose', 'print every warning, step and lock of the plan')
    .option('--expect <token>', 'release only the grant for which `show` printed this token')
    .option(
      '--confirm <name>',
      "confirm without a prompt: give the lock's name or, with --from, the number of locks",
    )
    .option(
      '--holder-stopped <reason>',
      'state that the holder has stopped, and how you know; the release is refused anyway if the holder is seen to renew',
    )
    .option('--holder <owner>', 'the holder to release, if there are several')
    .option(
      '--observe <duration>',
      'how long to watch for lease renewals before releasing: a duration, auto or off',
      observeValue,
      'auto',
    )
    .option(
      '--verify <duration>',
      'how long to watch after the release for the old holder to return (default: 3s; 10s in scripts and production)',
      durationValue,
    )
    .option('--wait-expiry', 'wait for the lease to expire instead of releasing');
}

/** Options for what a release does besides removing the lock. */
function addSideEffectOptions(command: Command): void {
  command
    .option(
      '--set <column=value>',
      'new value for a column of the row, or NULL (repeatable)',
      listValue,
    )
    .addOption(
      new Option('--delete-row', 'release a row without a convention by deleting it').conflicts(
        'set',
      ),
    )
    .option(
      '--hold <duration>',
      'after the release, hold the lock for this long to block waiters',
      durationValue,
    )
    .option(
      '--end-session',
      "end the holder's SQL session or etcd lease, which also releases its other locks",
    )
    .option(
      '--fence-floor <key>',
      "etcd key that stores the minimum valid fencing token; the release atomically raises it above the holder's token",
    )
    .option(
      '--notify <command>',
      'before releasing, run this command with the new minimum fencing token as JSON on stdin; cancel the release if it fails',
      commandValue,
    );
}
