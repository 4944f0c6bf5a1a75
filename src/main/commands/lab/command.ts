/** `fencepost lab`: wires install, up, down and status to src/chaos/lab. */
import { Argument, Option, type Command } from 'commander';
import { formatDuration } from '../../../base/domain/duration.ts';
import { UsageError } from '../../../base/domain/errors.ts';
import { schemaVersion, toJsonText } from '../../../base/platform/terminal/json.ts';
import { renderTable } from '../../../base/platform/terminal/table.ts';
import {
  installAllServers,
  installServers,
  type InstallOptions,
  type FoundServer,
} from '../../../chaos/lab/install/install.ts';
import type { LabInfo, Lab } from '../../../chaos/lab/lab.ts';
import {
  parseLabSpec,
  printableSpec,
  recipeById,
  recipeByTopology,
} from '../../../chaos/lab/lab-spec.ts';
import { chooseLabs, labStatus, stopLabs, type LabStatus } from '../../../chaos/lab/lab-status.ts';
import { tidyLabs } from '../../../chaos/lab/leftovers.ts';
import { badBinary, programVariable } from '../../../chaos/lab/programs.ts';
import { startLab } from '../../../chaos/lab/start-lab.ts';
import type { Io } from '../../../cli/io.ts';
import { listValue } from '../../../cli/option-values.ts';
import { addOutputOption, asLines } from '../../../cli/output.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import type { LabRecipe } from '../../../chaos/lab/recipe.ts';
import { labRecipes } from '../../../systems/registry.ts';
import { addComposeOptions, type ComposeOptions } from '../../../cli/shared-options.ts';

const examples = {
  lab: `
Examples:
  export FENCEPOST_TARGET=$(fencepost lab up redis)
  fencepost lab down --all`,
  install: `
Examples:
  fencepost lab install
  fencepost lab install redis etcd -o json`,
  up: `
Examples:
  export FENCEPOST_TARGET=$(fencepost lab up redis)
  fencepost lab up redis-sentinel --tls
  fencepost lab up --compose compose.yaml
  fencepost lab up zookeeper --members 3 --option 4lw=off -o json`,
  down: `
Examples:
  fencepost lab down
  fencepost lab down redis-864477
  fencepost lab down --all`,
  status: `
Examples:
  fencepost lab status
  fencepost lab status -o json | jq -r '.labs[].target'`,
} as const;

interface OutputOption {
  readonly output: string;
}

interface UpOptions extends OutputOption, ComposeOptions {
  readonly members?: string;
  readonly binary?: string;
  readonly tls?: true;
  readonly option: readonly string[];
}

export async function loadLabCommand(): Promise<RegisterCommand> {
  const recipes = await labRecipes();
  return (program, io) => {
    const lab = program
      .command('lab')
      .description('Manage temporary local servers. Root and containers are not required.')
      .addHelpText('after', examples.lab);
    registerInstall(lab, recipes, io);
    registerUp(lab, recipes, io);
    registerDown(lab, io);
    registerStatus(lab, io);
  };
}

function registerInstall(lab: Command, recipes: readonly LabRecipe[], io: Io): void {
  const command = lab
    .command('install')
    .description(
      'Install missing servers and list their locations.\n' +
        "Servers on PATH are used; on Debian and Ubuntu missing ones are unpacked into the user's cache.",
    )
    .addArgument(
      new Argument('[system...]', 'servers to install (default: all)')
        .choices(recipes.map(({ id }) => id))
        // `recipeById` reports an unknown name, with a suggestion.
        .argParser(listValue),
    )
    .addHelpText('after', examples.install);
  addOutputOption(command, ['table', 'json']).action(
    async (names: readonly string[], options: OutputOption) => {
      const systems = [...new Set(names.map((name) => recipeById(recipes, name)))];
      const install = installOptions(io);
      const found = await (systems.length === 0
        ? installAllServers(recipes, install)
        : installServers(systems, install));
      await io.out(options.output === 'json' ? json({ servers: found }) : foundTable(found));
    },
  );
}

function installOptions(io: Io): InstallOptions {
  const report = (line: string): void => {
    io.err(`fencepost: ${line}\n`);
  };
  return { env: io.env, platform: process.platform, signal: io.signal, report };
}

