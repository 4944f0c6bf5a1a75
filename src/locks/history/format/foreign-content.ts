/**
 * Distinguishes a logger's own lines and fields from damaged events and misspelled fields.
 * Ignoring one of the latter could hide a violation.
 */
import { distance } from 'fastest-levenshtein';
import { lineSchemas } from './history-schema.ts';

const kinds = Object.keys(lineSchemas);
/** Also matches the keys of an event that is nested, escaped or written as `key=value`. */
const eventKey =
  /\b(at_?ns|schemaVersion|faultId|witness|op|kind|action|outcome|notice|lock)(?:\\{0,3}["']\s{0,8}:|=)/gi;
const eventSignatures = [
  ['atns'],
  ['schemaversion'],
  ['faultid'],
  ['witness', 'lock'],
  ['notice', 'lock'],
  ['action', 'lock'],
  ['op', 'kind'],
  ['op', 'action'],
  ['op', 'outcome'],
];

export function resemblesEvent(text: string, kind = ''): boolean {
  if (kinds.some((known) => isMisspelling(kind, known))) return true;
  const keys = new Set<string>();
  for (const [, key = ''] of text.matchAll(eventKey)) keys.add(plain(key));
  return eventSignatures.some((signature) => signature.every((key) => keys.has(key)));
}

/** True for a banner or a stack trace, and false for any fragment of a JSON line. */
export function isPlainText(text: string): boolean {
  return (
    !/^(?:[{"]|\[(?:$|[{"]|\d+\]$))|\{["']|":|\0|[{}]$/.test(text.trim()) && !resemblesEvent(text)
  );
}

/** Common in logs, and only by chance similar to a field of the format. */
const loggerFields = new Set([
  'node',
  'req',
  'sev',
  'sec',
  'model',
  'pool',
  'block',
  'lock',
  'code',
  'release',
]);
const synonyms: Readonly<Record<string, RegExp>> = {
  fence: /^(?:fence|fencing)?token$/,
  leaseMs: /^(?:lease|ttl)(?:[mnu]?s|secs?|seconds|millis|time|duration)?$/,
  grantedTtlMs: /^(?:granted(?:ttl)?|lease)(?:[mnu]?s|secs?|seconds|millis)?$/,
};
const unitSuffix = /(?:[mnu]?s|secs?|seconds|millis)$/;

/** The field among `fields` that `key` was probably meant to be. */
export function intendedField(key: string, fields: readonly string[]): string | undefined {
  if (loggerFields.has(key)) return undefined;
  const word = plain(key);
  return fields.find(
    (field) =>
      isMisspelling(word, field) ||
      synonyms[field]?.test(word) === true ||
      (/[MN]s$/.test(field) && word.replace(unitSuffix, '') === plain(field).slice(0, -2)),
  );
}

export function isMisspelling(text: string, name: string): boolean {
  const [word, known] = [plain(text), plain(name)];
  if (Math.abs(word.length - known.length) > 2) return false;
  const edits = distance(word, known);
  const sorted = (letters: string): string => letters.split('').sort().join('');
  return edits <= 1 || (edits === 2 && (known.length >= 8 || sorted(word) === sorted(known)));
}

/** No field has a longer name, and one of megabytes would take seconds to rewrite. */
const maxNameChars = 100;

function plain(name: string): string {
  return name
    .slice(0, maxNameChars)
    .toLowerCase()
    .replace(/[\s_.-]/g, '');
}
