/** Builds HAR files. */
export interface HarExchange {
  /** Such as `POST /login`, or with a URL. */
  readonly request: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** A string is sent as a form, and all else as JSON. */
  readonly body?: unknown;
  readonly status?: number;
  readonly responseHeaders?: Readonly<Record<string, string>>;
  /** A string is a page, and all else JSON. */
  readonly response?: unknown;
}

const listOf = (headers: Readonly<Record<string, string>> = {}) =>
  Object.entries(headers).map(([name, value]) => ({ name, value }));

function contentOf(value: unknown, textType: string) {
  if (value === undefined) return undefined;
  return typeof value === 'string'
    ? { mimeType: textType, text: value }
    : { mimeType: 'application/json', text: JSON.stringify(value) };
}

export function harOf(exchanges: readonly HarExchange[], origin = 'https://shop.example') {
  const entries = exchanges.map((one) => {
    const [method, url = ''] = one.request.split(' ');
    return {
      request: {
        method,
        url: url.startsWith('/') ? origin + url : url,
        headers: listOf(one.headers),
        postData: contentOf(one.body, 'application/x-www-form-urlencoded'),
      },
      response: {
        status: one.status ?? 200,
        headers: listOf(one.responseHeaders),
        content: contentOf(one.response, 'text/html'),
      },
    };
  });
  return JSON.stringify({ log: { version: '1.2', entries } }, undefined, 2);
}

/** As Chrome exports it by default, after a navigation has discarded the bodies. */
export function sanitized(exchanges: readonly HarExchange[]): readonly HarExchange[] {
  const without = (headers: HarExchange['headers'] = {}) =>
    Object.fromEntries(
      Object.entries(headers).filter(([name]) => !/cookie|authorization/i.test(name)),
    );
  return exchanges.map((one) => ({
    ...one,
    headers: without(one.headers),
    responseHeaders: without(one.responseHeaders),
    response: undefined,
  }));
}
