/** Takes fixed ports and addresses out of the user's commands, and refuses what could reach their servers. */
import {
  databaseAddresses,
  databaseOnPort,
  mayContainServer,
} from '../../base/domain/database-addresses.ts';
import { portsIn } from '../../base/domain/address-list.ts';
import type { Variables } from '../file/templates.ts';
import { isForOtherPrograms, type Address } from './addresses.ts';
import { fixedAddress, loadsEnvInShell, requireNoEnvOverride } from './env-override.ts';
import { composeFile, type Project } from './project.ts';
import { isMonitored, lockServers, monitored, serverTraits } from './server-traits.ts';

/** Keeps the `${NAME}` of a shell from being read as a template. */
export function literal(text: string): string {
  return text.replaceAll(/\$\{(?!(?:port|instance|task)\}|\w+\.[\w.]+\})/g, '$$$${');
}

/** Two instances cannot share a port, so each gets its own. */
export function withOwnPort(words: readonly string[]): readonly string[] {
  const port = String.raw`(\d{2,5}|\$?PORT\b|\$\$\{PORT\})(?=["'\s\0]|$)`;
  const flags = String.raw`(?:--port|-p|--http-port|(?:--|-D)server\.port|runserver|\bPORT)[=\s\0]`;
  const hosts = String.raw`(?:^|[=\s\0"'])(?:(?:tcp:\/\/)?(?:127\.0\.0\.1|0\.0\.0\.0|localhost|0|\[::\]))?:`;
  const line = words
    .map(literal)
    .join('\0')
    .replaceAll(
      new RegExp(`(${flags}|${hosts})${port}`, 'g'),
      (whole, prefix: string, given: string) =>
        databaseOnPort(Number(given)) === undefined ? `${prefix}\${port}` : whole,
    );
  // Django's server reads no PORT, and its reloader would start the program twice.
  const missing = [
    ...(line.includes('${port}') ? [] : ['127.0.0.1:${port}']),
    ...(line.includes('--noreload') ? [] : ['--noreload']),
  ];
  const separator = words.length === 1 ? ' ' : '\0';
  return line.replace(/\brunserver\b/, (word) => [word, ...missing].join(separator)).split('\0');
}

/** The migrate and seed steps that the project seems to have, in the order in which they run. */
export function suggestedSteps({ paths, scripts }: Project, program: readonly string[]): string[] {
  const has = (pattern: RegExp): string[] => paths.filter((path) => pattern.test(path)).sort();
  const run = (pattern: RegExp): string[] =>
    Object.keys(scripts)
      .filter((name) => pattern.test(name))
      .map((name) => `npm run ${name}`);
  const bin = /^(\S*\/)?(?:python[\d.]*|gunicorn|uvicorn|celery|daphne)(?:\s|$)/.exec(
    program[0] ?? '',
  )?.[1];
  const python = `${bin ?? ''}python3`;
  const django = has(/^manage\.py$/).map((path) => `${python} ${path}`);
  return [
    ...run(/^(?:db:)?migrat(?:e|ion)(?::(?:up|latest|run|deploy))?$/).slice(0, 1),
    ...django.map((manage) => `${manage} migrate`),
    ...has(/^alembic\.ini$/).map(() => `${python} -m alembic upgrade head`),
    ...has(/^bin\/rails$/).map((rails) => `${rails} db:schema:load db:seed`),
    ...has(/^(?:[\w-]+\/)?(?:schema|structure|init|setup|dump)\.sql$/),
    ...run(/^(?:db:)?seed(?::run)?$/).slice(0, 1),
    ...django.flatMap((manage) => [
      ...has(/management\/commands\/\w*seed\w*\.py$/).map(
        (path) => `${manage} ${path.replace(/.*\/|\.py$/g, '')}`,
      ),
      ...has(/(?:^|\/)fixtures\/[\w-]+\.(?:json|ya?ml)$/).map(
        (path) => `${manage} loaddata ${path}`,
      ),
    ]),
    ...has(/^(?:[\w-]+\/)?seeds?\.py$/).map((path) => `${python} ${path}`),
    ...has(/^(?:[\w-]+\/)?(?:seeds?|data|fixtures?)\.sql$/),
  ];
}

