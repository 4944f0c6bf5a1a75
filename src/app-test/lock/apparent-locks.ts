/**
 * Requests that seem to use a lock which the tracker does not follow, such as a session lock in a
 * database. This is a guess from their text, so it never causes a violation.
 */
import { stringToText } from '../../domain/text.ts';
import { hasLockWord } from '../../locks/conventions/lock-names.ts';

/** The part of a statement that names functions and tables, rather than columns or row locks. */
const sqlNames = /\w+(?= ?\()|(?<=\b(?:from|update|into) )[^ (;]+/gi;

export function isApparentLock(text: string): boolean {
  const isSql = /^(?:select|with|insert|update|delete|do|call) /i.test(text);
  const names = isSql ? (text.match(sqlNames) ?? []) : text.split(' ').slice(1);
  return names.some((name) => hasLockWord(stringToText(name.replace(/unlock/i, 'lock')), true));
}
