/** `fencepost conventions`: options and wiring. */
import { Option } from 'commander';
import type { RegisterCommand } from '../../../cli/command.ts';
import { addOutputOption } from '../../../cli/output.ts';
import { addConventionsOption } from '../../../cli/target-options.ts';
import type { ConventionsOptions } from './run.ts';
import { systems } from '../../../systems/registry.ts';

const details = `
Examples:
  fencepost conventions
  fencepost conventions --system redis -o json
  fencepost conventions --conventions ./mine.yaml

Custom conventions are tried first, in file order. In a pattern, <name> matches
one or more characters. WAKES is the command that a forced release sends to
notify the waiters.`;

export const registerConventions: RegisterCommand = (program, io) => {
  const command = program
    .command('conventions')
    .description(
      'List the supported conventions. A convention describes how a library stores its locks.',
    )
    .addOption(
      new Option('--system <system>', 'list only the lock formats for this kind of server').choices(
        systems.filter(({ conventions }) => 'load' in conventions).map(({ id }) => id),
      ),
    )
    .option('--no-headers', 'omit the table header');
  addOutputOption(command, ['table', 'json', 'jsonl', 'name']);
  addConventionsOption(command)
    .addHelpText('after', details)
    .action(async (options: ConventionsOptions) => {
      const { listConventions } = await import('./run.ts');
      await listConventions(options, io);
    });
};
