/** Decides which variables are addresses, and of which servers. */
import { parseAddressList } from '../../base/domain/address-list.ts';
import {
  databaseAddresses,
  isServerList,
  productName,
} from '../../base/domain/database-addresses.ts';
import type { AddressField as Field } from '../../base/domain/program-traits.ts';
import type { Variables } from '../file/templates.ts';
import { readsOf } from './variable-reads.ts';
import type { Project } from './project.ts';
import { caches, databases, isMonitored, lockServers, serverTraits } from './server-traits.ts';

/** A variable that says how to reach a server. */
export interface Address {
  readonly variable: string;
  /** A system ID or a topology, `http:NAME`, or another word for a server that fencepost cannot start. */
  readonly server: string;
  readonly field: Field;
  /** The user's value. It shows the format, and is never written or passed on. */
  readonly example: string;
  /** Undefined for a customary name that the project does not mention. */
  readonly source?: string | undefined;
  /** For a customary name: the project mentions a client library that may default to it. */
  readonly mentioned?: boolean;
  /** A host for which the program takes no port: it would connect to the default one. */
  readonly lacksPort?: boolean;
}

const fieldSuffixes: readonly (readonly [Field, RegExp])[] = [
  ['host', /_?HOST(?:NAME)?$|_SERVER$/],
  ['port', /_?(?:TCP_)?PORT$/],
  ['user', /_?USER(?:_?NAME)?$/],
  ['password', /_?(?:PASS(?:WORD|WD)?|PWD)$/],
  ['ssl', /_?(?:SSL_?MODE|(?:USE_)?(?:SSL|TLS)(?:_ENABLED|_REQUIRED?)?)$/],
  [
    'url',
    /_?(?:(?:JDBC_?|BASE_?)?UR[LI]S?|DSN|ADDR(?:ESS)?|HOSTS|SERVERS|ENDPOINTS?|NODES|CONNECT(?:ION)?_?STRING)$/,
  ],
  ['database', /_?(?:(?:DB_?|DATABASE_?)?NAME|DATABASE|DB)$/],
];
/** Tools and browsers use these. The program sends nothing to them. */
const notAServer =
  /^(?:FENCEPOST|NPM|PIP|UV)_|PROXY|ORIGIN|CORS|ALLOWED|REDIRECT|^(?:STATIC|MEDIA|LOGIN|LOGOUT)_|(?:FROM|MAIL|SENDER)_ADDRESS/i;
/** The name under which Sentinel knows the primary. */
const primaryName =
  /(?:^|REDIS.*|VALKEY.*|SENTINEL.*)(?:MASTER|PRIMARY)(?:_?(?:NAME|SET|GROUP))?$|SENTINEL_(?:SERVICE|GROUP|(?:SERVICE_|GROUP_)?NAME)$/;
const ownPrefix =
  /^(?:|SERVER|APP|HTTP|WEB|API|BIND|LISTEN|SERVICE|DJANGO|GUNICORN|UVICORN|FLASK_RUN)$/;
export const otherServer = /SMTP|MAIL|AMQP|RABBIT|KAFKA|MEMCACHE|NATS|STATSD|LDAP|FTP/;
/** The variables that the clients of any SQL database read by default, each with an example. */
const customaryForSql: Variables = {
  DATABASE_URL: '',
  SPRING_DATASOURCE_URL: 'jdbc:',
  SPRING_DATASOURCE_USERNAME: '',
  SPRING_DATASOURCE_PASSWORD: '',
};

export interface Addresses {
  readonly addresses: readonly Address[];
  /** The variables for the port on which the program listens. */
  readonly ownPorts: readonly string[];
  /** The servers that the program may use. */
  readonly candidates: readonly string[];
}

/**
 * @param commands the text of the program's command and of the setup steps
 * @param scripts the SQL of the setup
 */
