/** Shortens the arguments of a job, which may hold personal data or secrets. */
import { blot } from '../../../../base/domain/redact.ts';
import { stringToText, type Text } from '../../../../base/domain/text.ts';

const maxValueCharacters = 12;
const keptCharacters = 8;
const maxCharacters = 40;
const maxItems = 6;
const secretName = /passw|passphrase|secret|credential|authorization|cookie|token|key$/i;

export function shortArguments(given: unknown): Text | undefined {
  if (given === undefined) return undefined;
  const text = typeof given === 'object' && given !== null ? itemsOf(given, 0) : brief(given, 0);
  return stringToText(cut(text, maxCharacters, maxCharacters - 1));
}

function itemsOf(container: object, depth: number): string {
  const items = Object.entries(container).slice(0, maxItems);
  const word = ([name, value]: [string, unknown]): string => {
    if (Array.isArray(container)) return brief(value, depth);
    return `${cut(name)}: ${secretName.test(name) ? blot : brief(value, depth)}`;
  };
  return items.map(word).join(', ') + (Object.keys(container).length > maxItems ? ', …' : '');
}

function brief(value: unknown, depth: number): string {
  if (typeof value === 'string') return `"${cut(value)}"`;
  if (typeof value !== 'object' || value === null) return cut(String(value));
  const items = depth === 0 ? itemsOf(value, 1) : '…';
  return Array.isArray(value) ? `[${items}]` : `{${items}}`;
}

function cut(text: string, max = maxValueCharacters, kept = keptCharacters): string {
  return text.length <= max ? text : `${text.slice(0, kept).replace(/[\ud800-\udbff]$/, '')}…`;
}
