/** `fencepost checklist`: options and wiring. */
import { Option, type Command } from 'commander';
import {
  durationValue,
  parallelismValue,
  listValue,
  wordsValue,
} from '../../../cli/option-values.ts';
import { addOutputOption } from '../../../cli/output.ts';
import { addConventionsOption, addTargetOptions } from '../../../cli/target-options.ts';
import type { ChecklistInitOptions } from './init.ts';
import { defaultChecklistFile, type ChecklistOptions } from './options.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import { systems } from '../../../systems/registry.ts';
import { addComposeOptions, addTrialLimits, isolationOption } from '../../../cli/shared-options.ts';
import { UsageError } from '../../../base/domain/errors.ts';

const details = `
Examples:
  fencepost checklist --collect --context staging --allow lose-primary
  fencepost checklist --collect --target redis://redis.example.com
  fencepost checklist --collect --tests-only
  fencepost checklist --audit redis.json --audit etcd.json -o md
  fencepost checklist init --service orders --target redis://redis.example.com

The evidence is saved audits, scenario runs, application tests and the signed
answers in the file. Without --collect, no server is contacted.
--collect tests on temporary servers. Yours get the audit, which only reads,
and the faults of --allow. On a terminal, it then asks the open questions.
Exit codes: 0 Ship, 1 a question failed, 3 a question is open or a risk has
no waiver.`;

const initExamples = `
Examples:
  fencepost checklist init --service orders --target redis://redis.example.com
  fencepost checklist init --service orders --for etcd \\
    --who "Orders team" --expires 2027-06-01 --answer writers="all, see OPS-88"

\`checklist --collect\` asks the other questions, each beside its evidence.`;

export const registerChecklist: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('checklist')
    .description('Evaluate the pre-deployment checklist against saved audits, runs and tests.')
    .argument('[file]', 'checklist file', defaultChecklistFile)
    .option('--audit <file>', 'output of `audit -o json` (repeatable)', listValue)
    .option('--runs <folder>', 'folder of saved runs and tests', 'fencepost-runs')
    .option('--verbose', 'show all evidence for each question')
    .option(
      '--waivers <file>',
      'accepted risks (also: FENCEPOST_WAIVERS, fencepost.waivers.yaml beside the checklist)',
    );
  command.addOption(
    new Option(
      '--tests-only',
      'judge only the tests, without an audit, as for a pull request; --collect then uses the lab',
    )
      .implies({ lab: true })
      .conflicts(['audit', 'target', 'context', 'compose']),
  );
  const collecting = addCollectOptions(command);
  addOutputOption(command, ['table', 'md', 'html', 'junit', 'json'])
    .addHelpText('after', details)
    .action(async (file: string, options: ChecklistOptions) => {
      const idle = collecting.find(
        (one) => command.getOptionValueSource(one.attributeName()) === 'cli',
      );
      if (idle !== undefined && options.collect !== true)
        throw new UsageError(`--${idle.name()} requires --collect`, {
          code: 'bad-option',
          hint: 'Add --collect to audit and test those servers, or remove the option.',
        });
      const { checklist } = await import('./run.ts');
      setExit(await checklist(file, options, io));
    });
  const init = command
    .command('init')
    .summary('write a starter checklist')
    .description('Write a commented checklist for your lock service.')
    .argument('[file]', 'file to write', defaultChecklistFile)
    .option('--service <name>', 'name of your service')
    .option('--who <name>', 'person or team to record as the author of the --answer values')
    .option('--expires <day>', 'last date on which the --answer values are valid')
    .option('--answer <text>', 'QUESTION=TEXT (repeatable)', listValue)
    .addOption(
      new Option('--for <kind>', 'kind of lock service, if no target is given').choices(
        systems.flatMap(({ audit, schemes }) => ('load' in audit ? (schemes[0]?.kind ?? []) : [])),
      ),
    )
    .option('--force', 'overwrite an existing file');
  addConventionsOption(init);
  addTargetOptions(init)
    .addHelpText('after', initExamples)
    .action(async (file: string, options: ChecklistInitOptions) => {
      const { checklistInit } = await import('./init.ts');
      setExit(await checklistInit(file, options, io));
    });
};

/** @returns the options that have no effect without `--collect` */
function addCollectOptions(command: Command): readonly Option[] {
  command.option(
    '--collect',
    "first audit the servers, and run this folder's scenarios and tests that are missing or stale",
  );
  const before = command.options.length;
  command
    .option('--lab', 'collect on temporary servers, which answer only for the code')
    .option('--keep-going', 'go on after "Do not ship" is decided, and test every fault')
    .option(
      '--profile <file>',
      'profile for the audit (also: FENCEPOST_PROFILE, fencepost.profile.yaml beside the checklist)',
    )
    .option(
      '--deadline <duration>',
      'stop after this time (exit 3); the same command continues',
      durationValue,
    )
    .option(
      '--jobs <n>',
      'run this many trials side by side in the lab (default: more while the machine is idle, up to 12)',
      parallelismValue,
    )
    .option('--allow <fault>', 'allow this fault on the servers of --context', wordsValue)
    .option('--allow-writes <name>', 'allow tests to write to this server of yours', wordsValue)
    .option(
      '--override <guard=reason>',
      'override a failed safety check, with a reason',
      listValue,
    );
  addTrialLimits(command).addOption(isolationOption());
  addComposeOptions(command, ['lab']);
  addConventionsOption(command);
  return addTargetOptions(command).options.slice(before);
}
