import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { weakness } from '../../../../src/locks/conventions/owner-shape.ts';

test.each(['base64url', 'base64', 'hex'] as const)('16 random bytes in %s are a token', (form) => {
  const tokens = Array.from({ length: 2000 }, (_, seed) =>
    createHash('md5').update(String(seed)).digest(form),
  );
  expect(tokens.filter((token) => weakness(stringToText(token)) !== undefined)).toEqual([]);
});

test.each([
  'app-7d4b9c6f5-x2x9z',
  'billing-worker-7d4b9c6f5-x2x9z',
  'Billing-Worker-Production-EU',
  'Order-Service-Node-01-West',
  'Billing-Worker-Staging',
])('%s is a name', (name) => {
  expect(weakness(stringToText(name))).toBe('looks like a name');
});
