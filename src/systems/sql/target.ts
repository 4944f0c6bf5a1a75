/** The URL options that PostgreSQL and MySQL clients share. The path is the database. */
import {
  accountOptions,
  booleanOption,
  choiceOption,
  tuningOptions,
} from '../../domain/client-options.ts';
import type { ClientOption, ClientSetting, UrlScheme } from '../../domain/target.ts';

const sslMode = (sslmode: string): ClientSetting => ({ options: { sslmode } });

/** Stores a client's option under libpq's name for it. */
function renamedOption(names: RegExp, name: string): ClientOption {
  return { names, read: (value) => ({ options: { [name]: value } }) };
}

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
  booleanOption(/^(?:ssl|tls)$/, { options: { ssl: 'true' } }, { options: { ssl: 'false' } }),
  renamedOption(/^(?:sslrootcert|sslca|ca)$/, 'sslrootcert'),
  renamedOption(/^(?:ssl)?cert$/, 'sslcert'),
  renamedOption(/^(?:ssl)?key$/, 'sslkey'),
  tuningOptions,
];

export function sqlScheme(scheme: Omit<UrlScheme, 'options'>): UrlScheme {
  return {
    ...scheme,
    options: [],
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
