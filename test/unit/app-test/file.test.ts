import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatted } from '../../helpers/formatted.ts';
import { Ajv } from 'ajv';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { readAppFile } from '../../../src/app-test/file/read.ts';
import { appJsonSchema } from '../../../src/app-test/file/schema.ts';
import { expandCommand } from '../../../src/app-test/file/templates.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { filesBelow } from '../../helpers/declarations.ts';
import { appSystems } from '../../../src/systems/registry.ts';

const systems = await appSystems();
const valid = `version: 1
name: orders
app:
  command: [node, job.js]
  env: { URL: "\${db.url}" }
lock: { system: redis }
dependencies:
  db: { type: postgres }
invariants:
  - sql: { name: stock, on: db, query: SELECT 1, rows: 0 }
`;

const service = valid.replace(
  '  env:',
  '  mode: service\n  port: 8080\n  trigger: POST /a\n  env:',
);

function read(text: string) {
  const file = join(scratchFolder(), 'app.yaml');
  writeFileSync(file, text);
  return readAppFile(file, { env: {}, systems });
}

it.each([
  ['db.url', 'bd.url', 5, 15],
  ['"${db.url}"', '${db.url}', 5, 15],
  ['db.url', 'lock.jdbcUrl', 5, 15],
  ['db.url', 'container', 5, 15],
  ['env: {', 'container: { pause: a, resume: b, stop: c, proxyAddress: 0.0.0.0 }\n  env: {', 5, 60],
  ['db.url', 'env.UNSET', 5, 15],
  ['env: { URL', 'trigger: { http', 5, 3],
  ['env: {', 'enqueue: node add.js\n  env: {', 5, 3],
  ['db.url', 'task', 5, 15],
  ['redis', 'consul', 6, 17],
  ['postgres }', 'postgres, uri: x }', 8, 25],
  ['postgres }', 'postgres, url: "redis://example.com" }', 8, 30],
  ['on: db', 'on: lock', 10, 29],
  ['redis', 'redis, convention: {}', 6, 36],
  ['redis', 'mysql, convention: { table: t, columns: { name: k, owner: o }, lease: 1m }', 6, 57],
  ['on: db', 'on: mail', 10, 29],
  ['query: SELECT 1', 'file: missing.sql', 10, 39],
  [', rows: 0', '', 10, 10],
  ['name: stock', 'name: lock-expires', 10, 5],
])('locates the error when %s becomes %s', (from, to, line, column) => {
  expect(() => read(valid.replace(from, to))).toThrow(
    expect.objectContaining({
      code: 'bad-app-file',
      position: expect.objectContaining({ line, column }) as object,
    }),
  );
});

it('accepts a byte order mark, CRLF, a quoted version and an empty section', () => {
  const text = `\uFEFF${valid.replace('version: 1', 'version: "1"')}setup:\n`.replaceAll(
    '\n',
    '\r\n',
  );
  expect(read(text)).toMatchObject({ name: 'orders', setup: [] });
});

it('accepts any name, and escapes its control characters', () => {
  expect(read(valid.replace('orders', '"订单 job\\e"')).name).toBe('订单 job\\x1b');
});

it.each(['${db.url}', '"${db.url}"', "'${db.url}'"])(
  'passes %s to a shell line as text',
  (word) => {
    const value = `a  b; $(echo no) '"`;
    const [file, ...args] = expandCommand(`printf %s ${word} $\${NONE:-!}`, { 'db.url': value });
    expect(execFileSync(file, args, { encoding: 'utf8' })).toBe(`${value}!`);
  },
);

it('ships the current JSON Schema', async () => {
  const text = await formatted('schema.json', JSON.stringify(appJsonSchema(systems)));
  await expect(text).toMatchFileSnapshot('../../../scenarios/apps/app.schema.json');
});

