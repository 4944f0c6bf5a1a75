import { expect, it } from 'vitest';
import { Redactor } from '../../../../src/base/domain/redactor.ts';

it.each([
  ['GET /a?token=abc123&page=2', 'GET /a?token=***&page=2'],
  ['{"password":"a \\"b","user":"c"}', '{"password":"***","user":"c"}'],
  ["{'api_key': 'abc'} fencing token: 42", "{'api_key': '***'} fencing token: 42"],
  [
    "{ id: 1, password_hash: 'x', lock_token: 'y1' }",
    "{ id: 1, password_hash: '***', lock_token: 'y1' }",
  ],
  ['msg="login api_token=Zebra7Quartz" id=4', 'msg="login api_token=***" id=4'],
  ['n\n1\napi_token\nZebra7Quartz', 'n\n1\napi_token\n***'],
  [
    ' id | secret | sku\n--+--\n 1 | Zebra7Quartz | Item7Quartz',
    ' id | secret | sku\n--+--\n 1 | *** | Item7Quartz',
  ],
  ['Key (api_token)=(abc) already exists', 'Key (api_token)=(***) already exists'],
  ["Duplicate entry 'abc' for key 'api_token'", "Duplicate entry '***' for key 'api_token'"],
  ["Duplicate entry 'abc' for key 'name'", "Duplicate entry 'abc' for key 'name'"],
  [`(1, '$2b$12$${'aB3./'.repeat(10)}xyz', 'x')`, "(1, '***', 'x')"],
  ['$argon2id$v=19$m=65536,t=3,p=4$c29tZXNhbHQ$RdescudvJCsgt3ub ok', '*** ok'],
  [`pbkdf2_sha256$600000$salt$${'aB3+'.repeat(10)}xyz= ok`, '*** ok'],
  [`scrypt:32768:8:1$salt$${'0f'.repeat(64)} ok`, '*** ok'],
  ['mysql -h db -P3306 -uapp -ps3cret shop', 'mysql -h db -P3306 -uapp -p*** shop'],
  ["mariadb-dump -p'a b' shop; mkdir -pv x", 'mariadb-dump -p*** shop; mkdir -pv x'],
  ['mysql -p"$PASS" --port 1', 'mysql -p"$PASS" --port 1'],
  ['dial "app:p@ss:1@tcp(db:3306)/shop"', 'dial "app:***@tcp(db:3306)/shop"'],
  ['app:abc@unix(/run/s)/shop app@tcp(db:1)/x', 'app:***@unix(/run/s)/shop app@tcp(db:1)/x'],
  ['Key (code)=(Zebra7Quartz9) already exists', 'Key (code)=(***) already exists'],
  ['Failing row contains (1, abc).', 'Failing row contains (***)'],
  [
    'invalid input syntax for type integer: "Zebra7Quartz9"',
    'invalid input syntax for type integer: "***"',
  ],
  ['VALUES ($1,$2) costs $5$', 'VALUES ($1,$2) costs $5$'],
])('removes the secret from the output %s', (output, saved) => {
  expect(new Redactor().text(output)).toBe(saved);
});

it('hides a secret that is encoded or cut short', () => {
  const redactor = new Redactor();
  for (const value of ['p&ss "word"', 'x'.repeat(500), '7']) redactor.add(value);
  const text = `7 p%26ss+%22word%22 p&ss \\"word\\" ${btoa('p&ss "word"')} ${'x'.repeat(200)}`;
  expect(redactor.hide(text)).toBe('7 *** *** *** ***');
});

it.each([
  ['api_token', 'abc', '', '***'],
  ['otp', '123456', '', '***'],
  ['token', 'abc', 'SELECT * FROM sessions WHERE locked', '***'],
  ['h', 'abc', 'SELECT password_hash AS h FROM users', '***'],
  ['profile', '{"a": [{"apiKey": 5}], "b": 1}', '', '{"a":[{"apiKey":"***"}],"b":1}'],
  ['profile', '{"b": 1}', '', '{"b": 1}'],
  ['token', '34', '', '34'],
  ['token', 'abc', 'SELECT * FROM app_locks', 'abc'],
  ['owner_token', 'abc', '', 'abc'],
  ['password_changed_at', '2026-01-02 03:04:05', '', '2026-01-02 03:04:05'],
])('shows %s = %s from "%s" as %s', (column, value, source, shown) => {
  expect(new Redactor().cell(column, value, source)).toBe(shown);
});

it('hides a secret that another column repeats, and the value of a secret setting', () => {
  const redactor = new Redactor();
  const row = { note: 'sent Zebra7Quartz', api_token: 'Zebra7Quartz', id: null };
  expect(redactor.row(row, 'SELECT note, api_token, id FROM u')).toEqual({
    note: 'sent ***',
    api_token: '***',
    id: null,
  });
  const setting = { name: 'smtp_password', value: 'abc' };
  expect(redactor.row(setting, 'SELECT name, value FROM s')['value']).toBe('***');
});

it.each([
  ["UPDATE u SET password_hash = md5('SECRET'), state = 'new' WHERE 'SECRET' = api_token"],
  ["SELECT 1 FROM u WHERE api_token IN ('SECRET', 'SECRET') AND name = 'anna'"],
  ["INSERT INTO u (name, secret) VALUES ('anna', 'SECRET'), ('bob', 'SECRET')"],
  ["CREATE TABLE u (name text, secret text); INSERT INTO u VALUES ('anna', 'SECRET')"],
  ["UPDATE u SET data = jsonb_build_object('apiKey', 'SECRET'), lock_token = 'w1'"],
  ['UPDATE u SET data = \'{"apiKey": "SECRET"}\', api_token = ${api_token}'],
  ["ALTER USER app IDENTIFIED BY 'SECRET'"],
])('hides only the secret literals of %s', (sql) => {
  const shown = new Redactor().statement(sql.replaceAll('SECRET', 'Zebra7Quartz'));
  expect(shown).toBe(sql.replaceAll('SECRET', '***'));
});

