/** Takes the value of a `capture` from a response. */
import { decodeHTMLAttribute } from 'entities/decode';
import { query } from 'jsonpath-rfc9535';
import { parseJsonExactly } from '../../base/domain/json.ts';
import type { CallerVariable } from '../testbed/caller-state.ts';
import type { CaptureRule } from '../file/actions.ts';
import type { HttpResponse } from './actions.ts';

/** JSON.parse would round a long number, so it passes as a string with this prefix. */
const exactNumber = '\\u0000n';

/** @returns undefined if the response has no such value */
export function captured(
  { json, regex, header, cookie }: CaptureRule,
  { headers, body }: Omit<HttpResponse, 'status'>,
  cookies: ReadonlyMap<string, string>,
): CallerVariable | undefined {
  if (json !== undefined) return fromJson(body, json);
  let text: string | undefined;
  if (regex !== undefined) text = matched(regex, body, headers['content-type']);
  else if (cookie !== undefined) text = cookies.get(cookie);
  else text = headers[header?.toLowerCase() ?? '']?.toString();
  return text === undefined ? undefined : { text, isJson: false };
}

/** A browser would decode the character references in a page. */
function matched(regex: string, body: string, contentType = ''): string | undefined {
  const [whole, text = whole] = new RegExp(regex).exec(body) ?? [];
  return contentType.includes('html') && text !== undefined ? decodeHTMLAttribute(text) : text;
}

export function fromJson(source: string, path = '$'): CallerVariable | undefined {
  const root = parseJsonExactly(source.replace(/^\uFEFF/, ''), (number) =>
    String(Number(number)) === number ? number : `"${exactNumber}${number}"`,
  );
  const [value] = root === undefined ? [] : query(root as Parameters<typeof query>[0], path);
  if (value === undefined) return undefined;
  const json = JSON.stringify(value).replace(/"\\u0000n([^"]+)"/g, '$1');
  return json.startsWith('"')
    ? { text: value as string, isJson: false }
    : { text: json, isJson: true };
}