it('has a JSON Schema that accepts the shipped examples, and a method in capitals', () => {
  const validate = new Ajv({ strict: false }).compile(appJsonSchema(systems));
  const examples = [...filesBelow('scenarios/apps', /\.yaml$/).values()].filter((text) =>
    /^app:/m.test(text),
  );
  expect(examples).not.toEqual([]);
  const posting = valid.replace('app:', 'app:\n  trigger: { http: /orders, method: POST }');
  for (const text of [...examples, posting])
    expect(validate(parse(text)) || validate.errors, text).toBe(true);
});

it('passes unquoted values as they are typed', () => {
  const words = ['1.10', '1e3', '0x1F', 'True', '12345678901234567890', '1234e56'];
  const { app, setup } = read(`version: 1
name: values
app:
  command: [job, ${words.join(', ')}]
  env: { ${words.map((word, index) => `V${index}: ${word}`).join(', ')} }
  mode: service
  rounds: 2
  trigger: { http: "http://localhost/", headers: { v: 1.10 }, body: { ids: [12345678901234567890], on1: True } }
setup:
  - command: [seed, 1.10]
`);
  expect(app).toMatchObject({
    command: ['job', ...words],
    rounds: 2,
    trigger: [{ headers: { v: '1.10' }, body: '{"ids":[12345678901234567890],"on1":true}' }],
  });
  expect(Object.values(app.env)).toEqual(words);
  expect(setup[0]?.command).toEqual(['seed', '1.10']);
});

const withFiles = (files: string) => valid.replace('  env:', `  files: ${files}\n  env:`);

it.each([
  ['{ ../up: { content: x } }', 5, 12],
  ['{ a: { template: missing.yml } }', 5, 27],
  ['{ a: { template: app.yaml }, a.yaml: { content: x } }', 5, 39],
  ['{ a: { content: "${files.b}" } }', 5, 26],
  ['{ a: a.yml }', 5, 15],
  ['{}\n  fileOwner: no-such-user', 6, 14],
])('locates the error in files: %s', (files, line, column) => {
  expect(() => read(withFiles(files))).toThrow(
    expect.objectContaining({ position: expect.objectContaining({ line, column }) as object }),
  );
});

it('locates an unknown variable in its template, without its default value', () => {
  const file = join(scratchFolder(), 'spring.yml');
  writeFileSync(file, 'url: ${db.url}\r\npassword: ${DB_PASSWORD:hunter2}\r\n');
  expect(() => read(withFiles(`{ a: { template: "${file}" } }`))).toThrow(
    expect.objectContaining({
      code: 'bad-app-file',
      position: { file, line: 2, column: 11 },
      message: expect.not.stringContaining('hunter2') as string,
    }),
  );
});

it('accepts a dependency that is named "files" or "port"', () => {
  for (const name of ['files', 'port'])
    expect(read(valid.replaceAll('db', name)).dependencies).toHaveProperty(name);
});

it('reads the value of a command as typed', () => {
  const { invariants } = read(`${valid}  - command: { name: price, run: a, value: 1.10 }\n`);
  expect(invariants[1]?.command?.value).toBe('1.10');
});

it('reads the expected body of a request as typed', () => {
  const { invariants } = read(`${service}  - { name: a, http: GET /a, body: { price: 1.10 } }`);
  expect(invariants[1]?.http).toMatchObject({ request: 'GET /a', body: '{"price":1.10}' });
});

it('accepts the spellings of a Compose file, and bare strings', () => {
  const { app, lock, dependencies, setup } = read(`version: 1
name: orders
x-shared: &shared { VERSION: 1.10 }
app:
  command: npm start
  mode: service
  env: { <<: *shared, N: 3 }
  b: { env: ['URL=\${db.url}?a=b'] }
  ready: /health
  trigger: POST /pay
lock: { system: valkey }
dependencies: { db: { type: PostgreSQL } }
setup: [npm run seed, [./reset.sh, now]]
`);
  expect(app).toMatchObject({
    env: { VERSION: '1.10', N: '3' },
    b: { env: { URL: '${db.url}?a=b' } },
    ready: { http: 'http://127.0.0.1:${port}/health', method: 'GET' },
    trigger: [{ http: 'http://127.0.0.1:${port}/pay', method: 'POST' }],
  });
  expect([lock.system, dependencies.db?.type]).toEqual(['redis', 'postgres']);
  expect(setup).toEqual([{ command: 'npm run seed' }, { command: ['./reset.sh', 'now'] }]);
});

