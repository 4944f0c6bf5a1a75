/** `fencepost report`: prints a saved run, or merges its shards. */
import { addOutputOption, runFormats } from '../../../cli/output.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import type { ReportOptions } from './run.ts';

const details = `
Examples:
  fencepost report
  fencepost report latest -o html > report.html
  fencepost report 20261202-031500-k3f9 --out ci-runs -o junit
  fencepost report downloaded-shards -o md

For a run without shards, the exit code is 0. For shards, it is the exit code
of the merged result. A missing, duplicated or mismatched shard is inconclusive
(exit 3).`;

export const registerReport: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('report')
    .description('Print the report of a saved run or test, merging its shards.')
    .argument('[run...]', 'ID or folder of a run, or folders of shards (default: latest)')
    .option('--out <folder>', 'folder of saved runs', 'fencepost-runs')
    .option(
      '--verbose',
      'also show every point, invariant and ordering of a test, or every step of `run core`',
    );
  addOutputOption(command, [...runFormats, 'sarif']).addHelpText('after', details);
  command.action(async (runs: readonly string[], options: ReportOptions) => {
    const { printSavedRun } = await import('./run.ts');
    const code = await printSavedRun(runs, options, io);
    if (code !== undefined) setExit(code);
  });
};
