/** Reads a target's password from a flag, its context or the environment. */
import type { PasswordPlace } from './config/contexts-schema.ts';
import { systemReason, UsageError } from '../base/domain/errors.ts';
import { Secret, type Target } from '../base/domain/target.ts';
import type { Io } from './io.ts';
import { askSecret } from './prompts.ts';
import { readText, writtenByHand } from '../base/platform/files/bounded-text.ts';

export interface PasswordOptions {
  readonly passwordFile?: string;
  readonly askPassword?: boolean;
}

export interface GivenPassword {
  readonly secret: Secret;
  /** A flag overrides the target's password. The environment is only a fallback. */
  readonly overrides: boolean;
}

export function withPassword(target: Target, given: GivenPassword | undefined): Target {
  if (given === undefined || (target.password !== undefined && !given.overrides)) return target;
  return { ...target, password: given.secret };
}

/** The password in a variable such as PGPASSWORD, for the schemes that read one. */
export function clientPassword({ scheme }: Target, { env }: Io): GivenPassword | undefined {
  const value =
    scheme.readsPasswordVariable === true ? env[scheme.passwordVariable ?? ''] : undefined;
  return value === undefined || value === ''
    ? undefined
    : { secret: new Secret(value), overrides: false };
}

/**
 * Returns the password from the command line or FENCEPOST_PASSWORD.
 * @throws {UsageError} `password-file`
 */
export async function givenPassword(
  options: PasswordOptions,
  io: Io,
): Promise<GivenPassword | undefined> {
  if (options.passwordFile !== undefined) {
    return { secret: await readPasswordFile(options.passwordFile), overrides: true };
  }
  if (options.askPassword === true) {
    return { secret: await askSecret('Password: ', io), overrides: true };
  }
  const fromEnvironment = io.env['FENCEPOST_PASSWORD'] ?? '';
  return fromEnvironment === ''
    ? undefined
    : { secret: new Secret(fromEnvironment), overrides: false };
}

/**
 * Reads the password from a context's source.
 * @param whose for errors: `context "prod"`
 * @throws {UsageError} `password-file`, `password-variable`, `password-command`
 */
export async function passwordAt(place: PasswordPlace, whose: string, io: Io): Promise<Secret> {
  if ('file' in place) return readPasswordFile(place.file, ` of ${whose}`);
  if ('command' in place) {
    const { passwordOf } = await import('./password-command.ts');
    return passwordOf(place.command, whose, io);
  }
  const value = io.env[place.env] ?? '';
  if (value !== '') return new Secret(value);
  throw new UsageError(
    `the variable ${place.env}, which holds the password of ${whose}, is not set`,
    {
      code: 'password-variable',
      hint: 'set it, or use --password-file or --ask-password',
    },
  );
}

/** @param whose for errors: ` of context "prod"` */
async function readPasswordFile(file: string, whose = ''): Promise<Secret> {
  const text = await readText(file, writtenByHand).catch((cause: unknown) => {
    throw new UsageError(
      `cannot read the password file "${file}"${whose}: ${systemReason(cause)}`,
      {
        code: 'password-file',
        hint: 'specify a readable file that contains only the password',
        cause,
      },
    );
  });
  // Strip the line break that editors add, even if it could be part of the password.
  const password = text.replace(/\r?\n$/, '');
  if (password === '') {
    throw new UsageError(`the password file "${file}"${whose} is empty`, {
      code: 'password-file',
      hint: 'write the password to the file, on one line',
    });
  }
  return new Secret(password);
}
