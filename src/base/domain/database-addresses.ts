/** Finds the addresses of databases in environment variables. The results contain no credentials. */
import { parseAddressList } from './address-list.ts';
import type { Endpoint } from './target.ts';
import type { Environment } from './env.ts';

export interface DatabaseAddress {
  readonly variable: string;
  /** A system ID such as `postgres`, or `sql` if nothing identifies the product. */
  readonly type: string;
  readonly endpoint: Endpoint;
}

/** `words` matches a URL scheme, a driver, or the start of a word in a variable's name. */
const products = [
  { type: 'postgres', words: 'postg|pg|cockroach', ports: [5432, 6432, 26257] },
  { type: 'mysql', words: 'mysql|mariadb|trilogy', ports: [3306] },
  { type: 'redis', words: 'redis|valkey|redlock|sentinel', ports: [6379, 26379] },
  { type: 'etcd', words: 'etcd', ports: [2379] },
  { type: 'zookeeper', words: 'zookeeper|zk', ports: [2181] },
  { type: 'mongodb', words: 'mongo', ports: [27017] },
  { type: 'sqlserver', words: 'sqlserver|mssql|sqlsrv', ports: [1433] },
  { type: 'oracle', words: 'oracle', ports: [1521] },
  { type: 'cassandra', words: 'cassandra', ports: [9042] },
] as const;
type Product = (typeof products)[number];

const addressName =
  /(?:HOSTS?|HOSTNAME|SERVERS?|ADDRS?|ADDRESS(?:ES)?|ENDPOINTS?|NODES|CONNECT|UR[LI]|SENTINELS|CONTACT_POINTS|(?:HOST|NODE|SERVER|SENTINEL)_LIST|MEMBERS|PEERS|ENSEMBLE|(?:ZK|ZOOKEEPER)_QUORUM)(?=(?:_?\d+)?$)/i;
const otherSetting =
  /(?:KEYS?|NAME|PREFIX|IDS?|IMAGE|VERSION|TAG|BIND|AUTH|PASS\w*|SECRET|TOKEN)$/i;
const databaseName = /(?:^|_)(?:DB|DATABASE|SQL|DATASOURCE)/i;

/** The type of database that usually listens on this port. */
export function databaseOnPort(port: number): string | undefined {
  return productOnPort(port)?.type;
}

/** The type of database that a scheme or the name of a variable mentions. */
export function productName(text: string): string | undefined {
  return productNamed(text)?.type;
}

function productOnPort(port: number): Product | undefined {
  return products.find(({ ports }) => ports.some((one) => one === port));
}

function productNamed(text: string): Product | undefined {
  return products.find(({ words }) => new RegExp(`(?:^|[^a-z])(?:${words})`, 'i').test(text));
}

export function databaseAddresses(variables: Environment): readonly DatabaseAddress[] {
  return Object.keys(variables).flatMap((variable) => addressesIn(variable, variables));
}

function addressesIn(variable: string, variables: Environment): readonly DatabaseAddress[] {
  const sibling = (suffix: string): string =>
    variables[variable.replace(addressName, suffix)] ?? '';
  const {
    scheme = '',
    hosts = '',
    port = sibling('PORT'),
  } = splitAddress(variable, variables[variable]?.trim() ?? '');
  const isDatabase = scheme === '' && databaseName.test(variable);
  const driver = isDatabase ? ['CONNECTION', 'DIALECT', 'DRIVER', 'TYPE'].map(sibling) : [];
  const named = productOf(scheme, variable) ?? productNamed(driver.join(' '));
  return endpointsIn(hosts, port).flatMap(({ host, port: given }): DatabaseAddress[] => {
    const product = named ?? productOnPort(given);
    if (product === undefined)
      return isDatabase ? [{ variable, type: 'sql', endpoint: { host, port: given } }] : [];
    return [{ variable, type: product.type, endpoint: { host, port: given || product.ports[0] } }];
  });
}

