/** Interprets a libpq connection URL, and derives the URLs that a program receives. */
import { isIP } from 'node:net';
import { unescape } from 'node:querystring';
import type { ConnectionOptions } from 'node:tls';
import type { SqlLogin } from '../../../../chaos/services/services.ts';
import { systemReason, UsageError } from '../../../../base/domain/errors.ts';
import { searchPathOf, withoutOptions } from '../../../../base/domain/postgres-location.ts';
import { displayEndpoint, type Endpoint } from '../../../../base/domain/target.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import { readTextSync, writtenByHand } from '../../../../base/platform/files/bounded-text.ts';

const optionalModes = ['disable', 'allow', 'prefer'];
const requiredModes = ['require', 'verify-ca', 'verify-full'];

export function sslModeOf({ searchParams }: URL): string {
  const implied = /^(?:true|1)$/.test(searchParams.get('ssl') ?? '') ? 'require' : 'prefer';
  const mode = searchParams.get('sslmode') ?? implied;
  const modes = [...optionalModes, ...requiredModes];
  if (modes.includes(mode)) return mode;
  throw new UsageError(`unknown sslmode "${stringToText(mode)}" in a PostgreSQL URL`, {
    code: 'unsupported-dependency',
    hint: `Use one of: ${modes.join(', ')}.`,
  });
}

export function requiresTls(url: URL): boolean {
  return requiredModes.includes(sslModeOf(url));
}

/** As in libpq, a root certificate turns verification on. */
export function tlsOptionsOf(url: URL, { host }: Endpoint): ConnectionOptions {
  const mode = sslModeOf(url);
  const systemRoots = url.searchParams.get('sslrootcert') === 'system';
  const ca = systemRoots ? undefined : readPem(url, 'sslrootcert');
  const ignoresName = ca !== undefined && mode !== 'verify-full';
  return {
    host,
    ...(isIP(host) === 0 ? { servername: host } : {}),
    ca,
    cert: readPem(url, 'sslcert'),
    key: readPem(url, 'sslkey'),
    passphrase: url.searchParams.get('sslpassword') ?? undefined,
    rejectUnauthorized: systemRoots || ca !== undefined || mode.startsWith('verify'),
    ...(ignoresName ? { checkServerIdentity: () => undefined } : {}),
  };
}

function readPem({ searchParams }: URL, parameter: string): string | undefined {
  const path = searchParams.get(parameter);
  if (path === null) return undefined;
  try {
    return readTextSync(path, writtenByHand);
  } catch (cause) {
    throw new UsageError(
      `cannot read ${parameter} "${stringToText(path)}": ${systemReason(cause)}`,
      {
        code: 'unsupported-dependency',
        hint: 'Give the absolute path of a PEM file in the PostgreSQL URL.',
        cause,
      },
    );
  }
}

export function withoutTls(url: URL): URL {
  return withoutOptions(url, (name) => /^(?:ssl\w*|channel_binding|require_auth)$/.test(name));
}

export function withEndpoint(url: URL, endpoint: Endpoint): URL {
  return Object.assign(new URL(url), { host: displayEndpoint(endpoint) });
}

/** The JDBC driver takes credentials only as parameters. */
export function loginOf(url: URL, { isProxy = false } = {}): SqlLogin {
  const parameters = new URLSearchParams(url.search);
  const user = parameters.get('user') ?? unescape(url.username);
  const password = parameters.get('password') ?? unescape(url.password);
  const database = unescape(url.pathname.slice(1)) || user;
  if (user !== '') parameters.set('user', user);
  if (password !== '') parameters.set('password', password);
  const searchPath = searchPathOf(url);
  if (searchPath !== undefined) parameters.set('currentSchema', searchPath);
  // The driver prefers TLS, which is a quarter of a short job's processor time. A later sslmode overrides this one.
  if (isProxy && !parameters.has('sslmode')) parameters.set('sslmode', 'disable');
  const jdbcUrl = `jdbc:postgresql://${url.host}/${encodeURIComponent(database)}?${parameters.toString()}`;
  return { jdbcUrl, user, password, database };
}