export function findAddresses(
  project: Project,
  env: Variables,
  commands: string,
  scripts = '',
): Addresses {
  const mentions = (type: string): number =>
    [commands, ...project.texts.values()].filter((text) => serverTraits(type).drivers?.test(text))
      .length;
  const { values, sources } = collect(project, env);
  const named = Object.entries(values).flatMap(([variable, value]) =>
    databaseAddresses({ [variable]: value }).filter(({ type }) => databases.includes(type)),
  );
  const written = databases.filter((type) => serverTraits(type).dialect?.test(scripts));
  const sql =
    (written.length === 1 ? written[0] : named[0]?.type) ??
    databases.reduce((most, type) => (mentions(type) > mentions(most) ? type : most));
  const isSpring = mayUseSpring(project, commands);
  const found = classify(values, sql, project)
    .filter((one) => !staysUnset(one, project))
    .map((one) => ({ ...one, source: sources.get(one.variable) }));
  const jdbcUrl = found.find(
    (one) => one.server === sql && one.example.startsWith('jdbc:'),
  )?.example;
  const usual = [...caches, sql].flatMap((server) =>
    customaryVariables(server)
      .filter(
        ([name]) =>
          !found.some((one) => one.variable === name) && (isSpring || !name.startsWith('SPRING')),
      )
      .map(([variable, example = '']) => ({
        variable,
        // It overrides the property that reads the project's own variable, and so needs its options.
        example: example === 'jdbc:' ? (jdbcUrl ?? example) : example,
        field: splitName(variable).field ?? 'url',
        server,
        mentioned: mentions(server) > 0,
      })),
  );
  const mentioned = [...caches, sql].filter((type) => mentions(type) > 0);
  const servers = [...found.map(({ server }) => server), ...mentioned];
  const ownPorts = Object.keys(values).filter(
    (name) => /(?:^|_)PORT$/.test(name) && !found.some(({ variable }) => variable === name),
  );
  return {
    addresses: [...found, ...usual].sort((a, b) => a.server.localeCompare(b.server)),
    ownPorts: [...new Set(['PORT', ...(isSpring ? ['SERVER_PORT'] : []), ...ownPorts])],
    candidates: [...new Set([...servers, ...(mentioned.length === 0 ? [...caches, sql] : [])])],
  };
}

/** The names that the clients of a server read by default, each with an example. */
function customaryVariables(type: string): readonly (readonly [string, string | undefined])[] {
  return [
    ...(databases.includes(type) ? Object.entries(customaryForSql) : []),
    ...(serverTraits(type).customaryVariables ?? []).map((name) => [name, ''] as const),
  ];
}

/** Spring, Quarkus and Micronaut read variables that the code never names. Without its source, any JVM program may use them. */
function mayUseSpring({ paths, texts }: Project, commands: string): boolean {
  const isJvm =
    /\b(?:java|mvnw?|gradlew?)\b/.test(commands) ||
    paths.some((path) => /^(?:pom\.xml|build\.gradle)/.test(path));
  const hasSource = [...texts.keys()].some((path) => /\.(?:java|kt|scala)$/.test(path));
  const hasFramework = [commands, ...texts.values()].some((text) =>
    /spring|quarkus|micronaut/i.test(text),
  );
  return isJvm && (hasFramework || !hasSource);
}

/** A value for an address that is unset and has no default would turn an optional feature on. */
function staysUnset(
  { variable, example, field, server, lacksPort }: Address,
  project: Project,
): boolean {
  if (example !== '' || (field !== 'host' && field !== 'url')) return false;
  if (lockServers.includes(server) && lacksPort !== true) return false;
  const { needsValue, isSwitch } = readsOf(variable, project);
  // Without an address, a database client connects to the local server, and an HTTP client fails.
  const isAuxiliary = otherServer.test(variable) && !/MAIL.*(?:URL|API)$/.test(variable);
  return !needsValue && (isSwitch || isAuxiliary);
}

/** For each variable of the project or database in the environment, the value that says most. */
function collect(
  { settings }: Project,
  env: Variables,
): { values: Record<string, string>; sources: Map<string, string> } {
  const variables = databaseAddresses(env).map(({ variable }) => variable);
  const prefixes = variables.map((variable) => splitName(variable).prefix).filter(Boolean);
  const names = [...variables, ...settings.map(({ name }) => name)];
  const inherited = Object.entries(env)
    .filter(([name]) => names.includes(name) || prefixes.includes(splitName(name).prefix))
    .map(([name, value = '']) => ({ name, value, source: 'the environment' }));
  const [values, sources] = [{} as Record<string, string>, new Map<string, string>()];
  const rank = (value = ''): number => Number(value !== '') + Number(value.includes('://'));
  for (const { name, value, source } of [...settings, ...inherited]) {
    if (isForOtherPrograms(name, value)) continue;
    if (!sources.has(name)) sources.set(name, source);
    if (!(name in values) || rank(value) > rank(values[name])) values[name] = value;
  }
  return { values, sources };
}

