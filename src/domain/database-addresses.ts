/** Finds the addresses of databases in environment variables. The results contain no credentials. */
import type { Endpoint } from './target.ts';

export interface DatabaseAddress {
  readonly variable: string;
  /** A system ID such as `postgres`, or `sql` if nothing identifies the product. */
  readonly type: string;
  readonly endpoint: Endpoint;
}

type Variables = Readonly<Record<string, string | undefined>>;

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

const addressName = /(?:HOSTS?|HOSTNAME|SERVERS?|ADDR|ADDRESS|ENDPOINTS?|NODES|CONNECT|UR[LI])$/i;
const databaseName = /(?:^|_)(?:DB|DATABASE|SQL|DATASOURCE)/i;

/** The type of database that usually listens on this port. */
export function databaseOnPort(port: number): string | undefined {
  return productOnPort(port)?.type;
}

function productOnPort(port: number): Product | undefined {
  return products.find(({ ports }) => ports.some((one) => one === port));
}

function productNamed(text: string): Product | undefined {
  return products.find(({ words }) => new RegExp(`(?:^|[^a-z])(?:${words})`, 'i').test(text));
}

export function databaseAddresses(variables: Variables): readonly DatabaseAddress[] {
  return Object.entries(variables).flatMap(([variable, value = '']) => {
    const { scheme = '', hosts = '', port } = splitAddress(variable, value.trim());
    const sibling = (suffix: string): string =>
      variables[variable.replace(addressName, suffix)] ?? '';
    const isDatabase = databaseName.test(variable) && !scheme.startsWith('http');
    // Only etcd is addressed by an HTTP URL. Others are exporters and consoles.
    const named = scheme.startsWith('http')
      ? productNamed(/etcd/i.exec(variable)?.[0] ?? '')
      : productNamed(scheme === '' ? variable : scheme);
    const driver = isDatabase ? ['CONNECTION', 'DIALECT', 'DRIVER', 'TYPE'].map(sibling) : [];
    return hosts.split(',').flatMap((text): DatabaseAddress[] => {
      const [, host, ownPort] = /^(\[[\da-f:.]+\]|[\w.-]+)(?::(\d{1,5}))?$/i.exec(text) ?? [];
      const given = Number(ownPort ?? port ?? sibling('PORT')) || 0;
      const product = named ?? productNamed(driver.join(' ')) ?? productOnPort(given);
      if (host === undefined || (product === undefined && (!isDatabase || scheme !== '')))
        return [];
      const endpoint = {
        host: host.replace(/^\[|\]$/g, '').toLowerCase(),
        port: given || (product?.ports[0] ?? 0),
      };
      return [{ variable, type: product?.type ?? 'sql', endpoint }];
    });
  });
}

/** Accepts a URL, a DSN of the Go MySQL driver, `host=… port=…`, and a host list. */
function splitAddress(
  variable: string,
  value: string,
): { readonly scheme?: string; readonly hosts?: string; readonly port?: string | undefined } {
  const goHosts = /(?:^|@)tcp\(([^()]+)\)\//.exec(value)?.[1];
  if (goHosts !== undefined) return { scheme: 'mysql', hosts: goHosts };
  const [, scheme, rest = ''] = /^([a-z][\w+:.-]*):\/\/(.*)$/is.exec(value) ?? [];
  if (scheme !== undefined) {
    const hosts = rest
      .replace(/[?;,]\w+=.*/s, (options: string, offset: number) =>
        // Before the first `@` and any path, this is a part of the password.
        options.includes('@') && /^[^/@]*:(?!\d+$)[^/@]*$/.test(rest.slice(0, offset))
          ? options
          : '',
      )
      .replaceAll(/,\w+:\/\//g, ',')
      .replace(/^.*@/s, '')
      .replace(/[/?#;].*/s, '');
    return { scheme: scheme.toLowerCase(), hosts: hosts === '' ? 'localhost' : hosts };
  }
  const hosts = /(?:^|[\s;:])(?:host|server|data source)\s*=\s*([^\s;]+)/i.exec(value)?.[1];
  if (hosts !== undefined) {
    const port = /(?:^|[\s;])port\s*=\s*(\d+)/i.exec(value)?.[1];
    const libpq = /(?:^|\s)dbname=/.test(value) ? 'postgres' : '';
    return {
      scheme: /^(\w+):/.exec(value)?.[1] ?? libpq,
      hosts: hosts.replace(/,(?=\d+$)/, ':'),
      port,
    };
  }
  return addressName.test(variable) && !/^(?:true|false|\d+)$/i.test(value)
    ? { hosts: value.replace(/\/.*|,\w+=.*/s, '') }
    : {};
}
