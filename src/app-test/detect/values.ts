/** The value that points a variable at a temporary server, or at nothing, in the format that the program expects. */
import { parseAddressList } from '../../base/domain/address-list.ts';
import { productName } from '../../base/domain/database-addresses.ts';
import { lockChannel } from '../../chaos/model/app-report.ts';
import { isSecretName } from '../../base/domain/secret-values.ts';
import { otherServer, type Address } from './addresses.ts';
import { databases, isMonitored, onlyLock, serverTraits } from './server-traits.ts';

/** The templates of one server. */
type Parts = (field: string) => string;

const nowhere: Readonly<Record<string, string>> = { host: '127.0.0.1', port: '${port.unused}' };

/** A port for metrics or management must differ from that of the trigger. */
export function ownPortOf(variable: string): string {
  const isSecond = /METRIC|MANAGEMENT|ADMIN|HEALTH|DEBUG|GRPC|JMX|PROM|HTTPS/.test(variable);
  if (isSecond) return `\${port.${variable.toLowerCase()}}`;
  return otherServer.test(variable) ? '${port.unused}' : '${port}';
}

/**
 * @param channel the name of its temporary server, or undefined if it has none
 * @returns undefined if the variable can keep its value
 */
export function templateFor(address: Address, channel: string | undefined): string | undefined {
  const { field, variable, lacksPort } = address;
  const exists = channel !== undefined;
  const of: Parts = (part) => (exists ? `\${${channel}.${part}}` : (nowhere[part] ?? 'unused'));
  if (variable.endsWith('SENTRY_DSN')) return '';
  if (lacksPort === true) return 'unused.invalid';
  if (field === 'host' || field === 'port') return of(field);
  if (field === 'url') return addressValue(address, of, exists);
  return exists ? loginValue(address, of, channel === lockChannel) : undefined;
}

/** A list keeps its brackets and quotes. Unless it is separated by commas, it gets a single entry. */
function addressValue(address: Address, of: Parts, exists: boolean): string {
  const { entries = [address.example], format = '<address>' } =
    parseAddressList(address.example) ?? {};
  const isPlain = entries.join() === address.example.replaceAll(', ', ',');
  const areUrls = entries.every((entry) => entry.includes('://'));
  const first = { ...address, example: isPlain && !areUrls ? entries.join() : (entries[0] ?? '') };
  const plain = databases.includes(address.server)
    ? databaseUrl(first, of, exists)
    : url(first, of, exists, isPlain);
  return format
    .replace('<host>', () => of('host'))
    .replace('<port>', () => of('port'))
    .replace('<address>', () => (exists ? withOptionsOf(first, plain) : plain));
}

function loginValue(
  { field, server, variable, example }: Address,
  of: Parts,
  isLock: boolean,
): string | undefined {
  if (field === 'path') return of(field);
  if (field === 'ssl') {
    if (variable.endsWith('MODE')) return 'disable';
    return /^(?:|0|false|no|off)$/i.test(example) ? undefined : example === '1' ? '0' : 'false';
  }
  // The lock's account is empty in the lab, and that of the target on staging. Sentinels have their own.
  if (!databases.includes(server)) return isLock && !variable.includes('SENTINEL') ? of(field) : '';
  // Many programs reject an empty password.
  return field === 'password' && serverTraits(server).acceptsAnyPassword
    ? 'not-checked'
    : of(field);
}

