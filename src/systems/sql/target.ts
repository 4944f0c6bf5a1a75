/** The URL options that PostgreSQL and MySQL clients share. The path is the database. */
import { accountOptions, choiceOption, tuningOptions } from '../../base/domain/client-options.ts';
import type { ClientOption, ClientSetting, UrlScheme } from '../../base/domain/target.ts';

const sslMode = (sslmode: string): ClientSetting => ({ options: { sslmode } });

/** Stores a client's option under libpq's name for it. */
export function renamedOption(names: RegExp, name: string): ClientOption {
  return { names, read: (value) => ({ options: { [name]: value } }) };
}

/** An explicit `sslmode` takes precedence over these. */
const verified: ClientSetting = { options: { ssl: 'true' } };
const clearText: ClientSetting = { options: { ssl: 'false' } };

const modeSpellings: Readonly<Record<string, readonly string[]>> = {
  disable: ['disabled'],
  prefer: ['preferred', 'allow'],
  require: ['required', 'no-verify', 'trust'],
  'verify-ca': ['verify_ca'],
  'verify-full': ['verify_identity'],
};

const commonOptions: readonly ClientOption[] = [
  ...accountOptions,
  choiceOption(
    /^sslmode$/,
    Object.fromEntries(
      Object.entries(modeSpellings).flatMap(([mode, others]) =>
        [mode, ...others].map((name) => [name, sslMode(mode)]),
      ),
    ),
  ),
  choiceOption(/^(?:ssl|tls)$/, {
    true: verified,
    1: verified,
    false: clearText,
    0: clearText,
    'skip-verify': sslMode('require'),
    '{"rejectunauthorized":true}': verified,
    '{"rejectunauthorized":false}': sslMode('require'),
  }),
  choiceOption(/^sslaccept$/, { strict: verified, accept_invalid_certs: sslMode('require') }),
  renamedOption(/^(?:sslrootcert|sslca|ca)$/, 'sslrootcert'),
  renamedOption(/^(?:ssl)?cert$/, 'sslcert'),
  renamedOption(/^(?:ssl)?key$/, 'sslkey'),
  tuningOptions,
];

export const databaseTraits = {
  role: 'database',
  usualVariable: 'DATABASE_URL',
  settings: ['user', 'password', 'database', 'ssl'],
} as const;

export function sqlScheme(scheme: Omit<UrlScheme, 'options'>): UrlScheme {
  return {
    ...scheme,
    options: [],
    mainOptions: ['user', 'sslmode', 'sslrootcert', 'sslcert', 'sslkey'],
    clientOptions: [...commonOptions, ...(scheme.clientOptions ?? [])],
    pathPlaceholder: 'DATABASE',
    requiresUser: true,
    readsPasswordVariable: true,
    validate: ({ endpoints }) =>
      endpoints.length === 1
        ? undefined
        : { problem: 'names several hosts', hint: 'name only the primary: locks are held there' },
  };
}
