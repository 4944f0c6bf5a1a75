/** `fencepost test`: options and wiring. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import {
  addCiOptions,
  addComposeOptions,
  addTrialLimits,
  isolationOption,
} from '../../../cli/shared-options.ts';
import { trialVariants, allFaults } from '../../../chaos/model/app-faults.ts';
import { parallelismValue, wordsValue, durationValue } from '../../../cli/option-values.ts';
import { addOutputOption, runFormats } from '../../../cli/output.ts';
import { addTargetOptions } from '../../../cli/target-options.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import { defaultAppFile, type InitOptions, type TestOptions } from './options.ts';
import { appFaultNames, defaultAppFaults } from '../../../chaos/fault-table/table.ts';
import { packageFile } from '../../../base/platform/package-files.ts';
import { isPlainName } from '../../../chaos/lab/lab-spec.ts';

const details = `
Examples:
  fencepost test init --detect -- python3 close_orders.py
  fencepost test init --detect --setup seed.sql --har session.har -- npm start
  fencepost test --lab
  fencepost test --lab --fault overlap
  fencepost test --lab --fault all
  fencepost test orders.yaml --lab --junit locks.xml --deadline 10m
  fencepost test --compose compose.yaml
  fencepost test --context staging --allow-writes db/shop_test

overlap delays instance A before each of its requests while instance B runs.
Nothing fails, so fix these violations first. pause stops A until its lease ends
and B has taken over. waiter disturbs B while it waits for the lock.
For the other faults, see
${packageFile('docs/reference/app-test-method.md')}
Exit codes: 0 passed, 1 violated, 2 bad input, 3 inconclusive.`;

const initDetails = `
Examples:
  fencepost test init --detect -- npm start
  fencepost test init --detect --setup db.sql --trigger 'POST /pay' -- ./server
  fencepost test init --detect --trigger 'POST /a' --trigger 'PUT /b' -- ./app
  fencepost test init --detect --setup db.sql --har checkout.har -- ./server
  fencepost test init --file orders.yaml -- node server.js

With --detect, a terminal asks for the setup and the request if they are not
given. Without it, nothing is run, and you complete the file yourself.
--har replays the session on temporary servers, never on the recorded host.`;

function trialValue(text: string): string {
  const point = String.raw`[\w-]+:[\da-f]{6}(?:\.\d+)?(?::commit)?`;
  const variant = trialVariants.join('|');
  const operations = String.raw`@[\w.-]+/[\w.-]+`;
  const id = new RegExp(
    `^[\\w-]+:${point}(?::after)?(?::(?:${variant}))?(?::[1-9]\\d{0,6}ms)?(?:\\+${point})?(?:${operations})?$`,
  );
  if (text.split(',').every((one) => id.test(one))) return text;
  throw new InvalidArgumentError(
    'write a trial ID from a report or from --list, such as pause:db:3fa2c1',
  );
}

function primaryNameValue(text: string): string {
  if (isPlainName(text)) return text;
  throw new InvalidArgumentError('use only letters, digits and the characters _ . : -');
}

/** A context can define more faults, so the names are checked once the config file is read. */
function faultsValue(text: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), ...text.split(',').map((name) => name.trim())];
}

export const registerTest: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('test')
    .description(
      'Find race conditions in your application: run two instances, control the order of their requests, inject faults, and check the results. To test a lock protocol or server without a program, use `fencepost run`.',
    )
    .argument('[file]', 'application file', defaultAppFile);
  addTestOptions(command);
  addComposeOptions(command, ['lab']);
  addRunOptions(command);
  addCiOptions(command, 'trials', 'only');
  addTargetOptions(addOutputOption(command, runFormats))
    .addHelpText('after', details)
    .action(async (file: string, options: TestOptions) => {
      const { runTest } = await import('./run.ts');
      setExit(await runTest(file, options, io));
    });
  addComposeOptions(addInitOptions(command.command('init')), []).action(
    async (words: readonly string[], options: InitOptions) => {
      if (options.detect === true)
        setExit(await (await import('./detect.ts')).detectAppFile(words, options, io));
      else await (await import('./init.ts')).writeStarterFile(words, options, io);
    },
  );
};

function addInitOptions(command: Command): Command {
  const repeated = (value: string, before: readonly string[] = []): string[] => [...before, value];
  const body = (text: string, before: InitOptions['body'] = []): InitOptions['body'] => [
    ...before,
    { text, triggerCount: command.opts<InitOptions>().trigger?.length ?? 0 },
  ];
  return command
    .summary('write an application file')
    .description('Write a commented application file for a command.')
    .argument('<command...>', 'the program and its arguments, after --')
    .option('--detect', 'run the program on temporary servers, and write a complete file')
    .option(
      '--setup <step>',
      'SQL file or command that creates tables or data; repeatable',
      repeated,
    )
    .option(
      '--trigger <request>',
      "request that makes a service work, such as 'POST /pay'; repeat it to test several against each other",
      repeated,
    )
    .option('--body <text>', 'body of the --trigger before it', body)
    .option('--header <header>', "header of every request, as 'NAME: VALUE'; repeatable", repeated)
    .addOption(
      new Option(
        '--har <file>',
        'take the login and the requests from a recorded browser session',
      ).conflicts(['trigger', 'body']),
    )
    .option('--har-host <host>', 'host of your program in the HAR file (default: detected)')
    .option('--allow-address <host:port>', 'let the program use this server of yours', wordsValue)
    .addOption(isolationOption())
    .option('--deadline <duration>', 'stop the detection after this time (exit 3)', durationValue)
    .option('--file <file>', 'file to write', defaultAppFile)
    .option('--force', 'overwrite the application file (--file) if it exists')
    .addHelpText('after', initDetails);
}

function addTestOptions(command: Command): void {
  command
    .option('--lab', 'start temporary servers')
    .option('--lock-system <name>', 'lock system of the lab, if the file has no lock.system')
    .option(
      '--primary-name <name>',
      "name of the lab's Sentinel primary (default: mymaster)",
      primaryNameValue,
    )
    .option(
      '--list',
      'run the program without faults and list the fault trials that a test would run',
    )
    .addOption(
      new Option('--only <trial>', 'run only these trials (comma-separated IDs from --list)')
        .argParser(trialValue)
        .conflicts('list'),
    )
    .option('--natural-expiry', 'wait for every lease to expire instead of ending it early')
    .option(
      '--allow-writes <name>',
      'allow the test to write to your own server: a dependency name from the application file, or "lock" for the lock service; a large database, or another one there, requires NAME/DATABASE',
      wordsValue,
    )
    .addOption(
      new Option(
        '--fault <list>',
        `faults to inject, built in or defined by the context (default: "faults" in the file, or ${defaultAppFaults.join()} and, with several lock servers, the server faults of \`run core\`)`,
      )
        .choices([...appFaultNames, allFaults])
        .argParser(faultsValue),
    )
    .option(
      '--allow <fault>',
      'allow this fault to be injected into the servers selected by --context',
      wordsValue,
    );
}

function addRunOptions(command: Command): void {
  addTrialLimits(command)
    .option(
      '--jobs <n>',
      'run this many trials side by side, each with its own temporary servers (default: more while the machine is idle)',
      parallelismValue,
    )
    .option('--refresh-data', 'run the "prepare" steps even if their data was saved')
    .option('--verbose', 'also show every point, invariant and ordering')
    .option('--fail-fast', 'stop at the first explained violation')
    .option('--dry-run', 'validate the file and print the plan without starting anything');
}
