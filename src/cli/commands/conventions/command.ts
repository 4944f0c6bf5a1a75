/** `fencepost conventions`: options and wiring. */
import { Option } from 'commander';
import type { RegisterCommand } from '../command.ts';
import { addOutputOption } from '../../output.ts';
import { addConventionsOption } from '../../target-options.ts';
import type { ConventionsOptions } from './run.ts';
import { systems } from '../../../systems/registry.ts';

const details = `
Examples:
  fencepost conventions
  fencepost conventions --system redis -o json
  fencepost conventions --conventions ./mine.yaml   # also says what is wrong

Those of your own are asked first, in the order of their file. In a pattern
<name> stands for one character or more. The last column is what a forced
release tells its waiters.`;

export const registerConventions: RegisterCommand = (program, io) => {
  const command = program
    .command('conventions')
    .description('List every lock layout that fencepost knows: what it recognises, whom it wakes.')
    .addOption(
      new Option('--system <system>', 'only those of one lock service').choices(
        systems.filter(({ conventions }) => 'load' in conventions).map(({ id }) => id),
      ),
    )
    .option('--no-headers', 'no heading above the table');
  addOutputOption(command, ['table', 'json', 'jsonl', 'name']);
  addConventionsOption(command)
    .addHelpText('after', details)
    .action(async (options: ConventionsOptions) => {
      const { listConventions } = await import('./run.ts');
      await listConventions(options, io);
    });
};