/** REDIS_PROXY and ORIGIN_DB_URL are the program's, in spite of their names. */
export function isForOtherPrograms(name: string, value: string): boolean {
  if (/^(?:FENCEPOST|NPM)_|^NO_PROXY$/i.test(name)) return true;
  const isDatabasePart = productName(name) !== undefined && splitName(name).field !== undefined;
  return (
    notAServer.test(name) && !isDatabasePart && databaseAddresses({ [name]: value }).length === 0
  );
}

/** Whether detection would point this variable at a temporary server, or at nothing. */
export function namesServer(variable: string, value: string, port: number): boolean {
  return (
    !isForOtherPrograms(variable, value) && serverOf(variable, value, String(port)) !== undefined
  );
}

function splitName(variable: string): { prefix: string; field: Field | undefined } {
  // REDIS_PORT_2 belongs to REDIS_HOST_2.
  const [, stem, number = ''] = /^(.*(?:HOST|PORT))_?(\d+)$/.exec(variable) ?? [];
  if (stem !== undefined) {
    const { prefix, field } = splitName(stem);
    return { prefix: `${prefix}_${number}`, field };
  }
  const name = variable.toUpperCase();
  // DB_NAME and DATABASE_NAME belong to DB_HOST and DATABASE_HOST.
  if (/(?:^|_)(?:DB|DATABASE)_NAME$/.test(name) && productName(name) === undefined)
    return { prefix: name.slice(0, -5), field: 'database' };
  const [field, suffix = /$/] = fieldSuffixes.find(([, one]) => one.test(name)) ?? [];
  const prefix = name.replace(suffix, '');
  // REPORT is no port, but PGPORT and DBPORT are.
  const isWord = /^(?:|PG|DB|MYSQL|REDIS)$/.test(prefix) || name[prefix.length] === '_';
  return isWord ? { prefix, field } : { prefix: name, field: undefined };
}

function classify(
  values: Readonly<Record<string, string>>,
  sql: string,
  project: Project,
): Address[] {
  const all = Object.entries(values).map(([variable, example]) => ({
    variable,
    example,
    ...splitName(variable),
  }));
  const anchors = all.flatMap(({ variable, example, prefix, field }) => {
    const port = all.find((one) => one.prefix === prefix && one.field === 'port');
    const isHost = field === 'host' && !/[:/]/.test(example);
    const plain = parseAddressList(example)?.entries.join() ?? example;
    const server = serverOf(variable, plain, port?.example);
    if (server === undefined) return [];
    const type = server === 'sql' ? sql : server;
    const hasPort = port !== undefined || /^(?:PG|SPRING_(?:DATA_)?REDIS)$/.test(prefix);
    const lacksPort = isHost && !hasPort && !readsPortVariable(type, project);
    const own: Field = isHost ? 'host' : 'url';
    return [{ variable, example, prefix, server: type, field: own, lacksPort }];
  });
  const parts = all.flatMap(({ variable, example, prefix, field }) => {
    if (field === undefined || /^(?:url|host)$/.test(field)) return [];
    if (anchors.some((one) => one.variable === variable)) return [];
    // APP_PORT is the program's own, even if APP_URL exists.
    const anchor = anchors.find((one) => one.prefix === prefix && !ownPrefix.test(prefix));
    const server = anchor?.server ?? withTopology(databaseNamed(prefix, sql), field, anchors);
    if (server === undefined) return [];
    return isRedirected(server, field) ? [{ variable, example, field, server }] : [];
  });
  const found = [...anchors, ...parts];
  const server = anchors.find((one) => isMonitored(one.server))?.server;
  if (server === undefined) return found;
  const names = all
    .filter(
      ({ variable }) =>
        primaryName.test(variable) && !found.some((one) => one.variable === variable),
    )
    .map(({ variable, example }): Address => ({ variable, example, server, field: 'path' }));
  return [...found, ...names];
}

/** Beside REDIS_SENTINELS, and without another Redis, REDIS_PASSWORD is that of the servers behind them. */
function withTopology(
  server: string | undefined,
  field: Field,
  anchors: readonly Pick<Address, 'server'>[],
): string | undefined {
  const servers = anchors.map((one) => one.server);
  if (server === undefined || !isAccount(field) || servers.includes(server)) return server;
  return servers.find((one) => one.startsWith(`${server}-`)) ?? server;
}

function isAccount(field: Field): boolean {
  return field === 'user' || field === 'password';
}

