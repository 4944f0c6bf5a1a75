/** What `init --detect --har` concludes from a recording and from the responses of its replay. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readHar } from '../../../src/app-test/detect/har/read.ts';
import { expectedInstead } from '../../../src/app-test/detect/har/refusal.ts';
import { readRecording } from '../../../src/app-test/detect/har/select.ts';
import { SessionTranslator } from '../../../src/app-test/detect/har/translator.ts';
import { expand } from '../../../src/app-test/file/templates.ts';
import { captured } from '../../../src/app-test/instance/capture.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { harOf, sanitized, type HarExchange } from '../../helpers/har.ts';
import { planOf } from '../../../src/app-test/detect/har/plan.ts';

function saved(text: string) {
  const file = join(scratchFolder(), 'session.har');
  writeFileSync(file, text);
  return file;
}

/** @param replayed the same requests with the responses of the replay */
function translate(recorded: string | readonly HarExchange[], replayed: readonly HarExchange[]) {
  const recording = readRecording(
    saved(typeof recorded === 'string' ? recorded : harOf(recorded)),
    undefined,
  );
  const responses = readHar(saved(harOf(replayed))).map(({ response }) => response);
  const translator = new SessionTranslator(recording, {});
  const steps = recording.requests.map((request, index) => {
    const step = translator.stepFor(request);
    translator.learn(request, responses[index] ?? request.response);
    return step;
  });
  const variables = [...translator.variables];
  const values = Object.fromEntries(variables.map(([name, { value }]) => [`vars.${name}`, value]));
  return {
    steps,
    variables: Object.fromEntries(variables),
    file: JSON.stringify([steps, variables.map(([, one]) => [one.written, one.capture?.rule])]),
    /** The last request, as the replay sends it. */
    sent: expand(JSON.stringify(steps.at(-1)), values),
  };
}

describe('a value from an earlier response', () => {
  const page = (response: unknown) => ({ request: 'GET /form', response });
  const post = (rest: Partial<HarExchange>) => ({ request: 'POST /save', ...rest });
  const cases: Record<string, (value: string) => readonly HarExchange[]> = {
    'hidden input': (value) => [
      page(`<input type="hidden" name="_csrf" value="${value}">`),
      post({ body: `_csrf=${value}` }),
    ],
    'input with its value first': (value) => [
      page(`<INPUT value='${value}' type=hidden name=_token />`),
      post({ body: `_token=${value}` }),
    ],
    'meta tag': (value) => [
      page(`<meta name="csrf-token" content="${value}">`),
      post({ headers: { 'X-CSRF-Token': value } }),
    ],
    cookie: (value) => [
      { request: 'GET /', responseHeaders: { 'Set-Cookie': `XSRF-TOKEN=${value}; Path=/` } },
      post({ headers: { 'X-XSRF-TOKEN': value, Cookie: `XSRF-TOKEN=${value}` } }),
    ],
    'bearer token': (value) => [
      {
        request: 'POST /login',
        body: { password: 'tulip-41' },
        response: { data: { token: value } },
      },
      post({ headers: { Authorization: `Bearer ${value}` } }),
    ],
    'ID in a path': (value) => [
      { request: 'POST /orders', response: { lines: [{ id: 9 }], id: value } },
      { request: `POST /orders/${value}/pay` },
    ],
    'ID in a form action': (value) => [
      page(`<form action="/orders/${value}/pay">`),
      { request: `POST /orders/${value}/pay` },
    ],
    Location: (value) => [
      { request: 'POST /new', status: 201, responseHeaders: { Location: `/orders/${value}` } },
      { request: `POST /orders/${value}/pay` },
    ],
    ETag: (value) => [
      { request: 'GET /post', responseHeaders: { ETag: value } },
      post({ headers: { 'If-Match': value } }),
    ],
  };
  const [before, now] = ['recorded0123456789', 'replayed9876543210'];

  describe.each(Object.entries(cases))('%s', (_, session) => {
    it.each([
      ['complete', session(before)],
      ['sanitized', sanitized(session(before))],
    ])('is captured from a %s recording', (_kind, recorded) => {
      const { sent, file, variables } = translate(recorded, session(now));
      expect(sent).toContain(now);
      expect(file).not.toContain(before);
      const { response, responseHeaders = {} } = session(now)[0] ?? {};
      const source = Object.values(variables).find(({ capture }) => capture);
      const headers = Object.entries(responseHeaders).map(
        ([name, text]) => [name.toLowerCase(), text] as const,
      );
      const body = typeof response === 'string' ? response : JSON.stringify(response);
      const cookies = new Map([['XSRF-TOKEN', now]]);
      expect(
        captured(
          source?.capture?.rule ?? {},
          { headers: Object.fromEntries(headers), body },
          cookies,
        ),
      ).toMatchObject({ text: expect.stringContaining(now) as string });
    });
  });

  it('is found in a script, and in a body that is saved as base64', () => {
    const session = (value: string) => [
      page(`<script>window.guard = "${value}";</script>`),
      post({ body: { nonce: value } }),
    ];
    const encoded = harOf(session(before)).replace(
      /"text": ("<script.*")/,
      (_, text: string) => `"encoding": "base64", "text": "${btoa(JSON.parse(text) as string)}"`,
    );
    expect(translate(encoded, session(now)).sent).toContain(now);
  });

  it('replaces a small ID only where the names agree, and keeps its type', () => {
    const session = [
      { request: 'POST /carts', response: { id: 1 } },
      post({ body: { cartId: 1, productId: 1, quantity: 1 } }),
    ];
    expect(translate(session, session).steps[1]?.body).toBe(
      '{"cartId":${vars.cartId},"productId":1,"quantity":1}',
    );
  });

  it('does not guess an item of a list', () => {
    const session = [
      { request: 'GET /products', response: [{ id: 4 }, { id: 5 }] },
      { request: 'POST /products/5/buy' },
    ];
    expect(translate(sanitized(session), session).steps[1]?.http).toBe('POST /products/5/buy');
  });
});

