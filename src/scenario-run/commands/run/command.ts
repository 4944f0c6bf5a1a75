/** `fencepost run`: options and wiring of chaos scenarios. */
import { Option, type Command } from 'commander';
import { addCiOptions, addComposeOptions, addTrialLimits } from '../../../cli/shared-options.ts';
import { countValue, wordsValue } from '../../../cli/option-values.ts';
import { addOutputOption, runFormats } from '../../../cli/output.ts';
import { addTargetOptions } from '../../../cli/target-options.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import type { ExitCode } from '../../../base/domain/errors.ts';
import type { Io } from '../../../cli/io.ts';
import type { ChaosOptions } from '../../../cli/runs/options.ts';
import type { RunOptions } from './options.ts';
import { workDatabases } from '../../../chaos/model/sql-work.ts';
import type { RunInitOptions } from './init.ts';

const examples = `
Examples:
  fencepost run core --lab
  fencepost run init && fencepost run core wallet.yaml --lab
  fencepost run core fencepost.app.yaml --lab
  fencepost run core --context staging --allow lose-replica,lose-primary
  fencepost run --list
  fencepost run scenarios/paused-holder-resumes.yaml --lab \\
    --matrix redis,etcd,zookeeper
  fencepost run --plan fencepost-runs/latest/plan.json --lab --shrink
  fencepost run scenarios/ --context staging --junit result.xml \\
    --deadline 20m
  fencepost run scenarios/paused-holder-resumes.yaml --lab --dry-run
  fencepost run primary-lost-unreplicated --compose compose.yaml

\`core\` checks one lock and one piece of work under a pause, expiry, takeover,
resumption, a lost replica, and a lost primary or leader. The work closes an
order. With a file, it is your program, or that file's SQL statements.
An application file selects its own servers, so it takes no --matrix, --filter,
--resource or --no-controls, and none of the options for repetition.

A run passes if every invariant has its expected result, every fault is proven,
and every control run (the scenario without one protection) fails as expected.
Missing evidence makes a run inconclusive (exit code 3). The seed determines
the plan, but not the timing of processes.`;

const initDetails = `
Examples:
  fencepost run init
  fencepost run init --database mysql --file chaos/stock.yaml`;

/** Takes the program of an application file through the situations of `core`. */
export type RunProgram = (file: string, options: ChaosOptions, io: Io) => Promise<ExitCode>;

export const runCommandWith =
  (runProgram: RunProgram): RegisterCommand =>
  (program, io, setExit) => {
    const command: Command = program
      .command('run')
      .description(
        'Test a lock protocol, a lock service or your SQL statements with scripted workers and faults. With `core` and an application file, test your own program.',
      )
      .argument('[scenario...]', 'scenario files (YAML), folders, names from --list, or core');
    addRunOptions(command);
    addTrialLimits(command);
    addComposeOptions(command, ['lab']);
    addCiOptions(command, 'scenarios', 'plan');
    addOutputOption(command, runFormats);
    addTargetOptions(command)
      .addHelpText('after', examples)
      .action(async (files: readonly string[], options: RunOptions) => {
        if (options.workerSchema === true) {
          const { printWorkerSchema } = await import('./worker-schema.ts');
          setExit(await printWorkerSchema(io));
          return;
        }
        if (options.list === true) {
          const { listRun } = await import('./list.ts');
          setExit(await listRun(files, options, io));
          return;
        }
        const appFile = (await import('./core-program.ts')).programOf(files, options);
        if (appFile !== undefined) {
          setExit(await runProgram(appFile, options, io));
          return;
        }
        const { run } = await import('./run.ts');
        setExit(await run(files, options, io));
      });
    command
      .command('init')
      .description('Write a scenario for your own SQL statements, and its setup.sql.')
      .option('--file <file>', 'scenario file to write', 'wallet.yaml')
      .addOption(
        new Option('--database <name>', 'SQL dialect').choices(workDatabases).default('postgres'),
      )
      .option('--force', 'overwrite existing files')
      .addHelpText('after', initDetails)
      .action(async (options: RunInitOptions) => {
        await (await import('./init.ts')).writeStarterScenario(options, io);
      });
  };

function addRunOptions(command: Command): void {
  command
    .option('--lab', 'start temporary servers for the run')
    .option(
      '--matrix <list>',
      'comma-separated lock systems to run each scenario on: redis, redlock, etcd, zookeeper, a lock protocol such as redis-set-nx, or all',
    )
    .option('--plan <file>', 'repeat the run described by a plan.json file')
    .option('--list', 'list the built-in scenarios, or describe the named ones')
    .option('--filter <glob>', 'run only the scenarios whose name matches')
    .option('--seed <seed>', 'seed for random choices (default: from the scenario, or random)')
    .addOption(
      new Option('--repeat <n>', 'number of times to run each scenario')
        .argParser(countValue)
        .default(1),
    )
    .option('--vary-seed', 'use and print a different seed for each repetition')
    .option('--shrink', 'after a violation, find the fewest steps that reproduce it')
    .option('--fail-fast', 'stop after the first scenario that fails')
    .option(
      '--resource <url>',
      "database that the scenario's workers write to under the lock: PostgreSQL or, for your own statements, MySQL (with --target or --context, also FENCEPOST_RESOURCE; default: a temporary database)",
    )
    .option(
      '--allow <fault>',
      'allow this fault on the servers of --context; the context must have `chaos: allowed` or `chaos: destructive`',
      wordsValue,
    )
    .option(
      '--allow-writes <name>',
      'allow your statements or worker to change the data of a server: "resource" or "lock" for a small database, NAME/DATABASE for any',
      wordsValue,
    )
    .option(
      '--no-controls',
      'skip the control runs, which remove one protection to confirm that a violation is detected; the result is then at best inconclusive',
    )
    .option(
      '--dry-run',
      'print the plan and its undo steps without injecting faults; also validates the target and any custom worker',
    )
    .option(
      '--worker-schema',
      'print the JSON Schema of the messages that a custom worker exchanges with fencepost, and exit',
    );
}
