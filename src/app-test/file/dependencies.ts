/** The entries under `dependencies`: their shape, their templates and their problems. */
import { z } from 'zod';
import { lockChannel } from '../../chaos/model/app-report.ts';
import type { FileProblem, Path } from '../../base/platform/files/yaml-source.ts';
import { type AppSystems, systemsFor } from '../../chaos/services/services.ts';
import { atShape } from './fixed-addresses.ts';
import { body, command, headers, scalar, status, text } from './shapes.ts';
import { addressesOf, templateProblems } from './template-problems.ts';
import {
  environmentVariables,
  expand,
  variablesIn,
  variablesUnder,
  type Variables,
} from './templates.ts';
import { without } from '../../base/domain/multiset.ts';

export const dependency = z.strictObject({
  type: z.string(),
  url: text
    .optional()
    .describe('Your own server; requires --allow-writes. By default, a temporary one is started.'),
  at: atShape,
  respond: z
    .strictObject({ status, headers, body: body.optional() })
    .optional()
    .describe('The response of an HTTP stub.'),
  optional: z.boolean().optional().describe('The program need not send it any request.'),
  command: command.optional().describe('Runs the server of a "process" in the foreground.'),
  ready: command
    .optional()
    .describe('Succeeds once that server is ready. Default: its port accepts connections.'),
  reset: command
    .optional()
    .describe('Empties that server before every trial. Default: it is restarted.'),
  env: z
    .record(text, scalar)
    .optional()
    .describe('Added to the environment of these three commands.'),
});
export type Dependency = z.infer<typeof dependency>;
type Dependencies = Readonly<Record<string, Dependency>>;

export function dependencyTypes(systems: AppSystems): string[] {
  return [
    ...systemsFor(systems, 'sql'),
    'http',
    ...systemsFor(systems, 'dependency'),
    'smtp',
    'process',
  ];
}

const processKeys = ['command', 'ready', 'reset', 'env'] as const;

/** Whether fencepost answers its requests itself. */
export function isStub({ type, url }: Dependency): boolean {
  return url === undefined && (type === 'http' || type === 'smtp');
}

/** The names of the dependencies whose requests and data fencepost cannot see. */
export function unobservedNames(dependencies: Dependencies): readonly string[] {
  return Object.keys(dependencies).filter((name) => dependencies[name]?.type === 'process');
}

/** The main port of a `process`, then the further ones that its own keys mention. */
export function portVariablesOf(name: string, own: Dependency): readonly string[] {
  const prefix = `${name}.port.`;
  const further = variablesUnder(own).filter(
    (one) => one.startsWith(prefix) && /^[\w-]+$/.test(one.slice(prefix.length)),
  );
  return [`${name}.port`, ...new Set(further)];
}

/** The template variables that these dependencies provide, apart from the login of a database. */
export function dependencyVariables(dependencies: Dependencies): readonly string[] {
  const proxied = without(Object.keys(dependencies), unobservedNames(dependencies));
  const ofProcesses = Object.entries(dependencies).flatMap(([name, own]) =>
    own.type === 'process'
      ? [...portVariablesOf(name, own), `${name}.host`, `${name}.hosts`, `${name}.dir`]
      : [],
  );
  return [...addressesOf([lockChannel, ...proxied]), ...ofProcesses];
}

/** @param known the variables that the commands of a `process` may use */
export function* processProblems(
  name: string,
  own: Dependency,
  known: readonly string[],
  env: Variables,
): Iterable<FileProblem> {
  const path = ['dependencies', name];
  for (const key of processKeys.filter((one) => own[one] !== undefined)) {
    const message = `"${key}" requires "type: process", but "${name}" has the type ${own.type}`;
    if (own.type === 'process') yield* templateProblems(own[key], [...path, key], known, env);
    else yield misplacedKey(path, key, message);
  }
  if (own.type !== 'process' || own.command !== undefined) return;
  yield {
    path,
    atKey: true,
    message: `the dependency "${name}" has no "command"`,
    hint: `add one, such as: command: my-server --port \${${name}.port} --data \${${name}.dir}`,
  };
}

export function* dependencyProblems(
  name: string,
  { type, url, respond }: Dependency,
  env: Variables,
  urlPattern = /^https?:\/\//i,
): Iterable<FileProblem> {
  const path = ['dependencies', name];
  if (!/^(?!(?:lock|env)$)[a-z][\w-]{0,30}$/i.test(name)) {
    yield {
      path,
      atKey: true,
      message: `"${name}" is not a valid dependency name`,
      hint: 'use letters, digits, "-" and "_"; "lock" and "env" are reserved',
    };
  }
  if (respond !== undefined && (type !== 'http' || url !== undefined)) {
    const message = '"respond" configures an HTTP stub, so it requires "type: http" and no url';
    yield misplacedKey(path, 'respond', message);
  }
  if (url === undefined) return;
  if (type === 'smtp' || type === 'process') {
    const message = `a dependency with "type: ${type}" cannot be your own server`;
    const remedy = `, and pass \${${name}.host} and \${${name}.port} to the program`;
    yield misplacedKey(path, 'url', message, remedy);
    return;
  }
  yield* templateProblems(url, [...path, 'url'], addressesOf([lockChannel]), env);
  const variables = environmentVariables(env);
  if (variablesIn(url).some((variable) => variables[variable] === undefined)) return;
  const expanded = expand(url, variables).trim();
  if (!urlPattern.test(expanded) || !URL.canParse(expanded)) {
    yield {
      path: [...path, 'url'],
      message: `the url of "${name}" is not a valid ${type} URL`,
      hint: `write ${type}://HOST:PORT, and percent-encode special characters in a password`,
    };
  }
}

/** A key that the type of a dependency does not allow. @param remedy continues the hint */
export function misplacedKey(path: Path, key: string, message: string, remedy = ''): FileProblem {
  return { path: [...path, key], atKey: true, message, hint: `remove "${key}"${remedy}` };
}

/** @param url that of a dependency */
export function isOnLockService(url: string): boolean {
  return variablesIn(url).some((variable) => variable.startsWith(`${lockChannel}.`));
}
