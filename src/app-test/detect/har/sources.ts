/** Finds the earlier response from which a recorded request took a value. */
import { unescape } from 'node:querystring';
import { escapeRegExp } from '../../../base/domain/glob.ts';
import type { CaptureRule } from '../../file/actions.ts';
import { captured } from '../../instance/capture.ts';
import { csrfName, isOpaque } from './credentials.ts';
import type { RequestField } from './fields.ts';
import { ruleByContext, type OfferedValue } from './offers.ts';
import { headerIn, isReading, type HarRequest, type HarResponse } from './read.ts';

/** A request of the recording, and its response in the replay. */
export interface AnsweredRequest {
  readonly request: HarRequest;
  readonly response: HarResponse;
  readonly recordedOffers: readonly OfferedValue[];
  readonly offers: readonly OfferedValue[];
}

export interface ValueSource {
  readonly from: HarRequest;
  readonly rule: CaptureRule;
  /** For the variable. */
  readonly name: string;
  /** In the replay. */
  readonly value: string;
}

/** In lower case, without separators. */
const idName = /(?:id|number|version|revision|etag)$|^(?:pk|rev)$/;

/**
 * The recorded responses show the source by its value. Where they were not saved, the replay shows it by its name.
 * @param earlier the latest first
 */
export function sourceOf(
  field: RequestField,
  isSecret: boolean,
  earlier: readonly AnsweredRequest[],
): ValueSource | undefined {
  if (field.value === '' || (field.place === 'path' && !isIdSegment(field.value))) return undefined;
  const source =
    firstOf(earlier, (one) => byValue(field, isSecret, one)) ??
    firstOf(earlier, (one) => byName(field, isSecret, one)) ??
    firstOf(earlier, (one) => (field.place === 'path' ? byLink(field, one) : undefined)) ??
    firstOf(earlier, (one) => (csrfName.test(field.name) ? named(csrfName, one) : undefined));
  return source && (isSecret || mayVary(field, source)) ? source : undefined;
}

/** An ID that is the same in the replay may still differ for a second caller. */
function mayVary(field: RequestField, { name, value }: ValueSource): boolean {
  return value !== field.value || field.place === 'path' || isId(field.name) || isId(name);
}

/** The redirect or the `Location` with which the address of a request begins, if that can vary. */
export function locationSourceOf(
  { url }: HarRequest,
  earlier: readonly AnsweredRequest[],
): (ValueSource & { readonly chars: number }) | undefined {
  const target = url.pathname + url.search;
  return firstOf(earlier, ({ request, response }) => {
    const [recorded, replayed] = [request.response, response].map((one) =>
      locationOf(one, request),
    );
    if (recorded === undefined || replayed === undefined) return undefined;
    const value = headerIn(response, 'location') ?? '';
    const isFollowed =
      target === recorded ? hasId(recorded) || recorded !== replayed : isBelow(target, recorded);
    if (!isFollowed || !/^(?:\/|https?:)/.test(value)) return undefined;
    const rule = { header: 'location' };
    return { from: request, rule, name: 'location', value, chars: recorded.length };
  });
}

function hasId(address: string): boolean {
  return address.split(/[/?=&]/).some(isIdSegment);
}

/** As `/orders/7/pay` is below `/orders/7`. */
function isBelow(target: string, location: string): boolean {
  const start = location.endsWith('/') ? location : `${location}/`;
  return hasId(location) && !location.includes('?') && target.startsWith(start);
}

/** The path and the query. */
export function locationOf(response: HarResponse, { url }: HarRequest): string | undefined {
  const location = headerIn(response, 'location');
  if (location === undefined || !URL.canParse(location, url.href)) return undefined;
  const { pathname, search } = new URL(location, url);
  return pathname + search;
}

/** The first value whose name matches. */
export function named(pattern: RegExp, one: AnsweredRequest): ValueSource | undefined {
  const offer = one.offers.find(({ name, value }) => pattern.test(name) && value.length >= 8);
  return offer && { ...offer, from: one.request };
}

export function isIdSegment(segment: string): boolean {
  return /^\d+$/.test(segment) || isOpaque(segment);
}

export function firstOf<T>(
  earlier: readonly AnsweredRequest[],
  find: (one: AnsweredRequest) => T | undefined,
): T | undefined {
  for (const one of earlier) {
    const found = find(one);
    if (found !== undefined) return found;
  }
  return undefined;
}

