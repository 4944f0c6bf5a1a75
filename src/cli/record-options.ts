/** Lock recognition options, shared by the commands that scan records. */
import { Option, type Command } from 'commander';
import { listValue, wordsValue } from './option-values.ts';

/** Adds `--all`, `--pattern` and `--convention`. */
export function addRecordOptions(command: Command): Command {
  return command
    .option('--all', 'include records that are not recognized as locks')
    .addOption(
      new Option('--pattern <glob>', 'treat keys whose names match this glob as locks (repeatable)')
        .argParser(listValue)
        .default(undefined, 'the words lock, mutex, lease, leader'),
    )
    .addOption(
      new Option(
        '--convention <ids>',
        'include only locks in these formats, from `fencepost conventions` (comma-separated or repeatable)',
      ).argParser(wordsValue),
    );
}