it.each([
  [
    'an env file that lacks a required variable',
    'A=1\nB=${UNSET:?}',
    valid.replace('  env:', '  env_file: a.sql\n  env:'),
  ],
  ['a PostgreSQL script that is not UTF-8', "\nSELECT '\xe9'", `${valid}setup: [a.sql]`],
])('names the line in %s', (_, content, text) => {
  const folder = scratchFolder();
  writeFileSync(join(folder, 'a.sql'), content, 'latin1');
  writeFileSync(join(folder, 'app.yaml'), text);
  expect(() => readAppFile(join(folder, 'app.yaml'), { env: {}, systems })).toThrow(
    /line 2 (?:of|is not)/,
  );
});

it.each([
  ['{ path: local, fallback: example }', 'local'],
  ['{ path: missing, fallback: example }', 'example'],
  ['example, { path: missing, required: false }', 'example'],
  ['{ path: missing, fallback: absent }', undefined],
])('with env_file: [%s], reads %s', (entries, name) => {
  const folder = scratchFolder();
  for (const one of ['local', 'example']) writeFileSync(join(folder, one), `FROM=${one}`);
  writeFileSync(
    join(folder, 'app.yaml'),
    valid.replace('  env:', `  env_file: [${entries}]\n  env:`),
  );
  const read = () => readAppFile(join(folder, 'app.yaml'), { env: {}, systems }).envFromFiles;
  if (name === undefined) expect(read).toThrow(expect.objectContaining({ code: 'bad-app-file' }));
  else expect(read()).toEqual({ FROM: name });
});

it('reads env_file, cwd and a bare SQL file relative to the file', () => {
  const folder = scratchFolder();
  const text = valid.replace('  env:', '  env_file: vars\n  cwd: ..\n  env:');
  writeFileSync(join(folder, 'vars'), 'export KEY="a b" # note\r\nOTHER=${KEY}c\r\n');
  writeFileSync(join(folder, 'a.sql'), 'SELECT 1');
  writeFileSync(join(folder, 'app.yaml'), `${text}setup: [a.sql, 'echo \${env.KEY}']`);
  expect(readAppFile(join(folder, 'app.yaml'), { env: {}, systems })).toMatchObject({
    folder: join(folder, '..'),
    envFromFiles: { KEY: 'a b', OTHER: 'a bc' },
    setup: [{ sql: { on: 'db', query: 'SELECT 1' } }, {}],
  });
});

it.each([
  [`${valid}setup: ['psql \${URL}']`, 'write ${db.url}'],
  [`${valid}  - http: { name: a, request: GET /a }`, 'use a "command" or "sql" invariant'],
  [`${service}  - http: { name: a, request: POST /a }`, 'GET /invoices'],
  [`${service}  - http: { name: a, request: 'GET http://shop.example/a' }`, 'GET /invoices'],
  [`${service}  - http: { name: a, request: GET /a, when: [during] }`, 'remove "when"'],
  [`${service}  - http: { name: a, request: GET /a, json: $.a }`, 'the value that it must select'],
  [`${service}  - http: { name: a, url: 'http://localhost:8080/a' }`, 'request: GET /path'],
  [valid.replace('version: 1\n', ''), 'set it to 1'],
  [valid.replace('  env:', '  timeout: 30\n  env:'), '30s'],
  [valid.replace('  env:', '  cwd: missing\n  env:'), 'relative to the application file'],
  [`${valid}x-loop: &loop [*loop]`, 'repeat the value'],
  ['version: 1\nsteps:\n  - on: a', 'fencepost run'],
])('suggests the fix for %j', (text, hint) => {
  expect(() => read(text)).toThrow(
    expect.objectContaining({ hint: expect.stringContaining(hint) as string }),
  );
});
