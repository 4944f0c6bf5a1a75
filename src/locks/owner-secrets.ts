/** Masks the credentials inside an owner value. The rest stays, because it identifies the holder. */
import { createHash } from 'node:crypto';
import { mapKnown, valueOf } from '../base/domain/known.ts';
import type { LockSnapshot } from './model/lock.ts';
import { blot } from '../base/domain/redact.ts';
import type { Text } from '../base/domain/text.ts';

/** A field that is only called `token` identifies the grant. */
const name =
  '(?:passw(?:or)?d|passphrase|secret|credentials?|authorization|cookie|signature|(?:api|access|private|secret)[_-]?key|(?:api|access|auth|refresh|session)[_-]?token)';
const maskPattern = /\*{3}[\da-f]{6}/;
/** The first group of each is the text before the secret. */
const secrets = [
  String.raw`(${name}\\*["']? *(?::|=>?) *(\\*["']))(?!\2).+?(?=(?<!\\)\2|$)`,
  String.raw`(\bbearer |${name}(?:=|: )(?:bearer |basic )?|[?&;](?:sig|key|token|pwd)=)[^\s"'&;\\>]+`,
  String.raw`(:\\*/\\*/[^\s/:@"]*:)[^\s"]+(?=@)`,
  String.raw`(^|[^\w-])eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*`,
].map((source) => new RegExp(source, 'gi'));

/** A longer value is a document. Only its start is shown, and the rest is masked. */
const maxOwnerChars = 20_000;
const shownChars = 200;

/** Each mask ends in a digest of the whole value, so that different owners stay different. */
export function maskSecrets<Value extends string>(value: Value): Value {
  if (value.length > maxOwnerChars) {
    // A slice would keep the whole value in memory.
    const start = Buffer.from(maskSecrets(value.slice(0, maxOwnerChars)).slice(0, shownChars));
    return `${start.toString()}… (${value.length} characters) ${maskFor(value)}` as Value;
  }
  // Most values are plain tokens.
  if (!/[ "'@]|=[^=]|eyJ/.test(value)) return value;
  const replace = (match: string, before: string): string =>
    isMasked(match) ? match : before + maskFor(value);
  return secrets.reduce<string>((text, secret) => text.replace(secret, replace), value) as Value;
}

function maskFor(value: string): string {
  return blot + createHash('sha256').update(value).digest('hex').slice(0, 6);
}

export function isMasked(value: string): boolean {
  return maskPattern.test(value);
}

interface Contender {
  readonly owner: Text | undefined;
}

/** A lock without a secret is not copied. */
export function withMaskedOwners<Lock extends Pick<LockSnapshot, 'holders' | 'waiters'>>(
  lock: Lock,
): Lock {
  const { holders, waiters } = lock;
  const queue = waiters.kind === 'exact' ? waiters.list : [];
  if (valueOf(holders)?.some(hasSecret) !== true && !queue.some(hasSecret)) return lock;
  return {
    ...lock,
    holders: mapKnown(holders, (list) => list.map(masked)),
    waiters: waiters.kind === 'exact' ? { ...waiters, list: queue.map(masked) } : waiters,
  };
}

function hasSecret({ owner }: Contender): boolean {
  return owner !== undefined && maskSecrets(owner) !== owner;
}

function masked<One extends Contender>(one: One): One {
  return one.owner === undefined ? one : { ...one, owner: maskSecrets(one.owner) };
}