it('hides what a command repeats of its options and variables', () => {
  const redactor = new Redactor();
  const env = { API_TOKEN: 'abcd', VAULT: 'line1-Key\nline2-Key', SPACE: 'staging' };
  redactor.addCommand('stop --token Zebra7Quartz -n $SPACE "${VAULT}"', env);
  expect(redactor.text('bad: Zebra7Quartz abcd line2-Key in staging')).toBe(
    'bad: *** *** $VAULT in staging',
  );
});

it('changes only the prose of a report, and no name of a lock', () => {
  const redactor = new Redactor();
  redactor.addSettings({ API_TOKEN: 'Zebra7Quartz', LOCK_KEY: 'order:17' });
  const report = { id: 'Zebra7Quartz', all: [{ note: 'Zebra7Quartz holds order:17' }] };
  expect(redactor.report(report)).toEqual({ ...report, all: [{ note: '*** holds order:17' }] });
});

const user = { id: '7', granted: '2', email: 'anna@mail.example', pin: '4821', seed: 'JBSWY3DP' };

it.each([
  ['SELECT * FROM users WHERE granted > 1', {}],
  ["SELECT * /* email */ FROM users WHERE 'email' <> '' -- seed", {}],
  ['TABLE users', {}],
  ['SELECT * FROM users WHERE email IS NULL OR pin > 1', { pin: user.pin }],
  ['SELECT u.*, u."email" FROM users u', { email: user.email }],
  ['SELECT id, granted, extract(day FROM at) AS pin, * FROM users', { pin: user.pin }],
])('shows the text of only those columns that are asked for by: %s', (query, asked) => {
  const hidden = { ...user, email: '***', pin: '***', seed: '***' };
  expect(new Redactor().row(user, query)).toEqual({ ...hidden, ...asked });
});

it.each([
  ['SELECT a || b FROM u', '?column?', user.email, user.email],
  ['SELECT concat(a, b) FROM u', 'concat(a, b)', user.email, user.email],
  ['SELECT password_hash FROM u', 'password_hash', 'abc', '***'],
  ['SELECT * FROM sessions', 'id', 'Zebra7Quartz9', '***'],
  ['SELECT u FROM u', 'u', '(7,JBSWY3DP,"a b c")', '(7,***,***)'],
  ['SELECT to_json(u) FROM u', 'to_json', '{"id":7,"a":["JBSWY3DP"]}', '{"id":7,"a":["***"]}'],
  ['SELECT json_agg(email) AS e FROM u', 'e', `["${user.email}"]`, `["${user.email}"]`],
])('shows the result of %s', (query, column, value, shown) => {
  expect(new Redactor().row({ [column]: value }, query)).toEqual({ [column]: shown });
});

const key = 'q8Zr41XkPw07LmTe';

it.each([
  [key, key, 'everywhere'],
  [`https://hooks.example/T0/${key}`, key, 'everywhere'],
  [`-Dkey=${key} -Xmx1g`, key, 'everywhere'],
  [`/${key}+a/b=`, key, 'everywhere'],
  ['Hunter2024!', 'Hunter2024!', 'in output'],
  ['correct horse battery staple', 'correct horse battery staple', 'in output'],
  ['lock:nightly-billing-report', 'lock:nightly-billing-report', 'in output'],
  ['4829105738', '4829105738', 'in output'],
  ['production', 'production', 'nowhere'],
  ['nightly-report', 'nightly-report', 'nowhere'],
  ['/home/anna/shop-2', '/home/anna/shop-2', 'nowhere'],
  ['redis://cache-1.internal:6379/0', 'redis://cache-1.internal:6379/0', 'nowhere'],
  ['Build7Folder9Name3x', 'Build7Folder9Name3x', 'nowhere'],
])('of the setting %s, hides %s %s', (value, part, where) => {
  const redactor = new Redactor();
  redactor.addEnvironment({ ANY: value }, '/builds/Build7Folder9Name3x');
  const inMessage = where === 'everywhere' ? '***' : part;
  expect([redactor.text(part), redactor.message(part), redactor.report({ hint: part })]).toEqual([
    where === 'nowhere' ? part : '***',
    inMessage,
    { hint: inMessage },
  ]);
});

// In quadratic time, each of these would exceed the time limit.
it.each([
  ...[
    '{"url":"http://shop:8000/a"},',
    '://a:',
    '://a:b ',
    ':/',
    ':',
    ' ',
    'a',
    'a=',
    'token=',
    'eyJ',
  ],
  ...['pass', '--pass', ' -u =', 'mysql -', "Duplicate entry '", 'a:"', String.raw`a:\"\\`, '$1$'],
  ...['Key (', 'incorrect a', 'a|', '[', '(', '/*', 'a as '],
])('reads a long line of "%s"', (piece) => {
  const line = piece.repeat(200_000 / piece.length);
  const redactor = new Redactor();
  redactor.addEnvironment({ ANY: `@ ${line}` }, '/');
  redactor.addCommand(line);
  const texts = [redactor.text(`@ ${line} end`), redactor.command(`${line}@ end`)];
  expect(texts.map((text) => text.slice(-3))).toEqual(['end', 'end']);
  expect(redactor.row({ a: '1', b: line }, line)['a']).toBe('1');
});