/** Leaves out the account and the options. */
function splitUrl(example: string): { scheme: string; path: string } {
  const [, scheme = '', path = ''] =
    /^([a-z][\w+:.-]*):\/\/(?:.*@)?[^/?#]*([^?#]*)/i.exec(example) ?? [];
  return { scheme, path };
}

function databaseUrl({ server, example, variable }: Address, of: Parts, exists: boolean): string {
  const hosts = `${of('host')}:${of('port')}`;
  const { scheme } = splitUrl(example);
  // SQLAlchemy takes its driver from the scheme, and does not accept "postgres".
  const own =
    productName(scheme) === server
      ? scheme.replace('jdbc:', '')
      : server.replace('postgres', 'postgresql');
  if (/^jdbc:|JDBC|^SPRING_DATASOURCE/m.test(`${example}\n${variable}`))
    return exists && serverTraits(server).otherJdbcDrivers?.includes(own) !== true
      ? of('jdbcUrl')
      : `jdbc:${own}://${hosts}/${of('database')}?user=${of('user')}`;
  if (example.includes('tcp(')) return `${of('user')}@tcp(${hosts})/${of('database')}`;
  if (/^[\w.-]+:\d+(?:,|$)/.test(example)) return hosts;
  return own === server && exists ? of('url') : `${own}://${of('user')}@${hosts}/${of('database')}`;
}

function url(address: Address, of: Parts, exists: boolean, allowsCommas: boolean): string {
  const { server, example, variable } = address;
  const hosts =
    exists && allowsCommas && takesList(address) ? of('hosts') : `${of('host')}:${of('port')}`;
  const { scheme } = splitUrl(example);
  if (scheme === '' && (example !== '' || !/UR[LI]S?$|DSN$|API$|ENDPOINT$/.test(variable)))
    return hosts;
  if (isMonitored(server)) return sentinelUrl(example, of);
  // Some libraries select their driver by the scheme, such as `etcd3+http`.
  if (onlyLock.includes(server) && productName(scheme) === server)
    return `${scheme.replace('https', 'http')}://${hosts}${harmlessPath(address)}`;
  const plain = /^(?:http:|etcd)/.test(server) ? 'http' : server.replace('-cluster', '');
  return (exists ? of('url') : `${plain}://${hosts}`) + harmlessPath(address);
}

/** A client with one address cannot survive the loss of that member. */
function takesList({ server, variable }: Address): boolean {
  if (serverTraits(server).takesList) return true;
  return (
    onlyLock.includes(server) && /(?:S|STRING)$/.test(variable) && !variable.endsWith('ADDRESS')
  );
}

/** Clients differ in the scheme, and in whether the path or the fragment names the primary. */
function sentinelUrl(example: string, of: Parts): string {
  const { scheme, path } = splitUrl(example);
  const ownPath = path.replaceAll(/[^/]+/g, (part) => (/^\d+$/.test(part) ? part : of('path')));
  const fragment = /#[\w-]+$/.test(example) ? `#${of('path')}` : '';
  return `${scheme.replace('rediss', 'redis')}://${of('host')}:${of('port')}${ownPath}${fragment}`;
}

/** The number of a Redis database, or the base path of an API. That of a webhook is a secret. */
function harmlessPath({ server, example, variable }: Address): string {
  const { path } = splitUrl(example);
  const harmless = serverTraits(server).harmlessPath ?? /^(?:\/(?:[a-z_-]{1,20}|v\d+))*\/?$/;
  return harmless.test(path) && !isSecretName(variable) ? path : '';
}

/** Each pattern matches the lower-case words of an option's name, joined by `_`. */
const omittedOptions: readonly RegExp[] = [
  // Credentials
  /(?:^|_)(?:user(?:name)?|uid|pwd|pass(?:file|phrase)?|auth(?:entication)?|login|aws|iam)(?:_|$)/,
  /^(?:gss|krb|kerberos|jaas|sspi)|public_?key|private_?key|channel_?binding/,
  // Hosts
  /(?:^|_)(?:hosts?|host_?(?:addr|name)|port|address|proxy|socks|pipe|sentinels?)(?:_|$)/,
  /^(?:server|service|dbname|database|path|target_(?:server_type|session_attrs))$|^cloud_?sql|socket(?:_?(?:path|factory.*))?$/,
  // TLS
  /(?:^|_)(?:ssl|tls)|(?:ssl|tls)(?:_|$)|cert(?!ain)|(?:key|trust)_?(?:store|file)|^(?:ca|encrypt|secure)$/,
];

/**
 * Carries the options of the user's database URL over to that of a temporary server.
 * @param template a URL of the temporary server. That of JDBC has a query already.
 */
function withOptionsOf({ server, example }: Address, template: string): string {
  const options = queryOf(example, server).split('&').filter(changesBehavior);
  if (options.length === 0) return template;
  return `${template}${/\?|\.jdbcUrl\}/.test(template) ? '&' : '?'}${options.join('&')}`;
}

/** Empty for the URL of another product, such as SQLite, and for HTTP, where a query often holds a key. */
function queryOf(example: string, server: string): string {
  const [, scheme = 'mysql', rest] =
    /^(?:([a-z][\w+:.-]*):\/\/(?:[^/]*@)?|(?:.*@)?tcp\()(.*)/i.exec(example) ?? [];
  return productName(scheme) === server ? (/\?([^#]*)/.exec(rest ?? '')?.[1] ?? '') : '';
}

function changesBehavior(option: string): boolean {
  // A placeholder has no value here. An account, a URL or a password may be nested in a value.
  const [, name] = /^([\w.-]+)=[^{}$]+$/.exec(option) ?? [];
  if (name === undefined || /:\/\/|\w@\w|password|secret/i.test(option)) return false;
  const words = name
    .replaceAll(/(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])|[.-]/g, '_')
    .toLowerCase();
  return !isSecretName(name) && !omittedOptions.some((pattern) => pattern.test(words));
}
