/** Finds the addresses of servers of any kind in environment variables, and compares them. */
import { databaseAddresses, type DatabaseAddress } from './database-addresses.ts';
import type { Environment } from './env.ts';
import { displayEndpoint, isLoopback, type Endpoint } from './target.ts';
import { stringToText } from './text.ts';

export interface ServerAddress extends DatabaseAddress {
  /** It may contain credentials. */
  readonly value: string;
  /** Otherwise `type` is the scheme of a URL, or `tcp`. */
  readonly isDatabase: boolean;
}

const defaultPorts: Readonly<Record<string, number>> = {
  http: 80,
  https: 443,
  ws: 80,
  wss: 443,
  smtp: 25,
  smtps: 465,
  amqp: 5672,
  amqps: 5671,
  nats: 4222,
};

export function serverAddresses(variables: Environment): readonly ServerAddress[] {
  const databases = databaseAddresses(variables).map((one) => ({ ...one, isDatabase: true }));
  const others = Object.keys(variables)
    .filter((variable) => databases.every((one) => one.variable !== variable))
    .flatMap((variable) => otherAddress(variable, variables) ?? []);
  return [...databases, ...others]
    .filter(({ endpoint }) => !endpoint.host.endsWith('.invalid'))
    .map((address) => ({ ...address, value: variables[address.variable]?.trim() ?? '' }));
}

/** Of a URL, of `HOST:PORT`, or of a host beside a variable for its port. */
function urlText(variable: string, variables: Environment): string {
  const value = variables[variable]?.trim() ?? '';
  const port = variables[variable.replace(/(?<=_)(?:HOST|SERVER)$/, 'PORT')] ?? '';
  if (/^\d+$/.test(port) && /^[\w.-]+$/.test(value) && value !== port)
    return `tcp://${value}:${port}`;
  return /^(?:localhost|[\w-]+(?:\.[\w-]+)+|\[[\da-f:]+\]):\d+$/i.test(value)
    ? `tcp://${value}`
    : value;
}

function otherAddress(
  variable: string,
  variables: Environment,
): Omit<ServerAddress, 'value'> | undefined {
  // Some clients accept a `#` in a password.
  const text = urlText(variable, variables).replace(/(?<=^[\w+.-]+:\/\/)[^/?]*@/, '');
  if (!/^[\w+.-]+:\/\/\S+$/.test(text) || !URL.canParse(text)) return undefined;
  const url = new URL(text);
  const type = url.protocol.slice(0, -1);
  const host = url.hostname.replace(/^\[|\]$/g, '').toLowerCase();
  const endpoint = { host, port: Number(url.port) || (defaultPorts[type] ?? 0) };
  return host === '' || endpoint.port === 0
    ? undefined
    : { variable, type, endpoint, isDatabase: false };
}

/** `HOST:PORT`, in which the port may be `*`. */
export const addressPattern = /^(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d{1,5}|\*)$/i;

/** @returns port 0 for `*` */
export function endpointOfPattern(text: string): Endpoint {
  const [, ipv6, host = ipv6 ?? '', port] = addressPattern.exec(text) ?? [];
  return { host: host.toLowerCase(), port: Number(port) || 0 };
}

export function patternOf(endpoint: Endpoint): string {
  return displayEndpoint(endpoint).replace(/:0$/, ':*');
}

/** The line of a file that allows these addresses too. */
export function allowAddressesLine(allowed: readonly string[], added: readonly Endpoint[]): string {
  return addressListLine('allowAddresses', [...allowed, ...added.map(patternOf)]);
}

export function addressListLine(key: string, patterns: readonly string[]): string {
  const quoted = [...new Set(patterns)].map(
    (one) => `'${stringToText(one).replaceAll("'", "''")}'`,
  );
  return `${key}: [${quoted.join(', ')}]`;
}

/** Resolves no name. Port 0 of `declared` matches every port. */
export function coversEndpoint(declared: Endpoint, other: Endpoint): boolean {
  const isSameHost = declared.host === other.host || (isLoopback(declared) && isLoopback(other));
  return isSameHost && (declared.port === 0 || declared.port === other.port);
}
