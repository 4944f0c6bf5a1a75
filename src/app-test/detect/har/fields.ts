/** Writes a recorded request as a step, and lets the caller replace each value in it. */
import { unescape } from 'node:querystring';
import { parseJson, jsonToken } from '../../../base/domain/json.ts';
import type { WrittenStep } from '../draft.ts';
import { headerIn, isReading, type NamedValue, type HarRequest } from './read.ts';

export interface RequestField {
  readonly place: 'path' | 'query' | 'header' | 'body';
  /** For a segment of the path, the segment before it. */
  readonly name: string;
  readonly value: string;
}

/** Literal text, and the names of template variables such as `vars.user`. */
export type TemplateParts = readonly (string | { readonly variable: string })[];

/** @returns undefined to keep the value */
export type FieldFiller = (field: RequestField) => TemplateParts | undefined;

/** The HTTP client sets these, or they describe the browser, its cache or a trace. */
const browserHeader =
  /^(?:host|cookie|connection|keep-alive|content-(?:length|type)|transfer-encoding|accept-.*|user-agent|referer|origin|sec-.*|cache-control|pragma|if-none-match|if-modified-since|upgrade.*|priority|te|dnt|purpose|alt-used|proxy-.*|x-forwarded-.*|trace(?:parent|state)|baggage|sentry-trace|x-(?:request|correlation)-id)$/;
const formType = 'application/x-www-form-urlencoded';
const boundary = 'fencepost-boundary';

export function fieldsOf(request: HarRequest): readonly RequestField[] {
  const fields: RequestField[] = [];
  stepOf(request, (field) => void fields.push(field));
  return fields;
}

/** @param link replaces the start of the path and the query, which has this many characters */
export function stepOf(
  request: HarRequest,
  fill: FieldFiller,
  link?: { readonly variable: string; readonly chars: number },
): WrittenStep {
  const { pathname, search } = request.url;
  const [, path = '', query] =
    /^([^?]*)(?:\?(.*))?/s.exec((pathname + search).slice(link?.chars)) ?? [];
  const target = [
    link === undefined ? '' : `\${${link.variable}}`,
    pathOf(path, fill),
    query === undefined ? '' : `?${queryOf(query, fill)}`,
  ].join('');
  const { type, ...content } = isReading(request) ? {} : contentOf(request, fill);
  const headers = { ...headersOf(request, fill), ...(type && { 'content-type': escaped(type) }) };
  return {
    http: `${request.method} ${target}`,
    ...(Object.keys(headers).length > 0 && { headers }),
    ...content,
  };
}

/** Nothing in a recording is a template. */
export function escaped(text: string): string {
  return text.replaceAll(/\$\{[^}]*\}/g, '$$$&');
}

function textOf(parts: TemplateParts, encode: (text: string) => string = String): string {
  return parts
    .map((part) => (typeof part === 'string' ? escaped(encode(part)) : `\${${part.variable}}`))
    .join('');
}

function pathOf(path: string, fill: FieldFiller): string {
  const segments = path.split('/');
  return segments
    .map((segment, index) => {
      const parts = fill({
        place: 'path',
        name: segments[index - 1] ?? '',
        value: unescape(segment),
      });
      return parts === undefined ? segment : textOf(parts, encodeURI);
    })
    .join('/');
}

function queryOf(query: string, fill: FieldFiller): string {
  return query
    .split('&')
    .map((pair) => {
      const [[name, value] = ['', '']] = new URLSearchParams(pair);
      const parts = fill({ place: 'query', name, value });
      if (parts === undefined) return escaped(pair);
      return `${encodeURIComponent(name)}=${textOf(parts, encodeURIComponent)}`;
    })
    .join('&');
}

function headersOf(request: HarRequest, fill: FieldFiller): Record<string, string> {
  const headers = request.headers
    .filter(([name, value]) => /^[\w-]+$/.test(name) && /^[ -~]*$/.test(value))
    .filter(([name]) => !browserHeader.test(name))
    .filter(([name, value]) => name !== 'accept' || !/^(?:text\/html|\*\/\*)/.test(value))
    .map(([name, whole]): NamedValue => {
      const [, scheme = '', value = ''] = /^((?:Bearer|Basic|Token|JWT) )?(.*)/i.exec(whole) ?? [];
      return [name, scheme + textOf(fill({ place: 'header', name, value }) ?? [value])];
    });
  // Some frameworks refuse a form that does not name its origin.
  if (!isReading(request) && headerIn(request, 'origin') === request.url.origin)
    headers.push(['origin', 'http://127.0.0.1:${port}']);
  return Object.fromEntries(headers);
}

type Content = Pick<WrittenStep, 'form' | 'body'> & { readonly type?: string | undefined };

function contentOf(request: HarRequest, fill: FieldFiller): Content {
  const { type, body = '', params } = request;
  const filled = (name: string, value: string): string =>
    textOf(fill({ place: 'body', name, value }) ?? [value]);
  if (/^\s*[[{]/.test(body) && parseJson(body) !== undefined)
    return {
      body: jsonOf(body, fill),
      type: /^application\/json\b/i.test(type) ? undefined : type,
    };
  if (/^multipart\/form-data/i.test(type)) return multipartOf(request, filled);
  const fields = body === '' ? params : [...new URLSearchParams(body)];
  if (type.toLowerCase().startsWith(formType) && fields.every(([name]) => name !== ''))
    return { form: formOf(fields.map(([name, value]) => [escaped(name), filled(name, value)])) };
  return body === '' ? {} : { body: filled('', body), type };
}

function formOf(fields: readonly NamedValue[]): WrittenStep['form'] {
  const form = new Map<string, string | string[]>();
  for (const [name, value] of fields) {
    const earlier = form.get(name);
    form.set(name, earlier === undefined ? value : [earlier, value].flat());
  }
  return Object.fromEntries(form);
}

/** It edits the text, because parsing would round long numbers. */
function jsonOf(body: string, fill: FieldFiller): string {
  let name = '';
  return body.replace(jsonToken, (token, quoted?: string, colon?: string) => {
    const value = quoted === undefined ? token : String(parseJson(quoted));
    if (colon !== undefined) name = value;
    const parts = colon === undefined ? fill({ place: 'body', name, value }) : undefined;
    if (parts === undefined) return escaped(token);
    const text = textOf(parts, (part) => JSON.stringify(part).slice(1, -1));
    return quoted === undefined ? text : `"${text}"`;
  });
}

function multipartOf(
  { body = '', params }: HarRequest,
  filled: (name: string, value: string) => string,
): Content {
  const [delimiter = ''] = /^--.*/m.exec(body) ?? [];
  const parts =
    delimiter === ''
      ? params.map(([name, value]) => [`Content-Disposition: form-data; name="${name}"`, value])
      : body
          .split(delimiter)
          .slice(1, -1)
          .map((part) => /^\r?\n(.*?)\r?\n\r?\n(.*?)(?:\r?\n)?$/s.exec(part)?.slice(1) ?? []);
  const texts = parts.map(([head = '', value = '']) => {
    const name = /\bname="([^"]*)"/.exec(head)?.[1] ?? '';
    return `--${boundary}\r\n${escaped(head)}\r\n\r\n${filled(name, value)}\r\n`;
  });
  return {
    body: `${texts.join('')}--${boundary}--\r\n`,
    type: `multipart/form-data; boundary=${boundary}`,
  };
}