function byValue(
  field: RequestField,
  isSecret: boolean,
  one: AnsweredRequest,
): ValueSource | undefined {
  const { request, recordedOffers, offers } = one;
  const isDistinct = isOpaque(field.value) || (isSecret && field.value.length >= 8);
  for (const recorded of recordedOffers) {
    if (recorded.value !== field.value || !(isDistinct || fits(field, recorded, request))) continue;
    const sameRule = JSON.stringify(recorded.rule);
    const offer =
      // A list may have another order in the replay.
      offers.find(({ name, value }) => name === recorded.name && value === field.value) ??
      offers.find(({ rule }) => JSON.stringify(rule) === sameRule);
    if (offer !== undefined) return { ...offer, from: request };
  }
  return isSecret && isDistinct ? byContext(field, one) : undefined;
}

function byContext(
  field: RequestField,
  { request, response }: AnsweredRequest,
): ValueSource | undefined {
  const rule = ruleByContext(request.response.body ?? '', field.value);
  if (rule === undefined || matchIn(rule, request.response) !== field.value) return undefined;
  const value = matchIn(rule, response);
  return value === undefined ? undefined : { from: request, rule, name: field.name, value };
}

function byName(
  field: RequestField,
  isSecret: boolean,
  { request, offers }: AnsweredRequest,
): ValueSource | undefined {
  const isGenerated = field.place === 'path' || isId(field.name) || isOpaque(field.value);
  if (!isSecret && !(isGenerated && request.response.body === undefined)) return undefined;
  const fitting = offers.filter(
    (one) => (isSecret || !one.isOneOfMany) && fits(field, one, request),
  );
  // The ID of the created object is nearer to the root than those of its parts.
  const [offer] = fitting.sort((a, b) => depthOf(a) - depthOf(b));
  return offer && { ...offer, from: request };
}

/** A page has only one link or form for such a path, such as `/orders/17/pay`. */
function byLink(field: RequestField, one: AnsweredRequest): ValueSource | undefined {
  const { request, response } = one;
  const segment = /^\d+$/.test(field.value) ? String.raw`\d+` : String.raw`[\w.~%-]{8,}`;
  const regex = `/${escapeRegExp(field.name)}/(${segment})[/"'?]`;
  const idsIn = (body: string): readonly string[] => [
    ...new Set([...body.matchAll(new RegExp(regex, 'g'))].map(([, id = '']) => unescape(id))),
  ];
  const recorded =
    request.response.body === undefined ? [field.value] : idsIn(request.response.body);
  const [value, other] = idsIn(response.body ?? '');
  if (value === undefined || other !== undefined || recorded.join() !== field.value)
    return undefined;
  // The page of an object repeats the ID in its own address, and is no source for it.
  if (isReading(request) && request.url.pathname.split(/[/_-]/).includes(value)) return undefined;
  return { from: request, rule: { regex }, name: 'id', value };
}

function matchIn(rule: CaptureRule, { body = '', type }: HarResponse): string | undefined {
  return captured(rule, { body, headers: { 'content-type': type } }, new Map())?.text;
}

/** The names are the same, or `cartId` or `/carts/7` meets the `id` in a response about a cart. */
function fits(field: RequestField, offer: OfferedValue, { url }: HarRequest): boolean {
  const [wanted, offered] = [plainName(field.name), plainName(offer.name)];
  if (field.place !== 'path' && wanted === offered) return true;
  if (wanted === 'ifmatch') return offered === 'etag';
  if (!isId(offer.name) || (field.place !== 'path' && !isId(field.name))) return false;
  const subject = stemOf(wanted.replace(idName, ''));
  const offeredSubject = offered.replace(idName, '') || plainName(ownerOf(offer, url));
  return subject !== '' && stemOf(offeredSubject).endsWith(subject);
}

/** The object that has the field: its parent in the JSON, or else the resource in the path. */
function ownerOf({ rule }: OfferedValue, { pathname }: URL): string {
  const parents = rule.json?.match(/[a-z_]\w*/gi)?.slice(0, -1) ?? [];
  const isNoun = (word: string): boolean =>
    !isIdSegment(word) && !/^(?:|data|results?|content|current|new|create)$/.test(word);
  return [...pathname.split('/'), ...parents].findLast(isNoun) ?? '';
}

function isId(name: string): boolean {
  return idName.test(plainName(name));
}

function plainName(name: string): string {
  return name.toLowerCase().replaceAll(/^x-|[^a-z\d]/g, '');
}

/** The same for the singular and the plural. */
function stemOf(word: string): string {
  return word.replace(/(?:ies|y|e?s|e)$/, '').replace(/s+$/, '');
}

function depthOf({ rule }: OfferedValue): number {
  return rule.json?.split(/[.[]/).length ?? 0;
}
