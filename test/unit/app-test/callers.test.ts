/** What a caller sends and captures, and which operations conflict. */
import { normalizeStatement } from '../../../src/systems/sql/statements/statement.ts';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Secrets } from '../../../src/app-test/testbed/secrets.ts';
import { readAppFile } from '../../../src/app-test/file/read.ts';
import { initialState } from '../../../src/app-test/instance/caller.ts';
import { captured } from '../../../src/app-test/instance/capture.ts';
import { requestOf } from '../../../src/app-test/instance/http-request.ts';
import { contestedObjects } from '../../../src/app-test/traffic/footprints.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import { appSystems } from '../../../src/systems/registry.ts';
import { tableLinksOf } from '../../../src/systems/sql/app/table-links.ts';
import { parseStatements } from '../../../src/systems/sql/postgres/app/parse.ts';
import { describeStatements } from '../../../src/systems/sql/statements/request.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';

const systems = await appSystems();

/** @param lines they begin on line 6 */
function read(...lines: string[]) {
  const file = join(scratchFolder(), 'app.yaml');
  const app = ['command: serve', 'mode: service', ...lines].map((line) => `  ${line}\n`).join('');
  writeFileSync(file, `version: 1\nname: shop\napp:\n${app}`);
  return readAppFile(file, { env: {}, systems }).app;
}

describe('a request', () => {
  const vars = `vars: { name: 'a "b" & c', id: 12345678901234567890, zip: '01234', link: 'https://shop.example/pay?x=1' }`;
  const sent = (trigger: string) => {
    const app = read(vars, `trigger: ${trigger}`);
    const { variables: own } = initialState(app.vars, {});
    const texts = Object.fromEntries([...own].map(([name, { text }]) => [name, text]));
    const [{ url, method, body }] = (app.trigger ?? []).map((step) =>
      requestOf(step, { port: '8000', ...texts }, own),
    ) as [ReturnType<typeof requestOf>];
    return `${method} ${url.href.replace('http://127.0.0.1:8000', '')} ${body}`.trim();
  };

  it.each([
    [
      'GET /find/${vars.id}?q=${vars.name}',
      'GET /find/12345678901234567890?q=a%20%22b%22%20%26%20c',
    ],
    ['POST ${vars.link}', 'POST /pay?x=1'],
    [
      "{ http: POST /, form: { to: '${vars.name}', v: 1.10, tag: [x, 2.50] } }",
      'POST / to=a+%22b%22+%26+c&v=1.10&tag=x&tag=2.50',
    ],
    [
      "{ http: PUT /, body: { id: '${vars.id}', zip: '${vars.zip}', to: 'Dear ${vars.name}' } }",
      'PUT / {"id":12345678901234567890,"zip":"01234","to":"Dear a \\"b\\" & c"}',
    ],
    [
      '[{ http: /, method: PATCH, body: \'{"id": ${vars.id}}\' }]',
      'PATCH / {"id": 12345678901234567890}',
    ],
  ])('encodes the variables of %s', (trigger, expected) => {
    expect(sent(trigger)).toBe(expected);
  });
});

it.each([
  [
    { json: '$.items[1].id' },
    '{"items":[{},{"id":9007199254740993}]}',
    { text: '9007199254740993', isJson: true },
  ],
  [{ json: '$.a' }, '{"a":"7","b":1.50}', { text: '7', isJson: false }],
  [{ json: '$.a' }, '{"a":{"n":1.50}}', { text: '{"n":1.50}', isJson: true }],
  [{ json: '$.a' }, '<html>', undefined],
  [{ regex: 'value="(.*?)"' }, '<input value="a&amp;b&#x2B;">', { text: 'a&b+', isJson: false }],
  [{ header: 'Location' }, '', { text: '/next', isJson: false }],
  [{ cookie: 'other' }, '', undefined],
])('captures %o from %s', (rule, body, expected) => {
  const headers = { 'content-type': 'text/html', location: '/next' };
  expect(captured(rule, { headers, body }, new Map())).toEqual(expected);
});

