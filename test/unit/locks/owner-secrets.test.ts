import { expect, test } from 'vitest';
import { stringToText } from '../../../src/base/domain/text.ts';
import { maskSecrets } from '../../../src/locks/owner-secrets.ts';

test.each([
  '{"password": "a \\" hunter22", "host": "web-3"}',
  JSON.stringify({ args: '{"apiKey":"hunter22"}', host: 'web-3' }),
  "{'db_secret': 'hunter22', 'host': 'web-3'}",
  'postgres://app:p@hunter22@web-3/jobs',
  'web-3 password=hunter22',
  'https://web-3/a?sig=hunter22&b=1',
  'web-3 Authorization: Bearer hunter22',
  'web-3:eyJhbGciOiJIUzI1.eyJzdWIiOiIx.hunter22',
])('masks the secret in %s, and keeps owners distinct', (owner) => {
  const masked = maskSecrets(stringToText(owner));
  expect(masked).not.toContain('hunter');
  expect(masked).toContain('web-3');
  expect(maskSecrets(masked)).toBe(masked);
  expect(maskSecrets(stringToText(owner.replace('22', '23')))).not.toBe(masked);
});

test.each([
  '{"token":"7a02be10c4d14f6b","password":""}',
  'reset-password:4711@web-3',
  'http://web-3:8200/',
  '{"url":"http://web-3:8200","by":"ops@web-3"}',
  'q0Zl5mJ1c9TkXw3uVb7RAg==',
])('keeps %s', (owner) => {
  expect(maskSecrets(owner)).toBe(owner);
});

test('huge owners are cut, and stay different', () => {
  const [first = '', second] = ['a', 'b'].map((end) => maskSecrets('x'.repeat(1_000_000) + end));
  expect(first.length).toBeLessThan(300);
  expect(first).not.toBe(second);
  expect(maskSecrets(first)).toBe(first);
});