const databaseUrl =
  /\b(?:rediss?|postgres(?:ql)?|mysql|mariadb)(?:\+\w+)?:\/\/(?:[^\s"'@/]*@)?[\w.-]+(?::\d+)?(?=[\s"'`/?]|$)/m;
const fixedPort = /port["']?\s*[=:]\s*["']?(5432|3306|6379)\b/i;
const defaultClient = /(?:Redis|\bcreateClient)\((?:\)|(?:host=)?["'](?:localhost|127\.0\.0\.1))/;

/** Each pattern matches a command line whose server no variable can change. */
const hazards: readonly (readonly [RegExp, string, string])[] = [
  [
    /(?:^|[\s;&|])(?:docker|podman|kubectl)(?:-compose)?\s/m,
    'uses containers',
    'Give the command that runs inside the container. For containers, run init without --detect and set app.container.',
  ],
  [
    loadsEnvInShell,
    'loads .env over the addresses of the temporary servers',
    'Give the command without that part. fencepost loads .env itself.',
  ],
  [
    new RegExp(`(?<!:[-=])${databaseUrl.source}`, 'm'),
    'has a fixed database address',
    'Use a variable instead, such as "$DATABASE_URL" or "$REDIS_URL", in single quotes.',
  ],
  [
    /\b(?:psql|pg_restore|mysql|mariadb)\b[^\n;&|]*\s(?:-h|-P|--host|--port)[ =]?[\w/]|[\w\]]:(?:5432|3306|2?6379|2379|2181)\b(?![^\s{]*\})/,
    'names a fixed server',
    'Remove the host and port, or take them from variables. To load SQL, use --setup FILE.sql.',
  ],
  [
    /\bredis-cli\s(?![^\n;&|]*-[up] *["']?\$)/,
    'runs redis-cli without the address of the temporary server',
    `Write: redis-cli -u "$REDIS_URL", in single quotes.`,
  ],
];

/**
 * The program and its setup must not reach the user's servers, and some connections are too brief to see.
 * @throws {UsageError} `fixed-address`
 */
export function requireRedirectable(
  project: Project,
  commands: readonly string[],
  addresses: readonly Address[],
  env: Variables = {},
): void {
  for (const [place, text] of commands.flatMap((command) => [...expansions(command, project)])) {
    const [, what, hint = ''] = hazards.find(([pattern]) => pattern.test(text)) ?? [];
    if (what !== undefined) throw fixedAddress(`${place} ${what}`, hint);
  }
  requireNoEnvOverride(
    addresses.flatMap(({ variable, source = '' }) =>
      /^(?:\.\.\/)*\.env(?:\.local)?$/.test(source) ? { variable, source } : [],
    ),
    project.texts,
  );
  requireNoFixedAddress(project, addresses);
  requireNoEmbeddedAddress(project, addresses, env);
}

/** A value such as that of JAVA_OPTS is not rewritten, because the file would get its secrets too. */
function requireNoEmbeddedAddress(
  { settings, envFile }: Project,
  addresses: readonly Address[],
  env: Variables,
): void {
  const isRead = (name: string): boolean =>
    /(?:OPTS|OPTIONS|JSON|CONFIG)$/.test(name) || settings.some((one) => one.name === name);
  const passed = [
    ...settings.filter(({ name, source }) => source === envFile && env[name] === undefined),
    ...Object.entries(env)
      .filter(([name]) => isRead(name))
      .map(([name, value = '']) => ({ name, value, source: 'the environment' })),
  ];
  for (const { name, value, source } of passed) {
    if (isForOtherPrograms(name, value) || addresses.some((one) => one.variable === name)) continue;
    const type = serversOnPorts(value)[0] ?? fixedServer(value);
    if (type === undefined && !mayContainServer(name, value)) continue;
    throw fixedAddress(
      `${name} in ${source} has the address of a server in a form that cannot be replaced`,
      `Move the address to a variable of its own, or run init without --detect and set ${name} in app.env.`,
    );
  }
}

function serversOnPorts(text: string): readonly string[] {
  return portsIn(text).flatMap(
    (port) =>
      monitored.find(({ defaultPort }) => defaultPort === port)?.kind ?? databaseOnPort(port) ?? [],
  );
}

/** A single `HOST:PORT` is often only an example, and a Kubernetes manifest is not read by the program. */
function fixedListServer(text: string): string | undefined {
  if (/^apiVersion:/m.test(text)) return undefined;
  const [type] =
    text
      .split('\n')
      .map(serversOnPorts)
      .find(([first, second]) => first !== undefined && (isMonitored(first) || first === second)) ??
    [];
  return type;
}

function requireNoFixedAddress(project: Project, addresses: readonly Address[]): void {
  for (const [path, text] of project.texts) {
    if (composeFile.test(path) || path.endsWith('.sh')) continue;
    // In PHP, that client has no server until `connect` gives it one.
    const code = path.endsWith('.php') ? text.replaceAll('Redis()', '') : text;
    const type = fixedServer(code);
    if (
      type === undefined ||
      addresses.some((one) => isAddressOf(type, one) && one.source !== undefined)
    )
      continue;
    const line = code.split('\n').findIndex((one) => fixedServer(one) === type) + 1;
    throw fixedAddress(
      `${path}${line > 0 ? `:${line}` : ''} has the address of a ${type} server, and no variable for it was found`,
      `Make the program read ${serverTraits(type).usualVariable ?? 'a variable'}. If it reads another variable, add that to .env.example. If it never uses that address, run init without --detect.`,
    );
  }
}

/** A variable for a cache says nothing about how the program finds its sentinels. */
function isAddressOf(type: string, { server, variable }: Address): boolean {
  if (isMonitored(type)) return /sentinel/i.test(`${server} ${variable}`);
  return server.startsWith(type);
}

function fixedServer(text: string): string | undefined {
  if (/redis/i.test(text) && defaultClient.test(text)) return 'redis';
  const type =
    databaseAddresses({ value: databaseUrl.exec(text)?.[0] })[0]?.type ??
    databaseOnPort(Number(fixedPort.exec(text)?.[1])) ??
    fixedListServer(text);
  return lockServers.find((one) => one === type);
}

/** A command, and the npm scripts and shell scripts that it runs, by their description. */
export function expansions(
  command: string,
  { scripts, texts }: Project,
): ReadonlyMap<string, string> {
  const found = new Map([[`the command "${command.split(/\s/, 1).join('')} …"`, command]]);
  for (const text of found.values()) {
    for (const [, name = ''] of text.matchAll(/\b(?:npm|yarn|pnpm) +(?:run +)?([\w:-]+)/g))
      for (const one of [`pre${name}`, name, `post${name}`])
        if (Object.hasOwn(scripts, one))
          found.set(`the script "${one}" in package.json`, scripts[one] ?? '');
    for (const [, path = ''] of text.matchAll(/(?:\.\/)?([\w/-]+\.sh)\b/g))
      found.set(path, texts.get(path) ?? '');
  }
  return found;
}
