/** Reads a HAR file. No error quotes its content, which has passwords and cookies. */
import { z } from 'zod';
import { systemReason, UsageError } from '../../../base/domain/errors.ts';
import { parseJson } from '../../../base/domain/json.ts';
import { readTextSync, writtenByPrograms } from '../../../base/platform/files/bounded-text.ts';
import { maxBodyChars } from '../../instance/actions.ts';

export type NamedValue = readonly [name: string, value: string];

export interface HarResponse {
  /** 0 if there was none. */
  readonly status: number;
  /** The names of all headers are in lower case. */
  readonly headers: readonly NamedValue[];
  readonly type: string;
  /** Undefined if the browser did not save it. */
  readonly body: string | undefined;
}

export interface HarRequest {
  /** Such as `log.entries[12]`. */
  readonly place: string;
  readonly method: string;
  readonly url: URL;
  readonly headers: readonly NamedValue[];
  readonly type: string;
  /** Undefined if it had one that the browser did not save as text. */
  readonly body: string | undefined;
  /** The fields of a form, if the browser listed them. */
  readonly params: readonly NamedValue[];
  /** What Chromium loaded it as, such as `script`. */
  readonly resourceType: string;
  readonly response: HarResponse;
}

/** Half of what an application file may have. */
export const maxRequestChars = 128 * 1024;

/** The entries of one request are at most this far apart. */
const maxDistance = 100;

const optionalText = z.string().nullish();
const namedValues = z
  .array(z.object({ name: z.string(), value: z.union([z.string(), z.number()]).nullish() }))
  .nullish()
  .transform((list) => (list ?? []).map(({ name, value }): NamedValue => [name, `${value ?? ''}`]));
const content = { mimeType: optionalText, text: optionalText, encoding: optionalText };

const entryShape = z.object({
  startedDateTime: optionalText,
  _resourceType: optionalText,
  request: z.object({
    // Safari leaves it empty if it is unknown.
    method: z.string().trim().catch(''),
    url: z.string().refine((url) => URL.canParse(url)),
    headers: namedValues,
    bodySize: z.number().nullish().catch(undefined),
    postData: z.object({ ...content, params: namedValues }).nullish(),
  }),
  response: z
    .object({
      status: z.union([
        z.int(),
        z
          .string()
          .regex(/^-?\d+$/)
          .transform(Number),
      ]),
      headers: namedValues,
      redirectURL: optionalText,
      _fetchedViaServiceWorker: z.boolean().nullish().catch(undefined),
      content: z.object(content).nullish(),
    })
    .nullish(),
});
type HarEntry = z.infer<typeof entryShape>;

const harShape = z.object({ log: z.object({ entries: z.array(z.unknown()) }) });

const exportHint =
  'In the Network panel of the browser, select "Preserve log", repeat the session, and export it as HAR.';

/** @returns the requests in the order in which they began @throws {UsageError} */
export function readHar(file: string): readonly HarRequest[] {
  const { entries } = checked(harShape, jsonOf(file), [], file).log;
  const listed = entries.map((value, index) =>
    checked(entryShape, value, ['log', 'entries', index], file),
  );
  const copies = serviceWorkerCopies(listed);
  return listed
    .flatMap((entry, index) =>
      copies.has(entry)
        ? []
        : { ...withRedirectFacts(entry, listed.slice(index + 1, index + maxDistance)), index },
    )
    .sort((a, b) => startMsOf(a) - startMsOf(b) || 0)
    .map((entry) => requestIn(entry, `log.entries[${entry.index}]`));
}

function startMsOf({ startedDateTime }: HarEntry): number {
  return Date.parse(startedDateTime ?? '');
}

/** Chrome lists the request of a page, and then the same request as its service worker passes it on. */
function serviceWorkerCopies(entries: readonly HarEntry[]): ReadonlySet<HarEntry> {
  const isOfPage = ({ response }: HarEntry): boolean => response?._fetchedViaServiceWorker === true;
  const [copies, sent] = [new Set<HarEntry>(), new Set<HarEntry>()];
  for (const [index, page] of entries.entries()) {
    if (!isOfPage(page)) continue;
    const { method, url } = page.request;
    const passedOn = entries
      .slice(index + 1, index + maxDistance)
      .find(
        (one) =>
          !isOfPage(one) &&
          !sent.has(one) &&
          one.request.method === method &&
          one.request.url === url,
      );
    if (passedOn === undefined) continue;
    // Only the second has the headers that the server saw, but it may lack both bodies.
    passedOn.request.postData ??= page.request.postData;
    if (passedOn.response && !passedOn.response.content?.text)
      passedOn.response.content = page.response?.content;
    sent.add(passedOn);
    copies.add(page);
  }
  return copies;
}

