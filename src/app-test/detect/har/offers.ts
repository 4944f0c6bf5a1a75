/** Lists the values in a response that a later request may send, each with the capture that takes it. */
import { decodeHTMLAttribute } from 'entities/decode';
import { Cookie } from 'tough-cookie';
import { parseJsonExactly } from '../../../base/domain/json.ts';
import { escapeRegExp } from '../../../base/domain/glob.ts';
import type { CaptureRule } from '../../file/actions.ts';
import type { HarResponse } from './read.ts';
import { cookieText } from '../../instance/caller.ts';

export interface OfferedValue {
  readonly name: string;
  readonly value: string;
  readonly rule: CaptureRule;
  /** The response has others of its kind, as in a list. */
  readonly isOneOfMany: boolean;
}

const maxOffers = 5000;
const tagPattern = /<(form|input|meta)\s[^<>]*>/gi;
const attributePattern = /(?<![\w:-])([\w:-]+)\s*=\s*(?:(["'])(.*?)\2|([^\s>]+))/gs;

export function offersIn({ headers, body = '' }: HarResponse): readonly OfferedValue[] {
  const inHeaders = headers.flatMap(([name, value]): OfferedValue[] => {
    if (name !== 'set-cookie')
      return /^etag$|token|csrf|xsrf|^authorization$|-id$/.test(name)
        ? [{ name, value, rule: { header: name }, isOneOfMany: false }]
        : [];
    const { key = '', value: text = '' } = Cookie.parse(value, { loose: true }) ?? {};
    return key === ''
      ? []
      : [{ name: key, value: cookieText(text), rule: { cookie: key }, isOneOfMany: false }];
  });
  const inBody = /^\s*[[{]/.test(body) ? jsonOffers(body) : pageOffers(body);
  return [...inBody, ...inHeaders].filter(({ value }) => value !== '');
}

export function passwordInputsIn(page: string): readonly string[] {
  return tagsIn(page).flatMap(({ attributes }) =>
    attributes.get('type')?.value === 'password' ? (attributes.get('name')?.value ?? []) : [],
  );
}

/** For a value elsewhere in a page, as in a script: the text before it identifies it. */
export function ruleByContext(page: string, value: string): CaptureRule | undefined {
  const offset = page.indexOf(value);
  const before = page.slice(Math.max(0, offset - 40), Math.max(0, offset));
  const [label] = /[a-z_][\w-]*["']?\s*[:=(,]\s*["']?$/i.exec(before) ?? [];
  return label === undefined ? undefined : { regex: `${escapeRegExp(label)}([^"'<>&\\s]+)` };
}

function jsonOffers(body: string): readonly OfferedValue[] {
  const offers: OfferedValue[] = [];
  const visit = (node: unknown, json: string, name: string, isOneOfMany: boolean): void => {
    if (offers.length >= maxOffers || json.length > 200) return;
    if (typeof node === 'string') offers.push({ name, value: node, rule: { json }, isOneOfMany });
    else if (Array.isArray(node))
      for (const [index, item] of node.entries())
        visit(item, `${json}[${index}]`, name, isOneOfMany || node.length > 1);
    else
      for (const [key, item] of Object.entries(node ?? {})) {
        const selector = /^[a-z_]\w*$/i.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
        visit(item, json + selector, key, isOneOfMany);
      }
  };
  const root = parseJsonExactly(body, (number) => `"${number}"`);
  visit(root, '$', '', false);
  return offers;
}

interface Attribute {
  /** As it is written, with its name. */
  readonly text: string;
  readonly quote: string;
  readonly value: string;
  readonly offset: number;
}

function tagsIn(page: string): readonly { tag: string; attributes: Map<string, Attribute> }[] {
  return [...page.matchAll(tagPattern)].slice(0, maxOffers).map(([whole, tag = '']) => ({
    tag: tag.toLowerCase(),
    attributes: new Map(
      [...whole.slice(0, 20_000).matchAll(attributePattern)].map((match) => {
        const [text, name = '', quote = '', quoted, value = quoted ?? ''] = match;
        const attribute = { text, quote, value: decodeHTMLAttribute(value), offset: match.index };
        return [name.toLowerCase(), attribute];
      }),
    ),
  }));
}

interface PageValue extends Pick<OfferedValue, 'name' | 'value'> {
  readonly regex: string;
  /** The `action` attribute of its form. */
  readonly form: string | undefined;
}

/** Hidden inputs and meta tags. */
function pageValues(page: string): readonly PageValue[] {
  const found: PageValue[] = [];
  let form: string | undefined;
  for (const { tag, attributes } of tagsIn(page)) {
    if (tag === 'form') form = attributes.get('action')?.text;
    const [name, value] = ['name', tag === 'meta' ? 'content' : 'value'].map((key) =>
      attributes.get(key),
    );
    const isOffered = tag === 'meta' || attributes.get('type')?.value.toLowerCase() === 'hidden';
    if (isOffered && name && value)
      found.push({ name: name.value, value: value.value, regex: regexFor(name, value), form });
  }
  return found;
}

/** Where forms differ in a field, its capture begins at the form. */
function pageOffers(page: string): readonly OfferedValue[] {
  const found = pageValues(page);
  const firsts = new Map(found.toReversed().map(({ name, value }) => [name, value]));
  const varied = new Set(
    found.flatMap(({ name, value }) => (firsts.get(name) === value ? [] : name)),
  );
  const offers = new Map<string, OfferedValue>();
  for (const { name, value, regex: own, form: action } of found) {
    const isOneOfMany = varied.has(name);
    const regex = isOneOfMany && action ? `${escapeRegExp(action)}[^]*?${own}` : own;
    if (!offers.has(regex)) offers.set(regex, { name, value, rule: { regex }, isOneOfMany });
  }
  return [...offers.values()];
}

function regexFor(name: Attribute, { text, quote, offset }: Attribute): string {
  const key = /^[^=]*=\s*/.exec(text)?.[0] ?? '';
  const value = key + (quote === '' ? String.raw`([^\s>]*)` : `${quote}([^${quote}]*)${quote}`);
  const own = escapeRegExp(name.text) + (name.quote === '' ? String.raw`(?=[\s>])` : '');
  return name.offset < offset ? String.raw`${own}[^>]*\s${value}` : `${value}[^>]*${own}`;
}
