/** Rewrites the other spellings of an application file into those of the schema. */
import { entriesOf, memberOf } from '../../base/platform/files/shapes.ts';
import type { Path } from '../../base/platform/files/yaml-source.ts';
import { workDatabases } from '../../chaos/model/sql-work.ts';
import type { Variables } from './templates.ts';

const systemAliases = new Map([
  ['postgresql', 'postgres'],
  ['pg', 'postgres'],
  ['mariadb', 'mysql'],
  ['valkey', 'redis'],
  ['zk', 'zookeeper'],
]);
const fileAliases = new Map([
  ['prepare_inputs', 'prepareInputs'],
  ['prepare-inputs', 'prepareInputs'],
]);
const appAliases = new Map([
  ['envFile', 'env_file'],
  ['env-file', 'env_file'],
  ['environment', 'env'],
  ['working_dir', 'cwd'],
]);

const actionList = String.raw`app\.(?:before|after|(?:b\.)?trigger|operations\.[^.]+)`;

/** @param env provides the value of a variable that a Compose-style list only names */
export function withUsualSpellings(file: unknown, env: Variables): unknown {
  const database = onlyDatabase(file);
  const rules: readonly (readonly [RegExp, (value: unknown) => unknown])[] = [
    [/^$/, (value) => sectionOf(value, fileAliases)],
    [/^app$/, (value) => sectionOf(value, appAliases)],
    [/^(?:lock\.system|dependencies\.[^.]+\.type)$/, systemOf],
    [/^app\.(?:b\.)?env$/, (value) => variablesOf(value, env)],
    [
      new RegExp(`^${actionList}$`),
      (value) => (Array.isArray(value) || value === null ? value : [value]),
    ],
    [new RegExp(String.raw`^(?:app\.ready|${actionList}\.\d+)$`), spelledAction],
    [
      /^(?:app\.env_file|prepareInputs|setup|prepare)$/,
      (value) => (typeof value === 'string' ? [value] : value),
    ],
    [/^invariants\.\d+$/, spelledInvariant],
    [/^(?:setup|prepare)\.\d+$/, (value) => stepOf(value, database)],
  ];
  return rewritten(
    file,
    (value, path) => rules.find(([places]) => places.test(path.join('.')))?.[1](value) ?? value,
  );
}

/** Applies `change` to a value, and then to each member of the result. */
export function rewritten(
  original: unknown,
  change: (value: unknown, path: Path) => unknown,
  path: Path = [],
): unknown {
  const value = change(original, path);
  const inner = (item: unknown, key: PropertyKey): unknown =>
    rewritten(item, change, [...path, key]);
  if (Array.isArray(value)) return value.map(inner);
  const entries = entriesOf(value)?.map(([key, item]) => [key, inner(item, key)] as const);
  return entries === undefined ? value : Object.fromEntries(entries);
}

/** A section whose lines are all commented out is null. `x-` keys hold anchors, as in Compose. */
function sectionOf(value: unknown, aliases: ReadonlyMap<string, string>): unknown {
  const entries = entriesOf(value)
    ?.filter(([key, item]) => item !== null && !key.startsWith('x-'))
    .map(([typed, item]) => {
      const alias = aliases.get(typed) ?? typed;
      return [alias in Object(value) ? typed : alias, item] as const;
    });
  return entries && Object.fromEntries(entries);
}

function systemOf(value: unknown): unknown {
  if (typeof value !== 'string') return undefined;
  return systemAliases.get(value.toLowerCase()) ?? value.toLowerCase();
}

function variablesOf(value: unknown, env: Variables): unknown {
  if (!Array.isArray(value) || !value.every((item) => typeof item === 'string')) return value;
  if (!value.every((item) => /^[\w.-]+(?:=|$)/.test(item))) return value;
  const pairs = value.map((item) => item.split(/=(.*)/s));
  return Object.fromEntries(
    pairs.flatMap(([name = '', text = env[name] && `\${env.${name}}`]) =>
      text === undefined ? [] : [[name, text]],
    ),
  );
}

/** The short form may also be the value of `http`. An explicit `method` takes precedence. */
function spelledAction(value: unknown): unknown {
  if (typeof value === 'string') return actionOf(value);
  const http = memberOf(value, 'http');
  const request = typeof http === 'string' ? actionOf(http) : {};
  return request.http === undefined ? value : { ...request, ...Object(value), http: request.http };
}

/** As in an action, `http: GET /invoices` may stand beside the other keys. */
function spelledInvariant(value: unknown): unknown {
  const request = memberOf(value, 'http');
  if (typeof request !== 'string') return value;
  const others = entriesOf(value)?.filter(([key]) => key !== 'http') ?? [];
  return { http: { request, ...Object.fromEntries(others) } };
}

/** `/health`, `POST /orders`, a URL with or without a method, or else a command. */
export function actionOf(text: string): { http?: string; method?: string; command?: string } {
  const [, method, url] =
    /^(?:(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)\s+)?((?:\/|https?:\/\/|(?<=\s)\$\{vars\.)\S*)$/i.exec(
      text.trim(),
    ) ?? [];
  if (url === undefined) return { command: text };
  const http = url.startsWith('/') ? `http://127.0.0.1:\${port}${url}` : url;
  return method === undefined ? { http } : { http, method: method.toUpperCase() };
}

export function isSqlFile(step: string): boolean {
  return /^\S+\.sql$/i.test(step);
}

function stepOf(step: unknown, on: string | undefined): unknown {
  if (typeof step === 'string' && isSqlFile(step)) return { sql: { on, file: step } };
  return typeof step === 'string' || Array.isArray(step) ? { command: step } : step;
}

function onlyDatabase(file: unknown): string | undefined {
  const types = [
    ['lock', memberOf(memberOf(file, 'lock'), 'system')] as const,
    ...(entriesOf(memberOf(file, 'dependencies')) ?? []).map(
      ([name, dependency]) => [name, memberOf(dependency, 'type')] as const,
    ),
  ].filter(([, type]) => workDatabases.some((one) => one === systemOf(type)));
  return types.length === 1 ? types[0]?.[0] : undefined;
}