/** Safari saves the body and the time of a redirected request only with the end of its redirects. */
function withRedirectFacts(entry: HarEntry, later: readonly HarEntry[]): HarEntry {
  const { response } = entry;
  const request = {
    ...entry.request,
    ...(entry.request.method === 'GET' && { postData: undefined, bodySize: 0 }),
  };
  const end = later.find((one) => !one.response?.redirectURL);
  if (!response?.redirectURL || end === undefined) return { ...entry, request };
  const hasBodyOfForm =
    request.method !== 'GET' && end.request.method === 'GET' && !request.postData;
  return {
    ...entry,
    ...(startMsOf(entry) < Date.UTC(2000, 0) && { startedDateTime: end.startedDateTime }),
    request: hasBodyOfForm ? { ...request, postData: end.request.postData } : request,
  };
}

export function badHar(file: string, message: string, hint = exportHint): UsageError {
  return new UsageError(`${file}: ${message}`, { code: 'bad-option', hint });
}

export function headerIn(
  { headers }: Pick<HarRequest, 'headers'>,
  wanted: string,
): string | undefined {
  return headers.find(([name]) => name === wanted)?.[1];
}

export function isReading({ method }: HarRequest): boolean {
  return method === 'GET' || method === 'HEAD';
}

function jsonOf(file: string): unknown {
  let text: string;
  try {
    text = readTextSync(file, writtenByPrograms);
  } catch (error) {
    const hint =
      'Give an uncompressed HAR file. To make it smaller, record only the steps to test.';
    throw badHar(file, `cannot read the HAR file: ${systemReason(error)}`, hint);
  }
  const value = parseJson(text);
  if (value === undefined) throw badHar(file, 'the HAR file is incomplete, or is not valid JSON');
  return value;
}

function checked<T>(
  shape: z.ZodType<T>,
  value: unknown,
  base: readonly PropertyKey[],
  file: string,
): T {
  const parsed = shape.safeParse(value, { reportInput: true });
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const place = z.core.toDotPath([...base, ...(issue?.path ?? [])]) || 'the top level';
  if (issue?.input === undefined) throw badHar(file, `${place} is missing`);
  const problem =
    issue.code === 'invalid_type' ? `must be of type ${issue.expected}` : 'is not valid';
  throw badHar(file, `${place} ${problem}`);
}

function requestIn({ request, response, _resourceType }: HarEntry, place: string): HarRequest {
  const headers = inLowerCase(request.headers);
  const { postData, bodySize } = request;
  // A servlet container adds this until it has seen its cookie.
  const url = new URL(request.url.replace(/;jsessionid=[^?#/]*/i, ''));
  const sentBytes = Number(headerIn({ headers }, 'content-length') ?? bodySize);
  return {
    place,
    headers,
    url,
    method: request.method.toUpperCase(),
    type: headerIn({ headers }, 'content-type') ?? postData?.mimeType ?? '',
    body: textIn(postData)?.slice(0, maxRequestChars + 1) ?? (sentBytes > 0 ? undefined : ''),
    params: postData?.params ?? [],
    resourceType: _resourceType ?? '',
    response: responseIn(response ?? { status: 0, headers: [] }),
  };
}

function responseIn(response: NonNullable<HarEntry['response']>): HarResponse {
  const { status, redirectURL, content: saved } = response;
  const headers = inLowerCase(response.headers);
  if (redirectURL && headerIn({ headers }, 'location') === undefined)
    headers.push(['location', redirectURL]);
  return {
    headers,
    status: Math.max(0, status),
    type: (headerIn({ headers }, 'content-type') ?? saved?.mimeType ?? '').toLowerCase(),
    // Firefox gives a redirect the body of the page to which it leads.
    body: redirectURL && status >= 300 ? '' : textIn(saved)?.slice(0, maxBodyChars),
  };
}

function textIn(
  saved: z.infer<z.ZodObject<typeof content>> | null | undefined,
): string | undefined {
  if (!saved?.text) return undefined;
  return saved.encoding === 'base64' ? Buffer.from(saved.text, 'base64').toString() : saved.text;
}

/** Firefox and Playwright may join the values of a repeated header with line breaks. */
function inLowerCase(headers: readonly NamedValue[]): NamedValue[] {
  return headers.flatMap(([name, values]) =>
    values.split('\n').map((value): NamedValue => [name.trim().toLowerCase(), value.trim()]),
  );
}
