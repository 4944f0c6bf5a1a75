/** `fencepost heal`: undoes what interrupted runs left behind. */
import { wordsValue } from '../../../cli/option-values.ts';
import { addOutputOption } from '../../../cli/output.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import type { HealOptions } from './run.ts';

const details = `
Examples:
  fencepost heal
  fencepost heal --context staging
  fencepost heal --context staging --start redis-2
  FENCEPOST_PASSWORD=… fencepost heal -o json
  fencepost heal --forget 20261202-031500-k3f9 --reason 'cluster deleted'

The exit code is 7 if a change could not be undone, or if the cluster of a
context is not whole or could not be checked. Follow the printed steps, and
run the command again.`;

export const registerHeal: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('heal')
    .description(
      'Clean up after interrupted runs: servers, paused workers, keys and schemas.\n' +
        'Active runs are not affected. It uses the current commands and password of\n' +
        "the run's context, or else FENCEPOST_PASSWORD and FENCEPOST_RESOURCE.",
    )
    .option('--config <file>', 'file of contexts (default: the one that the run used)')
    .option('--context <name>', 'restore its cluster, also without the journal of the run')
    .option('--start <server>', 'with --context: start it, even if no run stopped it', wordsValue)
    .option('--forget <entry>', 'drop an entry, or all entries of a run, without undoing anything')
    .option('--reason <text>', 'why it can be forgotten; required with --forget');
  addOutputOption(command, ['table', 'json']).addHelpText('after', details);
  command.action(async (options: HealOptions) => {
    const { runHeal } = await import('./run.ts');
    setExit(await runHeal(options, io));
  });
};
