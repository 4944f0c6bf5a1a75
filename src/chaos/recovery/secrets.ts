import { Secret } from '../../base/domain/target.ts';
import type { Environment } from '../../base/domain/env.ts';

/** Credentials that the journal does not store. */
export interface HealSecrets {
  /** The lock service password. */
  readonly password: Secret | undefined;
  /** The URL of the resource database, including its password. */
  readonly resourceUrl: Secret | undefined;
}

/** Reads `FENCEPOST_PASSWORD` and `FENCEPOST_RESOURCE`. */
export function secretsFrom(env: Environment): HealSecrets {
  const secret = (name: string): Secret | undefined => {
    const value = env[name];
    return value === undefined || value === '' ? undefined : new Secret(value);
  };
  return { password: secret('FENCEPOST_PASSWORD'), resourceUrl: secret('FENCEPOST_RESOURCE') };
}