function registerUp(lab: Command, recipes: readonly LabRecipe[], io: Io): void {
  const command = lab
    .command('up')
    .description('Start servers on free ports and print their target URL. They run until lab down.')
    .addHelpText('after', examples.up)
    .addArgument(
      new Argument('[system]', 'system or topology to start; optional with --compose')
        .choices(recipes.flatMap(({ topologies }) => Object.keys(topologies)))
        .argParser((name) => name),
    )
    .option('--members <n>', 'number of servers: 1 or 3; for redlock, 3 or 5')
    .option('--binary <file>', 'server executable to run, such as valkey-server')
    .option('--tls', 'enable TLS with a temporary CA (Redis, ZooKeeper)')
    .addOption(
      new Option(
        '--option <name=value>',
        'pass a configuration setting to the server; for ZooKeeper, 4lw=off disables the four-letter commands',
      )
        .default([], 'none')
        .argParser(listValue),
    );
  addComposeOptions(command, ['members', 'binary', 'tls', 'option']);
  addOutputOption(command, ['table', 'json']).action(
    async (system: string | undefined, options: UpOptions) => {
      const started =
        options.compose === undefined
          ? await startServers(
              recipes,
              system ??
                command.error("error: missing required argument 'system'", {
                  code: 'commander.missingArgument',
                }),
              options,
              io,
            )
          : await (await import('./compose.ts')).startLastingCopy(recipes, system, options, io);
      io.err(
        `fencepost: lab ${started.id} is running; to stop it: fencepost lab down ${started.id}\n`,
      );
      await io.out(options.output === 'json' ? json(plainLab(started)) : `${started.target}\n`);
    },
  );
}

async function startServers(
  recipes: readonly LabRecipe[],
  system: string,
  options: UpOptions,
  io: Io,
): Promise<Lab> {
  const recipe = recipeByTopology(recipes, system);
  const spec = parseLabSpec(recipe, system, options.members, options.option, options.tls);
  const [{ name }] = recipe.programs;
  if (options.binary === '')
    throw badBinary(name, '--binary requires the path of a server executable');
  await tidy(io);
  if (options.binary === undefined) await installServers([recipe], installOptions(io));
  return startLab(recipe, spec, {
    owner: 'nobody',
    env:
      options.binary === undefined
        ? io.env
        : { ...io.env, [programVariable(name)]: options.binary },
    signal: io.signal,
  });
}

function registerDown(lab: Command, io: Io): void {
  lab
    .command('down')
    .description('Stop the temporary servers of a lab and delete their data.')
    .addHelpText('after', examples.down)
    .argument('[id]', 'lab ID; optional if only one lab is running')
    .option('--all', 'stop every lab that `lab up` started')
    .action(async (id: string | undefined, options: { readonly all?: true }) => {
      if (id !== undefined && options.all === true) {
        throw new UsageError(`"${id}" and --all cannot be used together`, {
          code: 'which-lab',
          hint: 'remove one of the options',
        });
      }
      const chosen = await chooseLabs(io.env, { id, all: options.all === true });
      await tidy(io);
      const stopped = await stopLabs(io.env, chosen, io.signal);
      if (chosen.length === 0) io.err('fencepost: no lab is running\n');
      for (const each of stopped) io.err(`fencepost: stopped ${each}\n`);
    });
}

function registerStatus(lab: Command, io: Io): void {
  const command = lab
    .command('status')
    .description('List the temporary servers (labs) that this user started.')
    .addHelpText('after', examples.status);
  addOutputOption(command, ['table', 'json']).action(async (options: OutputOption) => {
    await tidy(io);
    const labs = await labStatus(io.env, new Date());
    if (options.output === 'json') await io.out(json({ labs }));
    else if (labs.length === 0) io.err('fencepost: no lab is running\n');
    else await io.out(statusTable(labs));
  });
}

/** Removes the labs that killed runs left behind. */
async function tidy(io: Io): Promise<void> {
  for (const line of (await tidyLabs(io.env)).lines) io.err(`fencepost: ${line}\n`);
}

function json(value: object): string {
  return `${toJsonText({ schemaVersion, ...value })}\n`;
}

function plainLab(lab: LabInfo & { readonly folder: string }): object {
  const { id, spec, target, folder, servers, startedAt } = lab;
  return { id, spec: printableSpec(spec), target, folder, servers, startedAt };
}

function statusTable(labs: readonly LabStatus[]): string {
  const rows = labs.map((lab) => [
    lab.id,
    lab.state,
    lab.target,
    lab.servers.map(({ pid }) => pid).join(','),
    formatDuration(lab.ageMs),
    lab.ownerPid === undefined ? 'lab down' : `run ${lab.ownerPid}`,
  ]);
  return asLines(renderTable([['ID', 'STATE', 'TARGET', 'PIDS', 'AGE', 'ENDS WITH'], ...rows]));
}

function foundTable(found: readonly FoundServer[]): string {
  const rows = found.map(({ name, version, from, file }) => [name, version, from, file]);
  return asLines(renderTable([['SERVER', 'VERSION', 'FROM', 'FILE'], ...rows]));
}
