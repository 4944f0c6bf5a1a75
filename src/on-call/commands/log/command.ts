/** `fencepost log`: options and wiring. */
import type { RegisterCommand } from '../../../cli/command.ts';
import { countValue } from '../../../cli/option-values.ts';
import { addOutputOption } from '../../../cli/output.ts';
import type { LogOptions } from './run.ts';

const details = `
Examples:
  fencepost log report:eod
  fencepost log --limit 20 -o json
  fencepost log --verify

Each attempted release has one row. NOT RECORDED means that fencepost exited
before it logged the outcome; check the lock with "fencepost show".

--verify checks the log's hash chain, and exits with 1 if a line was edited or
removed. To detect lines removed from the end, compare the last digest with a
copy stored elsewhere.`;

export const registerLog: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('log')
    .description('List the releases that were recorded by this user on this machine, oldest first.')
    .argument('[name]', 'show only the releases of this lock, or of names that match this glob')
    .option('--verify', 'check that the release log has not been modified')
    .option('--limit <n>', 'show only the newest n entries', countValue)
    .option('--audit-log <file>', 'release log file to read')
    .option('--no-headers', 'omit the table header');
  addOutputOption(command, ['table', 'json', 'jsonl'])
    .addHelpText('after', details)
    .action(async (name: string | undefined, options: LogOptions) => {
      const { showLog, verifyLog } = await import('./run.ts');
      setExit(
        await (options.verify === true ? verifyLog(name, options, io) : showLog(name, options, io)),
      );
    });
};
