/** Links from a lock's owner to its pod, log or trace. */
import { UsageError } from '../../base/domain/errors.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { Holder } from './holder.ts';
import { textToBytes } from '../../base/domain/text.ts';

/** A named template, such as `https://logs.internal/search?q={host}`. */
export interface OwnerLink {
  readonly name: string;
  readonly template: string;
}

/** A complete URL, or the placeholder whose value is unknown. */
export type FilledLink =
  | { readonly name: string; readonly url: string }
  | { readonly name: string; readonly missing: string };

/**
 * Rejects an invalid template, or one whose host the lock's owner could control.
 * @throws {UsageError} `bad-owner-link`
 */
export function checkOwnerLink({ name, template }: OwnerLink): void {
  const [, authority] = /^https?:\/\/([^/?#]*)/.exec(template) ?? [];
  if (authority === undefined || authority === '' || /[\s\p{C}]/u.test(template)) {
    throw bad(
      `the owner link "${name}" is not a valid HTTP or HTTPS URL`,
      'use the form https://HOST/…',
    );
  }
  if (/[{}@]/.test(authority)) {
    throw bad(
      `the owner link "${name}" has a placeholder or an @ in its host name`,
      "move {host}, {pid} and {owner} to the path or query, so that a lock holder cannot choose the link's host",
    );
  }
  const wrong = /\{[^{}]*\}?|\}/.exec(template.replace(/\{(?:host|pid|owner)\}/g, ''));
  if (wrong === null) return;
  throw bad(
    `the link "${name}" has an unknown placeholder ${wrong[0]}`,
    'use {host}, {pid} or {owner}; write a literal brace as %7B or %7D',
  );
}

/** Fills a link for one holder, every value percent-encoded byte by byte. */
export function fillOwnerLink({ name, template }: OwnerLink, holder: Holder): FilledLink {
  const place = valueOf(holder.place);
  const values: Readonly<Record<string, string | undefined>> = {
    host: place?.host,
    pid: place?.pid?.toString(),
    owner: holder.owner === '' ? undefined : holder.owner,
  };
  const words = [...template.matchAll(/\{(\w+)\}/g)].map(([, word = '']) => word);
  const missing = words.find((word) => values[word] === undefined);
  if (missing !== undefined) return { name, missing };
  const url = template.replace(/\{(\w+)\}/g, (_, word: string) =>
    percentEncode(values[word] ?? ''),
  );
  return { name, url };
}

/** Encodes the original bytes of `text`, which is a `Text` or plain digits. */
function percentEncode(text: string): string {
  return [...textToBytes(text)].map(encodeByte).join('');
}

function encodeByte(byte: number): string {
  const char = String.fromCharCode(byte);
  return /[A-Za-z0-9._~-]/.test(char)
    ? char
    : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
}

function bad(message: string, hint: string): UsageError {
  return new UsageError(message, { code: 'bad-owner-link', hint });
}
