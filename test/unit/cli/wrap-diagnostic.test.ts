import { expect, test } from 'vitest';
import { wrapDiagnostic } from '../../../src/cli/wrap-diagnostic.ts';

test('wraps the message and its hint without losing a word', () => {
  const text = `fencepost: ${'a long message '.repeat(9)}end\n  ${'a long hint '.repeat(9)}end\n`;
  const wrapped = wrapDiagnostic(text, 40);
  expect(wrapped.split('\n').filter((line) => line.length > 40)).toEqual([]);
  expect(wrapped.replaceAll('\n    ', ' ')).toBe(text);
});

test.each([
  'fencepost ls --target redis://redis.example.com:6379 --state no-ttl',
  '`fencepost lab up redis --members 3`',
  '"a lock name  with several spaces"',
])('keeps %s on one line', (whole) => {
  expect(
    wrapDiagnostic(`fencepost: failed\n  to continue from here, use: ${whole}\n`, 40),
  ).toContain(whole);
});

test('does not change a progress line', () => {
  const text = `\r${'reading locks '.repeat(9)}`;
  expect(wrapDiagnostic(text, 40)).toBe(text);
});
