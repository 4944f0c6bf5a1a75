/**
 * Credentials for sentinels, which have their own users. If the target specifies none, the data
 * servers' account is tried first, then no authentication.
 */
import { readFileSync } from 'node:fs';
import { systemReason, UsageError } from '../../../base/domain/errors.ts';
import { Secret, type Target } from '../../../base/domain/target.ts';
import { sentinelParams } from '../target.ts';

/** Both fields are undefined for an unauthenticated connection. */
export type SentinelAccount = Pick<Target, 'username' | 'password'>;

/**
 * Accounts to try in this order.
 * @throws {UsageError} `password-file` when the file that the target names cannot be read, or is empty
 */
export function sentinelAccounts(target: Target): readonly [SentinelAccount, ...SentinelAccount[]] {
  const { options, username, password } = target;
  if (!hasSentinelAccount(target)) {
    return [
      { username, password },
      { username: undefined, password: undefined },
    ];
  }
  const passwordFile = options[sentinelParams.passwordFile];
  return [
    {
      username: options[sentinelParams.user],
      password: passwordFile === undefined ? undefined : readPassword(passwordFile),
    },
  ];
}

function readPassword(file: string): Secret {
  let password: string;
  try {
    password = readFileSync(file, 'utf8').replace(/\r?\n$/, '');
  } catch (cause) {
    throw unusable(`cannot read "${file}": ${systemReason(cause)}`);
  }
  if (password === '') throw unusable(`"${file}" is empty`);
  return new Secret(password);
}

function unusable(what: string): UsageError {
  return new UsageError(`Sentinel password file: ${what}`, {
    code: 'password-file',
    hint: 'set sentinel-password-file= in the URL to a readable file that contains only the password',
  });
}

export function hasSentinelAccount({ options }: Target): boolean {
  return Object.values(sentinelParams).some((name) => name in options);
}
