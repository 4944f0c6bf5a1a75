/** Parses target URLs for any set of schemes. No error message contains a password. */
import { findClientOption } from './client-options.ts';
import { suggestTargetUrl } from './suggest-target.ts';
import { UsageError } from './errors.ts';
import { blot, redactUrl } from './redact.ts';
import {
  findScheme,
  Secret,
  type ClientSetting,
  type UrlProblem,
  tlsParams,
  type Endpoint,
  type NatEntry,
  type Target,
  type TlsOptions,
  type UrlScheme,
} from './target.ts';

/**
 * Parses `scheme://[user[:password]@]host[:port][,host…][/path][?option=value…]`.
 * An `@` after the host must be written `%40`. Otherwise it could end a password that contains a
 * `/`, and part of that password would be printed as a port and a path.
 * @throws {UsageError} `bad-target`
 */
export function parseTargetUrl(text: string, schemes: readonly UrlScheme[]): Target {
  // Values from .env files may keep their quotes and a carriage return.
  const url = text.trim().replace(/^(["'])(.*)\1$/s, '$2');
  const match = splitScheme(url, schemes);
  const { scheme } = match;
  const { credentials, hosts, path, query } = splitUrl(match);
  if (/[;=]|:$/.test(hosts))
    throw bad(`"${redactUrl(url)}" has no valid host`, suggestion(url, schemes) ?? hostHint);
  const [firstHost = '', ...otherHosts] = hosts.split(',');
  const endpoint = (host: string): Endpoint => parseEndpoint(host.trim(), scheme.defaultPort, url);
  const { settings, ...options } = parseQuery(query, match, schemes);
  const target: Target = {
    scheme,
    kind: scheme.kind,
    endpoints: [endpoint(firstHost), ...otherHosts.map(endpoint)],
    ...resolveAccount(credentials, settings, url),
    path: resolvePath(decode(path, url), settings, match),
    tls: resolveTls(settings, match),
    ...options,
  };
  const problem = scheme.validate?.(target);
  if (problem !== undefined) throw invalid(url, problem);
  return target;
}

interface SchemeMatch {
  readonly url: string;
  readonly scheme: UrlScheme;
  readonly usesTls: boolean;
  /** The text after `://`. */
  readonly rest: string;
}

interface UrlParts {
  readonly credentials: string | undefined;
  readonly hosts: string;
  readonly path: string;
  readonly query: URLSearchParams;
}

const schemePrefix = /^((?:jdbc:)?[a-z][a-z\d_+-]*):\/\/(.*)$/is;
const hostHint = 'write host or host:port, IPv6 as [::1]:6379';

function splitScheme(url: string, schemes: readonly UrlScheme[]): SchemeMatch {
  const [, name = '', rest = ''] = schemePrefix.exec(url) ?? [];
  const found = findScheme(name, schemes);
  if (found === undefined) throw unknownScheme(url, schemes);
  const laterWords = rest.split(/[\s,]/).slice(1);
  if (
    laterWords.some((word) => findScheme(schemePrefix.exec(word)?.[1] ?? '', schemes) !== undefined)
  ) {
    throw bad(
      `"${redactUrl(url)}" contains several targets`,
      'write --target URL --target URL, or separate the URLs in FENCEPOST_TARGET with spaces; for the servers of one service, write SCHEME://HOST1,HOST2',
    );
  }
  return { url, ...found, rest };
}

function splitUrl({ url, rest, scheme }: SchemeMatch): UrlParts {
  const unescaped = (): UsageError =>
    bad(
      `"${redactUrl(url)}" has a character that must be escaped`,
      'in a user name or password, write / ? # @ % as %2F %3F %23 %40 %25; after the host, write # and @ as %23 and %40; or use --password-file',
    );
  const match = /^(?:([^/?#]*)@)?([^/?#@]*)(?:\/([^?#@]*))?(?:\?([^#@]*))?(?:#([^#@?=]+))?$/.exec(
    rest,
  );
  // In `host,password=a@b`, the end of the password would be taken for the host.
  if (match === null || /[,;]\s*password=/i.test(match[1] ?? '')) throw unescaped();
  const [, credentials, hosts = '', path = '', search = '', fragment] = match;
  const query = new URLSearchParams(search);
  if (fragment !== undefined) {
    // After `?password=`, the fragment may be the end of the password.
    if (scheme.fragmentOption === undefined || /password=/i.test(search)) throw unescaped();
    query.append(scheme.fragmentOption, decode(fragment, url));
  }
  return { credentials, hosts, path, query };
}

function prefixes(schemes: readonly UrlScheme[]): readonly string[] {
  return schemes
    .filter((scheme) => scheme.internal !== true)
    .flatMap(({ name, tlsName }) => (tlsName === undefined ? [name] : [name, tlsName]))
    .map((name) => `${name}://`);
}

function unknownScheme(url: string, schemes: readonly UrlScheme[]): UsageError {
  const hint = `use one of ${prefixes(schemes).join(', ')}`;
  if (url.startsWith('sql:')) {
    return new UsageError(`"${redactUrl(url)}": a database file is not a target`, {
      code: 'target-not-supported',
      hint,
    });
  }
  if (/^(?:[a-z]+[+-])?(?:unixs?|socket):|^\/.*\.sock$/i.test(url)) {
    return bad(
      `"${redactUrl(url)}": Unix sockets are not supported`,
      `connect to the TCP port of the server; ${hint}`,
    );
  }
  return bad(`"${redactUrl(url)}" is not a target URL`, suggestion(url, schemes) ?? hint);
}

function suggestion(text: string, schemes: readonly UrlScheme[]): string | undefined {
  const url = suggestTargetUrl(text, schemes);
  if (url === undefined) return undefined;
  const password = /password=/i.test(text) ? ' Set the password in FENCEPOST_PASSWORD.' : '';
  return `did you mean ${url}?${password}`;
}

function parseQuery(
  query: URLSearchParams,
  match: SchemeMatch,
  schemes: readonly UrlScheme[],
): Pick<Target, 'natMap' | 'options'> & { readonly settings: readonly ClientSetting[] } {
  const tlsFields = new Map<string, string>(Object.entries(tlsParams));
  const settings: ClientSetting[] = [];
  const options: Record<string, string> = {};
  const natMap: NatEntry[] = [];
  let followsSecret = false;
  for (const [name, value] of query) {
    const field = match.scheme.tlsName === undefined ? undefined : tlsFields.get(name);
    if (field !== undefined) settings.push({ tls: { [field]: value } });
    else if (!match.scheme.options.includes(name)) {
      const setting = findClientOption(match.scheme, name)?.read(value);
      if (setting === undefined) {
        throw invalid(
          match.url,
          followsSecret ? afterPassword : optionProblem(name, match.scheme, schemes),
        );
      }
      settings.push(setting);
      Object.assign(options, setting.options);
      followsSecret ||= /password/i.test(name);
    } else if (name === 'nat') natMap.push(parseNat(value, match));
    else options[name] = value;
  }
  return { settings, natMap, options };
}

/** The option is not named, because it may be part of a password that contains `&`. */
const afterPassword: UrlProblem = {
  problem: 'has an unknown or invalid option after the password',
  hint: 'write & in a password as %26, or move the password to FENCEPOST_PASSWORD',
};

function optionProblem(name: string, scheme: UrlScheme, schemes: readonly UrlScheme[]): UrlProblem {
  const expected = findClientOption(scheme, name)?.expected;
  if (expected !== undefined)
    return { problem: `has an invalid value for "${name}"`, hint: `use ${expected}` };
  const owners = schemes.filter((one) => one.options.includes(name));
  return {
    problem: `has an unknown option "${name}"`,
    hint:
      owners.length > 0
        ? `${name}= is for ${owners.map((one) => `${one.name}://`).join(' and ')}`
        : `correct or remove it; known options: ${(scheme.mainOptions ?? [...Object.keys(tlsParams), ...scheme.options]).join(', ')}`,
  };
}

/** Clients disagree on which of two values wins, so a conflict is an error. */
function agreed<T>(values: readonly (T | undefined)[], what: string, url: string): T | undefined {
  const [value, other] = new Set(values.filter((one) => one !== undefined));
  if (other === undefined) return value;
  throw invalid(url, { problem: `has conflicting values for ${what}`, hint: 'remove one of them' });
}

function resolveAccount(
  credentials: string | undefined,
  settings: readonly ClientSetting[],
  url: string,
): Pick<Target, 'username' | 'password'> {
  const [username, password] = splitCredentials(credentials, url);
  const all = [{ username, password }, ...settings];
  const secret = agreed(
    all.map((one) => one.password?.reveal()),
    'the password',
    url,
  );
  return {
    username: agreed(
      all.map((one) => one.username),
      'the user name',
      url,
    ),
    password: secret === undefined ? undefined : new Secret(secret),
  };
}

function resolvePath(
  path: string,
  settings: readonly ClientSetting[],
  { url, scheme }: SchemeMatch,
): string {
  const parts: Record<string, string> = {};
  for (const [name, value] of settings.flatMap((one) => Object.entries(one.pathParts ?? {}))) {
    parts[name] = agreed([parts[name], value], `the ${name}`, url) ?? value;
  }
  const resolved = scheme.resolvePath?.(path, parts) ?? path;
  if (typeof resolved === 'string') return resolved;
  throw invalid(url, resolved);
}

function resolveTls(
  settings: readonly ClientSetting[],
  { url, scheme, usesTls }: SchemeMatch,
): Target['tls'] {
  const tls = settings.reduce<TlsOptions>((all, one) => ({ ...all, ...one.tls }), {});
  if (agreed([usesTls || undefined, ...settings.map((one) => one.usesTls)], 'TLS', url) === true) {
    // Skipping verification includes skipping the host name check, in either order.
    return settings.some((one) => one.tls?.verify === 'none') ? { ...tls, verify: 'none' } : tls;
  }
  if (Object.keys(tls).length === 0) return undefined;
  throw bad(
    `"${redactUrl(url)}" has TLS options, but its scheme does not use TLS`,
    scheme.tlsName === undefined
      ? 'remove them'
      : `use the TLS form of the scheme, ${scheme.tlsName}://`,
  );
}

function parseNat(text: string, { url, scheme }: SchemeMatch): NatEntry {
  const [announced, reachable, ...more] = text.split('~');
  if (announced === undefined || reachable === undefined || more.length > 0) {
    throw bad(
      `"${redactUrl(url)}" has an invalid address mapping, nat=${text}`,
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
    throw bad(`"${redactUrl(url)}" has ${port}`, 'use a port from 1 to 65535');
  }
  return Number(text);
}

function parseEndpoint(text: string, defaultPort: number, url: string): Endpoint {
  const match = /^(?:\[([0-9a-fA-F:.%]+)\]|([^:=[\]\s\p{C}]+))(?::(\d+))?$/u.exec(text);
  const host = match?.[1] ?? match?.[2];
  if (host === undefined || host === '') {
    throw bad(`"${redactUrl(url)}" has no valid host`, hostHint);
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
    throw new UsageError(`"${redactUrl(url)}" has an invalid %-escape`, {
      code: 'bad-target',
      hint: 'write % as %25',
      cause,
    });
  }
}

function invalid(url: string, { problem, hint }: UrlProblem): UsageError {
  return bad(`"${redactUrl(url)}" ${problem}`, hint);
}

function bad(message: string, hint: string): UsageError {
  return new UsageError(message, { code: 'bad-target', hint });
}
