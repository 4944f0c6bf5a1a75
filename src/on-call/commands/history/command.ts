/** `fencepost history`: options and wiring. */
import { Option } from 'commander';
import { conventionOption } from '../../../cli/shared-options.ts';
import { UsageError } from '../../../base/domain/errors.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import { countValue } from '../../../cli/option-values.ts';
import { addOutputOption } from '../../../cli/output.ts';
import { addConventionsOption, addTargetOptions } from '../../../cli/target-options.ts';
import type { HistoryOptions } from './options.ts';

const details = `
Examples:
  fencepost history orders:42 --target redis://redis.example.com:6379
  fencepost history /locks/deploy --target etcd://a,b,c --limit 20 -o jsonl
  fencepost history orders:42 --server-log /var/lib/redis/appendonlydir
  fencepost history /locks/deploy --server-log /var/lib/zookeeper/version-2
  fencepost history orders:42 --recording locks.jsonl
  fencepost history orders:42 --recording locks.jsonl -o html >history.html
  fencepost history orders:42 --events fencepost-runs/latest/history.jsonl
  fencepost history orders:42 --events app.jsonl --resource postgres://db/shop

Servers retain different amounts of history. The summary on stderr reports the
point from which the history is complete, or why that is unknown. Forced
releases are added from the release log of this machine.

--server-log needs no recording, and makes no connection. It reads Redis's
append-only files or ZooKeeper's transaction logs, in place or as a copy.

--recording works without a target. It flags fencing tokens that decreased,
repeated or jumped, and renewals in the last third of a lease.

--events works without a target. It prints grants, renewals, releases, accepted
and rejected writes, and each interval in which two holders worked concurrently.
To combine it with --recording or --resource, the events need wall-clock times:
set "startedAt" in the header, or write atNs as Unix time.

--resource reads a table or view named lock_attempts.
  Required columns: lock, at, accepted
  Optional columns: fence, owner, worker, action, subject, operation_id, code`;

export const registerHistory: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('history')
    .description(
      'List the past and current holders of a lock and their fencing tokens, oldest first.',
    )
    .argument('<name>', 'lock name as printed by `ls`, or CONTEXT/NAME')
    .addOption(conventionOption())
    .addOption(
      new Option(
        '--server-log <path>',
        "read the grants from Redis's append-only files or ZooKeeper's transaction logs",
      ).conflicts(['events', 'recording']),
    )
    .option('--events <file>', 'build a timeline of the lock from this file of application events')
    .option(
      '--resource <url>',
      'with --events, add the accepted and rejected writes logged in this PostgreSQL database',
    )
    .option(
      '--recording <file>',
      'include the grants saved in this `watch --record` file (default: that of the context)',
    )
    .option('--audit-log <file>', 'release log file to read')
    .option('--limit <n>', 'show only the newest n entries (default for a table: 1000)', countValue)
    .option('--no-headers', 'omit the table header');
  addOutputOption(command, ['table', 'json', 'jsonl', 'html']);
  addConventionsOption(command);
  addTargetOptions(command)
    .addHelpText('after', details)
    .action(async (name: string, options: HistoryOptions) => {
      if (options.events !== undefined) {
        refuseHtml(options);
        const { tellHistory } = await import('./events.ts');
        setExit(await tellHistory(name, options.events, options, io));
        return;
      }
      refuseResourceAlone(options);
      const { showHistory } = await import('./run.ts');
      setExit(await showHistory(name, options, io));
    });
};

function refuseHtml({ output }: HistoryOptions): void {
  if (output !== 'html') return;
  throw new UsageError('-o html cannot be combined with --events', {
    code: 'html-with-events',
    hint: 'omit --events, or use -o table or -o json',
  });
}

function refuseResourceAlone({ resource }: HistoryOptions): void {
  if (resource === undefined) return;
  throw new UsageError('--resource requires --events', {
    code: 'resource-without-events',
    hint: 'add --events FILE',
  });
}
