/**
 * Requests that seem to use a lock which the tracker does not follow, such as a session lock in a
 * database. This is a guess from their text, so it never causes a violation.
 */
import type { WireRequest } from '../../chaos/proxy/wire.ts';
import { stringToText } from '../../base/domain/text.ts';
import { hasLockWord } from '../../locks/conventions/lock-names.ts';
import { namesOf } from './trace.ts';

/** The commands of a Redis transaction, and the digest of a script. */
const notKey = /^(?:[A-Z]+|[\da-f]{8})$/;

export function isApparentLock(request: WireRequest): boolean {
  const { text, sql } = request;
  if (sql !== undefined)
    return !sql.changesSchema && [...sql.calls, ...namesOf(request)].some(isLockName);
  // A script may check the lock and write data in one step.
  const keys = text
    .split(/[ (),]+/)
    .filter((word, at) => at > 0 && word !== '' && !notKey.test(word));
  return keys.some(isLockName) && keys.every((key) => isLockName(key) || /fenc/i.test(key));
}

/** Whether a request for an apparent lock gives it up. */
export function isApparentRelease(request: WireRequest): boolean {
  const words =
    request.sql === undefined ? [request.text] : [...request.sql.calls, ...request.sql.verbs];
  return (
    words.some((word) => /unlock|release|^(?:del|delete|unlink)\b/i.test(word)) &&
    isApparentLock(request)
  );
}

function isLockName(name: string): boolean {
  return hasLockWord(stringToText(name.replace(/unlock/i, 'lock')), true);
}
