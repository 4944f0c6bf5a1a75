/** Rewrites an address list or a connection string as a target URL, for hints. */
import { findClientOption } from './client-options.ts';
import { redactUrl } from './redact.ts';
import { findScheme, type ClientSetting, type UrlScheme } from './target.ts';

const address = /^((?:\[[\da-f:.]+\]|[\w.-]+)(?::\d{1,5})?)(?:\/([\w./-]*))?$/i;
const prefix = /([a-z][a-z+-]{0,30}):\/\//gi;
const transport = /^(?:https?|tcp|tls)$/i;

/**
 * The result has no user name or password.
 * @param known the scheme, if the origin of the text determines it
 */
export function suggestTargetUrl(
  text: string,
  schemes: readonly UrlScheme[],
  known?: UrlScheme,
): string | undefined {
  const [list = '', ...pairs] = text.trim().split(/,\s*(?=\w+=)/);
  const names = [...list.matchAll(prefix)].map(([, name = '']) => name);
  const addresses = parseAddresses(list.replace(prefix, ''));
  if (addresses === undefined) return undefined;
  const name = names.find((one) => !transport.test(one));
  const named = findScheme(name ?? '', schemes);
  const scheme =
    name === undefined ? (known ?? guessScheme(addresses.hosts, pairs, schemes)) : named?.scheme;
  if (scheme === undefined || (pairs.length > 0 && scheme.commaOptions !== true)) return undefined;
  const usesTls = names.some((one) => /^(?:https|tls)$/i.test(one));
  const settings = pairs.map((pair) => readPair(scheme, pair));
  return formatUrl(scheme, addresses, [{ usesTls }, { ...named }, ...settings]);
}

interface Addresses {
  readonly hosts: readonly string[];
  readonly path: string;
}

function parseAddresses(list: string): Addresses | undefined {
  const hosts: string[] = [];
  let path = '';
  for (const item of list.split(/[,;]/).map((one) => one.trim())) {
    const [, host, itemPath = ''] = address.exec(item) ?? [];
    // Text that redaction changes may contain a password.
    if (host === undefined || redactUrl(item) !== item) return undefined;
    hosts.push(host);
    path = itemPath;
  }
  return { hosts, path };
}

function guessScheme(
  hosts: readonly string[],
  pairs: readonly string[],
  schemes: readonly UrlScheme[],
): UrlScheme | undefined {
  const [scheme, ...others] = schemes.filter(
    (one) => one.internal !== true && hosts.some((host) => host.endsWith(`:${one.defaultPort}`)),
  );
  if (hosts.length > 1) return others.length > 0 ? undefined : scheme;
  return scheme ?? schemes.find((one) => one.commaOptions === true && pairs.length > 0);
}

function readPair(scheme: UrlScheme, pair: string): ClientSetting {
  const [name = '', value = ''] = pair.split('=');
  return findClientOption(scheme, name)?.read(value.trim()) ?? {};
}

function formatUrl(
  scheme: UrlScheme,
  { hosts, path }: Addresses,
  settings: readonly ClientSetting[],
): string | undefined {
  const name = settings.some(({ usesTls }) => usesTls === true) ? scheme.tlsName : scheme.name;
  const parts = Object.fromEntries(settings.flatMap((one) => Object.entries(one.pathParts ?? {})));
  const resolved = scheme.resolvePath?.(path, parts) ?? path;
  if (name === undefined || typeof resolved !== 'string') return undefined;
  const shown = resolved === '' ? scheme.pathPlaceholder : resolved;
  const user = settings.some(({ username }) => username !== undefined) ? 'USER@' : '';
  return `${name}://${user}${hosts.join(',')}${shown === undefined ? '' : `/${shown}`}`;
}