it('hides a token that does not look random in the keys of a report', () => {
  const secrets = new Secrets();
  for (const value of ['open-sesame-42', 'violated']) secrets.add(value);
  const trial = { outcome: 'violated', point: { request: 'GET session:open-sesame-*' } };
  expect(secrets.hideInNames([trial])).toEqual([
    { outcome: 'violated', point: { request: 'GET session:***' } },
  ]);
});

it.each([
  [['trigger: POST /${vars.missing}'], 6, 3],
  [['trigger: { http: /, heders: {} }'], 6, 23],
  [['trigger: { http: /, capture: { id: { json: id } } }'], 6, 46],
  [["trigger: { http: /, capture: { id: { regex: '(' } } }"], 6, 47],
  [['trigger: { http: /, form: {}, body: x }'], 6, 23],
  [['before: GET /login'], 6, 3],
  [['trigger: /', 'b: { vars: { user: bert } }'], 7, 16],
  [['trigger: /', 'operations: { a: / }'], 6, 3],
  [
    ['operations:', '  a: { http: /, capture: { id: { json: $.id } } }', '  b: GET /${vars.id}'],
    8,
    5,
  ],
  [['trigger: /', 'replicas: 3'], 7, 13],
])('locates the mistake in %o', (lines, line, column) => {
  expect(() => read(...lines)).toThrow(
    expect.objectContaining({
      code: 'bad-app-file',
      position: expect.objectContaining({ line, column }) as object,
    }) as Error,
  );
});

it.each([
  ['SELECT n FROM stock', 'UPDATE stock SET n = 1', ['stock']],
  ['SELECT n FROM stock; UPDATE cart SET n = 1', 'SELECT n FROM stock; DELETE FROM log', []],
  [
    'DECLARE "c_4" NO SCROLL CURSOR WITH HOLD FOR SELECT n FROM stock; FETCH FORWARD 9 FROM "c_4"; CLOSE "c_4"',
    'SELECT n FROM stock; DELETE FROM log',
    [],
  ],
  [
    'DECLARE c CURSOR FOR SELECT n FROM stock FOR UPDATE; FETCH c',
    'UPDATE stock SET n = 1',
    ['stock'],
  ],
  ['SELECT n FROM vacancy', 'UPDATE stock SET n = 1', ['']],
  ['INSERT INTO log VALUES (1)', 'UPDATE cart SET n = 1; INSERT INTO log VALUES (2)', []],
  ['INSERT INTO log VALUES (1)', 'INSERT INTO log VALUES (2); INSERT INTO log VALUES (3)', ['log']],
  ['INSERT INTO log VALUES (1)', 'INSERT INTO log SELECT count(*) FROM log', ['log']],
])('finds what "%s" and "%s" contest', (a, b, expected) => {
  const tables = tableLinksOf([
    ...['stock', 'cart', 'log'].map((name) => ({ name, fact: 'plain' })),
    { name: 'vacancy', fact: 'reads-more' },
  ]);
  const run = (script: string) =>
    script.split('; ').map((text) =>
      new Trace().add(
        'A',
        'db',
        describeStatements(
          [text],
          parseStatements(text, () => false),
        ),
        false,
      ),
    );
  const channels = new Map([['db', { tables, isStateful: () => false, isolatesWrites: true }]]);
  expect(contestedObjects(run(a), run(b), channels)).toEqual(expected);
});

it.each([
  'DECLARE "curs_81234_sync_N" CURSOR FOR SELECT a',
  'FETCH FORWARD 9 FROM "curs_N"',
  'CLOSE curs_N',
])('names every cursor alike in %s', (text) => {
  expect(normalizeStatement(text.replace('_N', '_17'))).toBe(
    normalizeStatement(text.replace('_N', '_1')),
  );
});
