/** Selects the requests of a recording that the program itself answered. */
import { getPublicSuffix } from 'tough-cookie';
import { hasPassword } from './credentials.ts';
import { badHar, headerIn, isReading, maxRequestChars, readHar, type HarRequest } from './read.ts';

export interface HarRecording {
  readonly host: string;
  readonly requests: readonly HarRequest[];
  /** Including those that were dropped. */
  readonly all: readonly HarRequest[];
  /** The number of requests for each reason. */
  readonly dropped: ReadonlyMap<string, number>;
}

const maxRequests = 300;
const staticPath =
  /\.(?:[cm]?js|[jt]sx|ts|vue|s?css|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|[ot]tf|eot|mp[34]|webm|wasm|webmanifest)$/i;
const staticType = /^(?:image|font|audio|video)\/|css|(?:java|ecma)script|wasm/;
const staticResource = /^(?:stylesheet|script|image|font|media|manifest)$/;

type DropRule = readonly [reason: string, applies: (request: HarRequest) => boolean];

const dropRules: readonly DropRule[] = [
  ['preflights', ({ method }) => method === 'OPTIONS'],
  [
    'static files',
    (one) =>
      isReading(one) &&
      (staticPath.test(one.url.pathname) ||
        staticType.test(one.response.type) ||
        staticResource.test(one.resourceType)),
  ],
  ['failed requests', ({ response: { status } }) => status === 0 || status >= 400],
  [
    'streams and beacons',
    ({ url, resourceType, response }) =>
      response.status < 200 ||
      response.type.includes('event-stream') ||
      url.searchParams.get('transport') === 'polling' ||
      /^(?:ping|websocket|eventsource|csp.*)$/.test(resourceType),
  ],
  ['unsupported methods', ({ method }) => !/^(?:GET|HEAD|POST|PUT|PATCH|DELETE)$/.test(method)],
  [
    'redirects to HTTPS',
    ({ url, response }) =>
      url.protocol === 'http:' &&
      headerIn(response, 'location') === url.href.replace('http:', 'https:'),
  ],
];

/** @param wantedHost a host with its port, or a URL @throws {UsageError} */
export function readRecording(file: string, wantedHost: string | undefined): HarRecording {
  const all = readHar(file);
  const reasonFor = (one: HarRequest): string | undefined =>
    dropRules.find(([, applies]) => applies(one))?.[0];
  const usable = all.filter((one) => /^https?:$/.test(one.url.protocol) && !reasonFor(one));
  const host = wantedHost?.replace(/^\w+:\/\/|\/.*/g, '').toLowerCase() ?? likelyHost(usable);
  const own = usable.filter(({ url }) => url.host === host);
  if (own.length === 0) throw noRequests(file, usable);
  const requests: HarRequest[] = [];
  for (const [index, one] of own.entries())
    if (requests.length <= maxRequests && !isRepeatedLater(own, index)) requests.push(one);
  requireReplayable(file, requests);
  const dropped = new Map<string, number>();
  for (const one of all.filter((request) => !requests.includes(request))) {
    const reason = one.url.host === host ? (reasonFor(one) ?? 'repetitions') : 'other hosts';
    dropped.set(reason, (dropped.get(reason) ?? 0) + 1);
  }
  return { host, requests, all, dropped };
}

/** Of the hosts of the first page's site, the one that got the most writing requests. */
function likelyHost(requests: readonly HarRequest[]): string {
  const siteOf = ({ url: { hostname } }: HarRequest): string =>
    /^(?:localhost|127\.0\.0\.1|\[::1\])$/.test(hostname)
      ? 'localhost'
      : (getPublicSuffix(hostname, { allowSpecialUseDomain: true, ignoreError: true }) ?? hostname);
  const first = requests.find(({ response }) => response.type.includes('html')) ?? requests[0];
  if (first === undefined) return '';
  const writing = requests.filter((one) => !isReading(one));
  const ofSite = writing.filter((one) => siteOf(one) === siteOf(first));
  const counts = new Map<string, number>();
  for (const { url } of ofSite.length > 0 ? ofSite : writing.filter(hasPassword))
    counts.set(url.host, (counts.get(url.host) ?? 0) + 1);
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0] ?? first.url.host;
}

/** A poll, a reload, or a login with a mistyped password. */
function isRepeatedLater(requests: readonly HarRequest[], index: number): boolean {
  const one = requests[index];
  if (one === undefined) return false;
  for (const later of requests.slice(index + 1, index + 1 + maxRequests)) {
    const isSame = later.method === one.method && later.url.href === one.url.href;
    if (!isReading(later)) return isSame && hasPassword(one) && hasPassword(later);
    if (isSame && later.response.status === one.response.status) return true;
  }
  return false;
}

function noRequests(file: string, usable: readonly HarRequest[]): Error {
  const hosts = [...new Set(usable.map(({ url }) => url.host))].slice(0, 10);
  return hosts.length === 0
    ? badHar(file, 'log.entries has no successful request other than for static files')
    : badHar(file, 'no request went to the host of --har-host', `Use one of: ${hosts.join(', ')}`);
}

function requireReplayable(file: string, requests: readonly HarRequest[]): void {
  const excess = requests[maxRequests];
  if (excess !== undefined) {
    const message = `${excess.place}: the session has more than ${maxRequests} requests to replay`;
    throw badHar(file, message, 'Record only the login and the steps to test.');
  }
  for (const one of requests.filter((request) => !isReading(request))) {
    if (one.body === undefined && one.params.length === 0)
      throw badHar(file, `${one.place}.request.postData.text is missing`);
    if ((one.body ?? '').length > maxRequestChars) {
      const message = `${one.place}.request.postData.text is too long for an application file`;
      throw badHar(file, message, 'Record the session with a smaller upload.');
    }
  }
}
