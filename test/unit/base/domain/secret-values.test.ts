import { expect, test } from 'vitest';
import { maskOf } from '../../../../src/base/domain/secret-values.ts';

const secret = Buffer.from('{"password":"hunter2"}');

test.each([
  secret.toString(),
  secret.toString('base64'),
  `\\x${secret.toString('hex')}`,
  JSON.stringify({ body: secret.toString('base64url') }),
  Buffer.from(secret.toString('base64')).toString('hex'),
  'https://files.example.com/a.csv?sv=2022&sig=abc%2B',
  '{"url":"https:\\/\\/example.com\\/a?s=4f6b7a02be10c4d14f6b"}',
  'https://hooks.example.com/services/T0/B0/abcdefghijklmnopqrstuvwx',
  'amqp://app:hunter2@queue',
])('hides %s', (value) => {
  expect(maskOf('args', value)).toBe('***');
});

test.each([
  'worker-3:4121',
  '3f2b8c1e-5a7d-4e9f-b1c3-7d6e5f4a3b2c',
  'https://example.com/feed?page=2',
  '{"report":17}',
])('prints %s', (value) => {
  expect(maskOf('lock_token', value)).toBeUndefined();
});