describe('a secret', () => {
  const secret = 'otter-moon-97';
  it.each<HarExchange>([
    { request: 'POST /login', body: `user=anna&pwd=${secret}` },
    { request: 'POST /login', body: { user: { email: 'anna', password: secret } } },
    { request: `POST /login?password=${secret}` },
    { request: 'POST /graphql', body: { query: `mutation { login(password: "${secret}") }` } },
    { request: 'POST /pay', headers: { 'X-Api-Key': secret } },
    { request: 'POST /pay', headers: { Authorization: `Basic ${secret}` } },
    { request: 'POST /pay', headers: { Cookie: `s=${secret}` }, body: { visitor: secret } },
    { request: 'POST /pay', body: { next: `/done?token=${secret}` } },
    { request: `POST /reset-password/${secret}` },
    {
      request: 'POST /login',
      headers: { 'Content-Type': 'text/xml' },
      body: `<login><password>${secret}</password></login>`,
    },
    {
      request: 'POST /login',
      headers: { 'Content-Type': 'multipart/form-data; boundary=b' },
      body: `--b\r\nContent-Disposition: form-data; name="password"\r\n\r\n${secret}\r\n--b--\r\n`,
    },
  ])('is sent but not written: $request $body $headers', (exchange) => {
    const { file, sent } = translate([exchange], []);
    expect(file).not.toContain(secret);
    expect(file).toContain('${env.TEST_');
    expect(sent).toContain(secret);
  });

  it('is recognized by the type of its input, and the login name becomes a variable', () => {
    const { steps, variables } = translate(
      [
        { request: 'GET /login', response: '<input type="password" name="geheim">' },
        { request: 'POST /login', body: `email=anna%40example.com&geheim=${secret}&login=Go` },
      ],
      [],
    );
    expect(steps[1]?.form).toEqual({
      email: '${vars.user}',
      geheim: '${vars.password}',
      login: 'Go',
    });
    expect(variables).toMatchObject({ user: { written: 'anna@example.com' } });
  });
});

it('writes no template and no recorded origin from a recording', () => {
  const body = { note: '${env.HOME}', callback: 'https://shop.example/done' };
  expect(translate([{ request: 'POST /pay', body }], []).steps[0]?.body).toBe(
    '{"note":"$${env.HOME}","callback":"http://127.0.0.1:${port}/done"}',
  );
});

it('keeps only the requests that the program answered', () => {
  const har = harOf([
    { request: 'GET /', response: '<p>' },
    { request: 'GET /app.css?v=1' },
    { request: 'GET data:text/plain,a' },
    { request: 'POST https://metrics.test/collect' },
    { request: 'POST https://metrics.test/collect' },
    { request: 'OPTIONS https://api.shop.example/pay' },
    { request: 'GET https://api.shop.example/status' },
    { request: 'GET https://api.shop.example/status' },
    { request: 'POST https://api.shop.example/pay', status: 422 },
    { request: 'POST https://api.shop.example/pay', status: -1 },
    { request: 'PURGE https://api.shop.example/pay' },
    { request: 'POST https://api.shop.example/pay' },
  ]);
  const placesFor = (host?: string) =>
    readRecording(saved(har), host).requests.map(({ place }) => place);
  expect(placesFor()).toEqual(['log.entries[7]', 'log.entries[11]']);
  expect(placesFor('https://shop.example/')).toEqual(['log.entries[0]']);
});

