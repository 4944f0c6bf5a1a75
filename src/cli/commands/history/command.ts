/** `fencepost history`: options and wiring. */
import { UsageError } from '../../../domain/errors.ts';
import type { RegisterCommand } from '../command.ts';
import { countValue } from '../../option-values.ts';
import { addOutputOption } from '../../output.ts';
import { addConventionsOption, addTargetOptions } from '../../target-options.ts';
import type { HistoryOptions } from './run.ts';

const details = `
Examples:
  fencepost history orders:42 --target redis://10.0.0.4:6379
  fencepost history /locks/deploy --target etcd://a,b,c --limit 20 -o jsonl
  fencepost history orders:42 --recording locks.jsonl
  fencepost history orders:42 --events fencepost-runs/latest/history.jsonl
  fencepost history orders:42 --events app.jsonl --resource postgres://db/shop

--recording adds what "watch --record" saw and needs no target: a fence that
fell, came again or jumped is flagged, and so is a renewal in the last third of
its lease.

--events tells the lock by a history of its users instead: grants, renewals,
ends, what the resource accepted and refused, and each interval in which two
attempts worked at once. It needs no target. --recording joins what the lock
service had, --resource what the resource itself wrote down: a table or view
lock_attempts with lock, at, accepted, and what there is of fence, owner,
worker, action, subject, operation_id, code. Both want events that tell the time
of day: "startedAt" in their header, or atNs since 1970.

Oldest first. What the server keeps differs: the last lines (on stderr) say
from when on the history is complete, or why that is not known.`;

export const registerHistory: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('history')
    .description('List the past and present holders of a lock, oldest first, with their fences.')
    .argument('<name>', 'the name as `ls` prints it, or CONTEXT/NAME')
    .option('--convention <id>', 'read the record in this layout, whatever it looks like')
    .option('--events <file>', 'tell the lock by the events of its users: who worked at once')
    .option('--resource <url>', 'join what the PostgreSQL of the resource accepted and refused')
    .option('--recording <file>', 'join what `watch --record` kept in this file')
    .option('--limit <n>', 'only the newest so many', countValue)
    .option('--no-headers', 'no heading above the table');
  addOutputOption(command, ['table', 'json', 'jsonl']);
  addConventionsOption(command);
  addTargetOptions(command)
    .addHelpText('after', details)
    .action(async (name: string, options: HistoryOptions) => {
      if (options.events !== undefined) {
        const { tellHistory } = await import('./events.ts');
        setExit(await tellHistory(name, options.events, options, io));
        return;
      }
      refuseResourceAlone(options);
      const { showHistory } = await import('./run.ts');
      setExit(await showHistory(name, options, io));
    });
};

function refuseResourceAlone({ resource }: HistoryOptions): void {
  if (resource === undefined) return;
  throw new UsageError('--resource joins the events of the users of a lock, which were not given', {
    code: 'resource-without-events',
    hint: 'add --events FILE',
    definite: true,
  });
}
