/** Implements `context add`: writes one entry to the config file. */
import { resolve } from 'node:path';
import { checkPatterns } from '../../../cli/config/catalogue.ts';
import { contextsPlace } from '../../../cli/config/contexts-file.ts';
import type { PasswordPlace } from '../../../cli/config/contexts-schema.ts';
import { loadConventions } from '../../../cli/config/conventions-file.ts';
import { addContext } from './edit-contexts.ts';
import { UsageError } from '../../../base/domain/errors.ts';
import { redactUrl } from '../../../base/domain/redact.ts';
import type { ConfigOption } from '../../../cli/contexts.ts';
import type { Io } from '../../../cli/io.ts';
import { parseTarget } from '../../../systems/registry.ts';

export interface AddContextOptions extends ConfigOption {
  readonly username?: string;
  readonly passwordEnv?: string;
  readonly passwordFile?: string;
  readonly passwordCommand?: string;
  readonly releaseUsername?: string;
  readonly releasePasswordEnv?: string;
  readonly releasePasswordFile?: string;
  readonly releasePasswordCommand?: string;
  readonly production?: true;
  readonly allowChaos?: true;
  readonly convention?: readonly string[];
  readonly pattern?: readonly string[];
  readonly fenceKey?: readonly string[];
  readonly ownerLink?: readonly string[];
  readonly recording?: string;
  readonly use?: true;
  readonly force?: true;
}

/**
 * Adds the context.
 * @throws {UsageError} a password in the URL, a duplicate name or an invalid option
 * @throws {InputFileError} if the existing file is invalid
 */
export async function addNamed(
  name: string,
  url: string,
  options: AddContextOptions,
  io: Io,
): Promise<void> {
  refusePassword(url);
  if (options.convention !== undefined) {
    await checkPatterns(options.convention, await loadConventions(undefined, io.env));
  }
  const file = contextsPlace(options.config, io.env);
  await addContext(
    file,
    name,
    {
      target: url,
      username: options.username,
      password: placeOf('--password', {
        env: options.passwordEnv,
        file: options.passwordFile,
        command: options.passwordCommand,
      }),
      release: releaseAccount(options),
      conventions: options.convention,
      patterns: options.pattern,
      fenceKeys: pairs('--fence-key', options.fenceKey, "'orders:*=fences/orders'"),
      ownerLinks: pairs('--owner-link', options.ownerLink, "'log=https://logs.internal/?q={host}'"),
      recording: options.recording && resolve(options.recording),
      production: options.production,
      chaos: options.allowChaos === true ? 'allowed' : undefined,
    },
    { replace: options.force === true, use: options.use === true },
  );
  io.err(`fencepost: saved context ${name} in ${file}; to check its permissions:\n`);
  io.err(`  fencepost context test ${name}\n`);
  if (options.recording !== undefined)
    io.err(`to record, keep this running:\n  fencepost watch --context ${name} --record\n`);
}

/** The error message never contains the password. */
function refusePassword(url: string): void {
  if (parseTarget(url).password === undefined) return;
  throw new UsageError(
    `"${redactUrl(url)}" contains a password, which cannot be stored in the config file`,
    {
      code: 'password-in-url',
      hint: 'remove the password, and add --password-env VARIABLE, --password-file FILE or --password-command COMMAND',
    },
  );
}

function releaseAccount(
  options: AddContextOptions,
): { readonly username: string; readonly password: PasswordPlace | undefined } | undefined {
  const password = placeOf('--release-password', {
    env: options.releasePasswordEnv,
    file: options.releasePasswordFile,
    command: options.releasePasswordCommand,
  });
  const { releaseUsername: username } = options;
  if (username !== undefined) return { username, password };
  if (password === undefined) return undefined;
  throw new UsageError('a release password is specified without a release account', {
    code: 'release-username',
    hint: 'add --release-username NAME',
  });
}

/** File paths are made absolute, so that the context works from any folder. */
function placeOf(
  flag: string,
  places: { readonly env?: string; readonly file?: string; readonly command?: string } | object,
): PasswordPlace | undefined {
  const given = Object.entries(places).filter(([, value]) => value !== undefined);
  if (given.length > 1) {
    const flags = given.map(([kind]) => `${flag}-${kind}`).join(' and ');
    throw new UsageError(`${flags} cannot be used together; choose one password source`, {
      code: 'two-passwords',
      hint: 'remove one of the options',
    });
  }
  const [kind, value] = given[0] ?? [];
  if (typeof value !== 'string') return undefined;
  return kind === 'env'
    ? { env: value }
    : kind === 'file'
      ? { file: resolve(value) }
      : { command: value };
}

/** Parses `KEY=VALUE` arguments, splitting at the first `=`. */
function pairs(
  flag: string,
  words: readonly string[] | undefined,
  example: string,
): Readonly<Record<string, string>> | undefined {
  if (words === undefined) return undefined;
  return Object.fromEntries(
    words.map((word) => {
      const at = word.indexOf('=');
      if (at > 0 && at < word.length - 1) return [word.slice(0, at), word.slice(at + 1)];
      throw new UsageError(`${flag} "${word}" is not in the form KEY=VALUE`, {
        code: 'bad-pair',
        hint: `write ${flag} ${example}`,
      });
    }),
  );
}
