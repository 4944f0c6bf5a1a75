/** `fencepost report`: renders a finished run again, from its folder. */
import { addOutputOption, runFormats, type RunFormat } from '../../output.ts';
import type { RegisterCommand } from '../command.ts';

const details = `
Examples:
  fencepost report
  fencepost report latest -o html > report.html
  fencepost report 20261202-031500-k3f9 --out ci-runs -o junit`;

interface ReportOptions {
  readonly out: string;
  readonly output: RunFormat;
}

export const registerReport: RegisterCommand = (program, io) => {
  const command = program
    .command('report')
    .summary('show a finished run again')
    .description('Render a finished run again. Exits 0: the verdict is in the report.')
    .argument('[run]', 'id or folder of a run', 'latest')
    .option('--out <folder>', 'where the folders of runs are', 'fencepost-runs');
  addOutputOption(command, runFormats).addHelpText('after', details);
  command.action(async (run: string, options: ReportOptions) => {
    const { readRun } = await import('../../../chaos/store/run-folder.ts');
    const { printRun } = await import('../run/output.ts');
    const { printAppReport } = await import('../test/output.ts');
    const found = readRun(run, options.out);
    await ('folder' in found
      ? printRun(found, options.output, io)
      : printAppReport(found, options.output, io));
  });
};
