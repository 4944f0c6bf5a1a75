/** The user's servers to which the steps and the program of a `test` write. */
import { resolve } from 'node:path';
import { actionLists } from '../../file/actions.ts';
import { inheritedEnv, type AppFile } from '../../file/read.ts';
import { allSteps } from '../../file/schema.ts';
import { environmentVariables, expand, variablesIn } from '../../file/templates.ts';
import type { ServersRequest } from '../../testbed/servers.ts';
import { scriptText } from '../../../chaos/store/fingerprint.ts';
import { lockChannel } from '../../../chaos/model/app-report.ts';
import type { Writers } from '../../../chaos/services/server-contents.ts';
import { systemsFor } from '../../../chaos/services/services.ts';
import { serverAddress } from '../../../cli/runs/live-servers.ts';
import { dependencyTarget } from '../../../cli/runs/production.ts';
import {
  type PlannedWrites,
  type WrittenServer,
  lockStore,
} from '../../../cli/runs/write-check.ts';

type Request = Pick<ServersRequest, 'file' | 'systems' | 'target' | 'permissions' | 'env'>;

/** A dump can select its database anywhere in its text. */
const maxSourceBytes = 256 * 1024 ** 2;

export function writesOfTest(request: Request): PlannedWrites {
  const { dependencies } = request.file;
  const own = Object.keys(dependencies).filter((name) => dependencies[name]?.url !== undefined);
  return {
    servers: [...lockService(request), ...own.map((name) => dependency(name, request))],
    otherNames: [lockChannel, ...Object.keys(dependencies)],
  };
}

/** Omits a dependency that is on the lock service. */
export function dependencyUrls({
  file,
  env,
}: Pick<Request, 'file' | 'env'>): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(file.dependencies).flatMap(([name, { url }]) =>
      url === undefined || isOnLockService(url)
        ? []
        : [[name, expand(url, environmentVariables(inheritedEnv(file, env))).trim()]],
    ),
  );
}

function isOnLockService(url: string): boolean {
  return variablesIn(url).some((variable) => variable.startsWith(`${lockChannel}.`));
}

function lockService({ file, systems, target, permissions }: Request): readonly WrittenServer[] {
  if (target === undefined) return [];
  const guests = Object.entries(file.dependencies).flatMap(([name, { type, url = '' }]) =>
    isOnLockService(url) ? { name, type, url } : [],
  );
  const store = {
    ...lockStore(target, permissions?.origin?.context),
    // Each of these requires its own consent.
    alsoAllowed: guests.flatMap(({ type, url }) => (type === 'http' ? [] : consentFor(url))),
    writers: writersOf(file, [lockChannel, ...guests.map(({ name }) => name)]),
  };
  // The database of a lease table usually holds the business data too.
  const requiresConsent = systemsFor(systems, 'sql').includes(target.kind);
  return [{ name: lockChannel, requiresConsent, store }];
}

/** @returns the value of `--allow-writes` for the database of this URL, if its text shows that */
function consentFor(url: string): readonly string[] {
  if (url === `\${${lockChannel}.url}`) return [lockChannel];
  const database = /\}\/([\w-]+)(?:\?|$)/.exec(url)?.[1];
  return database === undefined ? [] : [`${lockChannel}/${database}`];
}

function dependency(name: string, request: Request): WrittenServer {
  const { file, systems } = request;
  const url = dependencyUrls(request)[name];
  const support = systems.get(file.dependencies[name]?.type ?? '')?.dependency;
  if (url === undefined || support === undefined) return { name, requiresConsent: true };
  const store = {
    target: dependencyTarget(url, support.sql === true),
    address: serverAddress(url),
    writers: writersOf(file, [name]),
    open: () => support.open(url, 'user'),
  };
  return { name, requiresConsent: true, store };
}

/** Every command gets the address of every server. An SQL step runs only on its own. */
function writersOf(file: AppFile, channels: readonly string[]): Writers {
  const steps = allSteps(file);
  const commands = commandsOf(steps);
  const actions = actionLists(file.app).flatMap(([, list]) => list);
  const programs = commandsOf([file.app, file.app.b ?? {}, ...actions]);
  return {
    scripts: steps.flatMap(({ sql }) =>
      sql !== undefined && channels.includes(sql.on) ? (sql.query ?? []) : [],
    ),
    commands: commands.map((words) => words.join(' ')),
    commandFiles: filesIn(commands, file.folder),
    program: [...programs.map((words) => words.join(' ')), ...filesIn(programs, file.folder)],
  };
}

type Command = readonly string[];

function commandsOf(
  owners: readonly { readonly command?: string | Command | undefined }[],
): readonly Command[] {
  return owners.flatMap(({ command }) => (command === undefined ? [] : [[command].flat()]));
}

/** The text of each file that a word of these commands names. */
function filesIn(commands: readonly Command[], folder: string): readonly string[] {
  const paths = commands.flat().flatMap((word) => [word, ...word.split(/[\s<>|;&"'=]+/)]);
  return [...new Set(paths)].flatMap(
    (path) => scriptText(resolve(folder, path), maxSourceBytes) ?? [],
  );
}