/** Whether this setting must follow the host to a temporary server. */
function isRedirected(server: string, field: Field): boolean {
  const { settings = server === 'smtp' ? ['ssl'] : [] } = serverTraits(server);
  return field === 'port' || settings.includes(field);
}

/** Such a variable is of no use if the code has the default port, or a JDBC URL. */
function readsPortVariable(type: string, { texts }: Project): boolean {
  const traits = serverTraits(type);
  const code = [...texts].filter(([path]) => !path.includes('compose'));
  const hasPort = (text: string): boolean =>
    text.includes(String(traits.defaultPort)) || text.includes('jdbc:');
  return traits.readsPortVariable === true && !code.some(([, text]) => hasPort(text));
}

function databaseNamed(prefix: string, sql: string): string | undefined {
  if (/(?:^|_)(?:DB|DATABASE|SQL|DATASOURCE|RDS|JDBC|SQLALCHEMY_DATABASE)$/.test(prefix))
    return productName(prefix) ?? sql;
  return /(?:^|_)(?:PG|POSTGRES(?:QL)?|MYSQL|MARIADB|REDIS|VALKEY)$/.test(prefix)
    ? productName(prefix)
    : undefined;
}

/** @param port the value of the port variable with the same prefix */
function serverOf(variable: string, value: string, port: string | undefined): string | undefined {
  const { field } = splitName(variable);
  const isAddress = field === 'url' || field === 'host';
  const found = databaseAddresses({
    [variable]: value || (isAddress ? 'host' : ''),
    ...(field === 'host' && { [variable.replace(/[A-Z]*(?=(?:_?\d+)?$)/, 'PORT')]: port }),
  });
  const [database] = found;
  if (database === undefined && value === '' && /JDBC_?UR[LI]$/.test(variable)) return 'sql';
  if (database === undefined) return otherServerOf(variable, value, port);
  if (value === '') return database.type;
  const ports = found.map(({ endpoint }) => endpoint.port);
  return (
    serverTraits(database.type).topologyOf?.(`${variable} ${schemeOf(value)}`, ports) ??
    database.type
  );
}

function schemeOf(url: string): string {
  return /^[\w+-]+(?=:\/\/)/.exec(url)?.[0] ?? '';
}

function otherServerOf(
  variable: string,
  value: string,
  port: string | undefined,
): string | undefined {
  const { prefix, field } = splitName(variable);
  const isAddress =
    field === 'url' ||
    field === 'host' ||
    (isServerList(variable, value) && !/BIND|LISTEN|DOMAIN/.test(variable));
  const scheme = /^([a-z][\w+:.-]*):\/\//i.exec(value)?.[1]?.toLowerCase();
  if (scheme !== undefined) return serverOfScheme(scheme, prefix);
  if (!isAddress && !variable.endsWith('_API')) return undefined;
  return serverOfName(prefix, value, field === 'host' ? port !== undefined : undefined);
}

function serverOfScheme(scheme: string, prefix: string): string | undefined {
  if (scheme.startsWith('http')) return stubFor(prefix);
  // A program that can use SQLite in development takes the URL of a server too.
  const isLocal = /sqlite|h2|file|memory|locmem/.test(scheme);
  return productName(scheme) ?? databaseNamed(prefix, 'sql') ?? (isLocal ? undefined : scheme);
}

/** @param hasPort undefined unless the variable is a host */
function serverOfName(
  prefix: string,
  value: string,
  hasPort: boolean | undefined,
): string | undefined {
  const other = otherServer.exec(prefix)?.[0].toLowerCase();
  if (other !== undefined && hasPort !== undefined) return other === 'mail' ? 'smtp' : other;
  if (value === '' && /BROKER|CACHE|LOCK|QUEUE/.test(prefix)) return caches[0];
  if (value === '' && hasPort === undefined)
    return /BIND|LISTEN/.test(prefix) ? undefined : stubFor(prefix);
  return isRemote(prefix, value, hasPort) ? (other ?? stubFor(prefix)) : undefined;
}

function isRemote(prefix: string, value: string, hasPort = false): boolean {
  const count = parseAddressList(value)?.entries.length ?? Number(/^[\w.-]+:\d+,/.test(value));
  return count > 1 || (!ownPrefix.test(prefix) && (hasPort || count > 0));
}

function stubFor(prefix: string): string {
  const name = prefix.replace(/_(?:API|SERVICE|BASE)$/, '');
  return `http:${name.toLowerCase().replaceAll('_', '-')}`;
}
