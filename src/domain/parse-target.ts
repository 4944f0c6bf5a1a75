/** Parses target URLs for any set of schemes. No error message contains a password. */
import { UsageError } from './errors.ts';
import { blot, redactUrl } from './redact.ts';
import {
  Secret,
  tlsParams,
  type Endpoint,
  type NatEntry,
  type Target,
  type UrlScheme,
} from './target.ts';

/** Released versions accepted this option on every scheme, so stored URLs may have it. */
const toleratedOption = 'admin';

/**
 * Parses `scheme://[user[:password]@]host[:port][,host…][/path][?option=value…]`.
 * An `@` after the host must be written `%40`. Otherwise it could end a password that contains a
 * `/`, and part of that password would be printed as a port and a path.
 * @throws {UsageError} `bad-target`
 */
export function parseTargetUrl(url: string, schemes: readonly UrlScheme[]): Target {
  const { scheme, usesTls, rest } = splitScheme(url, schemes);
  const match = /^(?:([^/?#]*)@)?([^/?#@]*)(?:\/([^?#@]*))?(?:\?([^#@]*))?$/.exec(rest);
  if (match === null) {
    throw bad(
      `"${redactUrl(url)}" has a character that must be escaped`,
      'in a user name or password write / ? # @ % as %2F %3F %23 %40 %25, behind the host # and @ as %23 and %40; or give the password by --password-file',
    );
  }
  const [, credentials, hosts = '', path = '', query = ''] = match;
  const [username, password] = splitCredentials(credentials, url);
  const [firstHost = '', ...otherHosts] = hosts.split(',');
  const endpoint = (host: string): Endpoint => parseEndpoint(host, scheme.defaultPort, url);
  const target: Target = {
    scheme,
    kind: scheme.kind,
    endpoints: [endpoint(firstHost), ...otherHosts.map(endpoint)],
    username,
    password,
    path: decode(path, url),
    ...parseQuery(query, { url, scheme, usesTls }, schemes),
  };
  const invalid = scheme.validate?.(target);
  if (invalid !== undefined) throw bad(`"${redactUrl(url)}" ${invalid.problem}`, invalid.hint);
  return target;
}

interface SchemeMatch {
  readonly url: string;
  readonly scheme: UrlScheme;
  readonly usesTls: boolean;
}

function splitScheme(
  url: string,
  schemes: readonly UrlScheme[],
): SchemeMatch & { readonly rest: string } {
  const [, name = '', rest = ''] = /^([a-z][a-z\d_+]*):\/\/(.*)$/s.exec(url) ?? [];
  const scheme = schemes.find((one) => one.name === name || one.tlsName === name);
  if (scheme === undefined) throw unknownScheme(url, schemes);
  const laterWords = rest.split(/[\s,]/).slice(1);
  if (prefixes(schemes).some((prefix) => laterWords.some((word) => word.startsWith(prefix)))) {
    throw bad(
      `"${redactUrl(url)}" names several targets`,
      'repeat it for each: --target URL --target URL; in FENCEPOST_TARGET a space parts them',
    );
  }
  return { url, scheme, usesTls: name === scheme.tlsName, rest };
}

function prefixes(schemes: readonly UrlScheme[]): readonly string[] {
  return schemes
    .filter((scheme) => scheme.internal !== true)
    .flatMap(({ name, tlsName }) => (tlsName === undefined ? [name] : [name, tlsName]))
    .map((name) => `${name}://`);
}

function unknownScheme(url: string, schemes: readonly UrlScheme[]): UsageError {
  const hint = `use one of ${prefixes(schemes).join(', ')}`;
  if (/^(?:sql|postgres|postgresql|mysql|mariadb):/.test(url)) {
    return new UsageError(`"${redactUrl(url)}": SQL targets are not supported yet`, {
      code: 'target-not-supported',
      hint,
      definite: true,
    });
  }
  return bad(`"${redactUrl(url)}" is not a target URL`, suggestScheme(url, schemes) ?? hint);
}

/** Suggests a URL for `localhost:6379`, by the default port of a scheme. */
function suggestScheme(text: string, schemes: readonly UrlScheme[]): string | undefined {
  // Text that redaction changes may contain a password.
  if (redactUrl(text) !== text) return undefined;
  const [, hosts = '', port] = /^(?:http:\/\/)?([^\s/?#@]+:(\d+))\/?$/.exec(text) ?? [];
  const [scheme, ...others] = schemes.filter(
    (one) => one.internal !== true && one.defaultPort === Number(port),
  );
  if (scheme === undefined || (others.length > 0 && hosts.includes(','))) return undefined;
  const path = scheme.pathPlaceholder === undefined ? '' : `/${scheme.pathPlaceholder}`;
  return `did you mean ${scheme.name}://${hosts}${path}?`;
}

function parseQuery(
  query: string,
  match: SchemeMatch,
  schemes: readonly UrlScheme[],
): Pick<Target, 'tls' | 'natMap' | 'options'> {
  const { url, scheme, usesTls } = match;
  const tlsFields = new Map<string, string>(Object.entries(tlsParams));
  const tls: Record<string, string> = {};
  const options: Record<string, string> = {};
  const natMap: NatEntry[] = [];
  for (const [name, value] of new URLSearchParams(query)) {
    const field = tlsFields.get(name);
    if (field !== undefined) tls[field] = value;
    else if (![...scheme.options, toleratedOption].includes(name))
      throw unknownOption(name, match, schemes);
    else if (name === 'nat') natMap.push(parseNat(value, match));
    else options[name] = value;
  }
  if (!usesTls && Object.keys(tls).length > 0) {
    throw bad(
      `"${redactUrl(url)}" has TLS options on a clear-text scheme`,
      scheme.tlsName === undefined
        ? 'remove them'
        : `use the TLS form of the scheme, ${scheme.tlsName}://`,
    );
  }
  return { tls: usesTls ? tls : undefined, natMap, options };
}

function unknownOption(
  name: string,
  { url, scheme }: SchemeMatch,
  schemes: readonly UrlScheme[],
): UsageError {
  const owners = schemes.filter((one) => one.options.includes(name));
  return bad(
    `"${redactUrl(url)}" has an unknown option "${name}"`,
    owners.length > 0
      ? `${name}= is for ${owners.map((one) => `${one.name}://`).join(' and ')}`
      : `known options: ${[...Object.keys(tlsParams), ...scheme.options].join(', ')}`,
  );
}

function parseNat(text: string, { url, scheme }: SchemeMatch): NatEntry {
  const [announced, reachable, ...more] = text.split('~');
  if (announced === undefined || reachable === undefined || more.length > 0) {
    throw bad(
      `"${redactUrl(url)}" has nat=${text}`,
      'write nat=10.0.0.1:6379~localhost:16379: the announced address, then the reachable one',
    );
  }
  const port = scheme.announcedPort ?? scheme.defaultPort;
  return {
    announced: parseEndpoint(announced, port, url),
    reachable: parseEndpoint(reachable, port, url),
  };
}

export function isPort(text: string): boolean {
  return /^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535;
}

function parsePort(text: string, url: string): number {
  if (!isPort(text)) {
    // In `user:123456` without a host, the number is a password.
    const port = /^\d{6,}$/.test(text) ? 'an invalid port' : `port ${text}`;
    throw bad(`"${redactUrl(url)}" has ${port}`, 'ports go from 1 to 65535');
  }
  return Number(text);
}

function parseEndpoint(text: string, defaultPort: number, url: string): Endpoint {
  const match = /^(?:\[([0-9a-fA-F:.%]+)\]|([^:=[\]\s\p{C}]+))(?::(\d+))?$/u.exec(text);
  const host = match?.[1] ?? match?.[2];
  if (host === undefined || host === '') {
    throw bad(
      `"${redactUrl(url)}" has no valid host`,
      'write host or host:port, IPv6 as [::1]:6379',
    );
  }
  const port = match?.[3] === undefined ? defaultPort : parsePort(match[3], url);
  return { host, port };
}

function splitCredentials(
  text: string | undefined,
  url: string,
): [string | undefined, Secret | undefined] {
  if (text === undefined || text === '') return [undefined, undefined];
  const colon = text.indexOf(':');
  const user = colon === -1 ? text : text.slice(0, colon);
  const password = colon === -1 ? blot : text.slice(colon + 1);
  return [
    user === '' || user === blot ? undefined : decode(user, ''),
    password === blot ? undefined : new Secret(decode(password, url)),
  ];
}

function decode(text: string, url: string): string {
  try {
    return decodeURIComponent(text);
  } catch (cause) {
    throw new UsageError(`"${redactUrl(url)}" has a broken %-escape`, {
      code: 'bad-target',
      hint: 'write % as %25',
      cause,
      definite: true,
    });
  }
}

function bad(message: string, hint: string): UsageError {
  return new UsageError(message, { code: 'bad-target', hint, definite: true });
}
