/** `fencepost checklist`: options and wiring. */
import { Option } from 'commander';
import { listValue } from '../../option-values.ts';
import { addOutputOption } from '../../output.ts';
import { addConventionsOption, addTargetOptions } from '../../target-options.ts';
import type { ChecklistInitOptions } from './init.ts';
import type { ChecklistOptions } from './run.ts';
import type { RegisterCommand } from '../command.ts';
import { systems } from '../../../systems/registry.ts';

const defaultFile = 'fencepost.checklist.yaml';

const details = `
Examples:
  fencepost checklist --audit audit.json --runs fencepost-runs
  fencepost checklist --audit redis.json --audit etcd.json -o md
  fencepost checklist init --service orders --target redis://10.0.0.4

Twelve points, each answered by what was kept: audits as JSON, the folders of
runs, and signed answers of people in the file. Asks no server. Exit 1 while a
point fails, 3 while one is open: missing, too old, unknown or expired.`;

const initExamples = `
Examples:
  fencepost checklist init --service orders --target redis://10.0.0.4
  fencepost checklist init --service orders --for etcd \\
    --who "Ana Lima" --expires 2027-06-01 --answer writers="all, see OPS-88"

Asks on a terminal for what is not given. Never writes over a file unasked.`;

export const registerChecklist: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('checklist')
    .summary('join audits, runs and signed answers into the pre-release checklist')
    .description('Judge the twelve points of the pre-release checklist by what was kept.')
    .argument('[file]', 'the checklist', defaultFile)
    .option(
      '--audit <file>',
      'an audit, as -o json wrote it; may be given several times',
      listValue,
    )
    .option('--runs <folder>', 'where the folders of runs are', 'fencepost-runs');
  addOutputOption(command, ['table', 'md', 'html', 'junit', 'json'])
    .addHelpText('after', details)
    .action(async (file: string, options: ChecklistOptions) => {
      const { checklist } = await import('./run.ts');
      setExit(await checklist(file, options, io));
    });
  const init = command
    .command('init')
    .summary('write a checklist to begin with')
    .description('Write a commented checklist, with what the target shows.')
    .argument('[file]', 'where to', defaultFile)
    .option('--service <name>', 'the service whose locks it is about')
    .option('--who <name>', 'who signs the answers')
    .option('--expires <day>', 'last day on which the answers count')
    .option('--answer <text>', 'POINT=TEXT; may be given several times', listValue)
    .addOption(
      new Option('--for <kind>', 'kind of service, where no target is named').choices(
        systems.flatMap(({ audit, schemes }) => ('load' in audit ? (schemes[0]?.kind ?? []) : [])),
      ),
    )
    .option('--force', 'write over a file that is there');
  addConventionsOption(init);
  addTargetOptions(init)
    .addHelpText('after', initExamples)
    .action(async (file: string, options: ChecklistInitOptions) => {
      const { checklistInit } = await import('./init.ts');
      setExit(await checklistInit(file, options, io));
    });
};