function productOf(scheme: string, variable: string): Product | undefined {
  // Only etcd is addressed by an HTTP URL. Others are exporters and consoles.
  if (scheme.startsWith('http')) return productNamed(/etcd/i.exec(variable)?.[0] ?? '');
  return productNamed(scheme === '' ? variable : scheme);
}

/** An unknown port is 0. */
function endpointsIn(hosts: string, defaultPort: string): readonly Endpoint[] {
  return hosts.split(/[,;]/).flatMap((text) => {
    const [, host, port = defaultPort] =
      /^(\[[\da-f:.]+\]|[\w.-]+)(?::(\d{1,5}))?$/i.exec(text.trim()) ?? [];
    if (host === undefined) return [];
    return { host: host.replace(/^\[|\]$/g, '').toLowerCase(), port: Number(port) || 0 };
  });
}

interface AddressParts {
  readonly scheme?: string;
  readonly hosts?: string;
  readonly port?: string | undefined;
}

/** Accepts a DSN of the Go MySQL driver, a URL, `host=… port=…`, and a host list. */
function splitAddress(variable: string, text: string): AddressParts {
  const value = parseAddressList(text)?.entries.join() ?? text;
  const goHosts = /(?:^|@)tcp\(([^()]+)\)\//.exec(value)?.[1];
  if (goHosts !== undefined) return { scheme: 'mysql', hosts: goHosts };
  const isHostList = isServerList(variable, value) || isNamedAddress(variable, value);
  return (
    splitUrl(value) ??
    splitKeywords(value) ??
    (isHostList ? { hosts: value.replace(/\/.*|,\w+=.*/s, '') } : {})
  );
}

function isNamedAddress(variable: string, value: string): boolean {
  return addressName.test(variable) && !/^(?:true|false|yes|no|on|off|\d+)$/i.test(value);
}

/** Whether a value lists servers as `HOST:PORT`, unlike `12:30`, `redis:7` and `order:1001`. */
export function isServerList(variable: string, value: string): boolean {
  const entries = parseAddressList(value)?.entries ?? [];
  const isLikely = entries.length > 1 || productNamed(variable) !== undefined;
  return endpointsIn(entries.join().replace(/\/.*/s, ''), '').some(({ host, port }) => {
    if (/^(?:localhost|\d+(?:\.\d+){3}|.*:.*)$/.test(host)) return true;
    if (otherSetting.test(variable) || port < 1024 || !/[a-z]/.test(host)) return false;
    return isLikely || host.includes('.') || productOnPort(port) !== undefined;
  });
}

function splitUrl(value: string): AddressParts | undefined {
  const [, scheme, rest = ''] = /^([a-z][\w+:.-]*):\/\/(.*)$/is.exec(value) ?? [];
  if (scheme === undefined) return undefined;
  const hosts = rest
    .replace(/[?;,]\w+=.*/s, (options: string, offset: number) =>
      // Before the first `@` and any path, this is a part of the password.
      options.includes('@') && /^[^/@]*:(?!\d+$)[^/@]*$/.test(rest.slice(0, offset)) ? options : '',
    )
    .replaceAll(/,\w+:\/\//g, ',')
    .replace(/^.*@/s, '')
    .replace(/[/?#;].*/s, '');
  return { scheme: scheme.toLowerCase(), hosts: hosts === '' ? 'localhost' : hosts };
}

function splitKeywords(value: string): AddressParts | undefined {
  const hosts = /(?:^|[\s;:])(?:host|server|data source)\s*=\s*([^\s;]+)/i.exec(value)?.[1];
  if (hosts === undefined) return undefined;
  const libpq = /(?:^|\s)dbname=/.test(value) ? 'postgres' : '';
  return {
    scheme: /^(\w+):/.exec(value)?.[1] ?? libpq,
    hosts: hosts.replace(/,(?=\d+$)/, ':'),
    port: /(?:^|[\s;])port\s*=\s*(\d+)/i.exec(value)?.[1],
  };
}