it.each<[Partial<HarExchange>, Partial<HarExchange>, boolean]>([
  [{ status: 304 }, { status: 200 }, false],
  [{ status: 302 }, { status: 200 }, true],
  [{}, { status: 302 }, true],
  [
    { status: 302, responseHeaders: { Location: '/orders/1' } },
    { status: 303, responseHeaders: { Location: '/orders/2' } },
    false,
  ],
  [
    { status: 302, responseHeaders: { Location: '/orders/1' } },
    { status: 302, responseHeaders: { Location: '/login' } },
    true,
  ],
  [{ response: { code: 0 } }, { response: { code: 40_100 } }, true],
  [{ response: { data: 1 } }, { response: { errors: ['no'] } }, true],
  [{ response: { data: 1 } }, { response: { data: 2, errors: [] } }, false],
])('recorded %j and replayed %j is a refusal: %s', (recorded, replayed, isRefused) => {
  const [first, second] = readHar(
    saved(harOf([recorded, replayed].map((one) => ({ request: 'POST /pay', ...one })))),
  );
  expect(first && second && expectedInstead(first, second.response) !== undefined).toBe(isRefused);
});

it.each([
  ['', 'not valid JSON'],
  ['{"log": {"entries": [{"password": "tulip', 'not valid JSON'],
  ['{"log": {},\n"password": tulip, "entries": []}', 'not valid JSON'],
  ['{\n"password": "tulip" "a"}', 'not valid JSON'],
  ['{"log": {}}', 'log.entries is missing'],
  [harOf([]), 'no successful request'],
  [
    harOf([{ request: 'GET /' }, { request: 'GET tulip' }]),
    'log.entries[1].request.url is not valid',
  ],
  [
    harOf([{ request: 'POST /', headers: { 'Content-Length': '9' } }]),
    'log.entries[0].request.postData.text',
  ],
  [harOf(Array.from({ length: 400 }, () => ({ request: 'POST /' }))), 'log.entries[300]'],
])('names the place in a bad file, and does not quote it: %#', (text, message) => {
  const read = () => readRecording(saved(text), undefined);
  expect(read).toThrow(message);
  expect(read).not.toThrow('tulip');
});

describe('the exports of other browsers', () => {
  const entry = (
    line: string,
    text?: string,
    response = {},
    startedDateTime = '2026-01-01T10:00:00Z',
  ) => {
    const [method, path = ''] = line.split(' ');
    const request = { method, url: `http://shop.test${path}`, postData: text && { text } };
    return { startedDateTime, request, response: { status: 200, ...response } };
  };
  const redirect = (redirectURL: string) =>
    [undefined, { status: 302, redirectURL }, '1970-01-01T00:00:03Z'] as const;
  const twice = [
    entry('POST /cart', 'n=1', { _fetchedViaServiceWorker: true }),
    entry('POST /cart'),
  ];

  it.each([
    ['a service worker', [...twice, ...twice], ['/cart n=1', '/cart n=1']],
    ['an entry without a method', [entry(' /x'), entry('POST /cart', 'n=1')], ['/cart n=1']],
    [
      "Safari's redirects",
      [
        entry('GET /form'),
        entry('POST /save', ...redirect('/a')),
        entry('GET /a', ...redirect('/b')),
        entry('GET /b', 'n=1'),
      ],
      ['/form ', '/save n=1', '/a ', '/b '],
    ],
  ])('gives the requests that the server got with %s', (_, entries, expected) => {
    const { requests } = readRecording(saved(JSON.stringify({ log: { entries } })), undefined);
    expect(requests.map(({ url, body = '?' }) => `${url.pathname} ${body}`)).toEqual(expected);
  });
});

it('puts the last real write first and tracking last, and merges requests that differ in their values', () => {
  const lines = [
    'POST /items/1',
    'POST /me/track/page',
    'POST /items/2',
    'POST /pay',
    'POST /me/track/page',
  ];
  const steps = readHar(saved(harOf(lines.map((request, n) => ({ request, body: { n } }))))).map(
    (request) => ({
      request,
      step: { http: request.url.pathname },
      isLogin: false,
      outcome: {
        response: request.response,
        text: '',
        lacksCapture: false,
        setsNewCookie: false,
        writes: [],
        channels: [],
      },
    }),
  );
  const plan = planOf({ steps, variables: new Map() }, steps, false);
  expect(plan?.operations.flat().map(({ step }) => step.http)).toEqual([
    '/pay',
    '/items/2',
    '/me/track/page',
  ]);
});
