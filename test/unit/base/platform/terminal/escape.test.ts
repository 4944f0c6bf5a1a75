import { execFileSync } from 'node:child_process';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { redactSecrets } from '../../../../../src/base/domain/redact.ts';
import { printable, shellQuote } from '../../../../../src/base/platform/terminal/escape.ts';

describe('untrusted text', () => {
  test('escapes control and bidirectional characters but keeps line breaks', () => {
    expect(printable('a\nb\u001b[31m\u202e\u2028')).toBe('a\nb\\x1b[31m\\u{202e}\\u{2028}');
  });

  test('redacts a URL password that contains special characters', () => {
    for (const password of [
      'plain',
      'with/slash',
      'with#hash?',
      'with@at',
      'with:colon',
      'with space',
      'p 34@5',
    ]) {
      const text = redactSecrets(`cannot open redis://me:${password}@host:6379/0: refused`);
      expect(text).toBe('cannot open redis://me:***@host:6379/0: refused');
    }
  });

  test('leaves a URL without credentials unchanged', () => {
    expect(redactSecrets('redis://host:6379/0 and me@home')).toBe(
      'redis://host:6379/0 and me@home',
    );
  });
});

describe('shellQuote', () => {
  test('a plain word needs no quotes', () => {
    expect(shellQuote('orders:42')).toBe('orders:42');
  });

  test('a shell reads back exactly the argument that was quoted', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'grapheme', minLength: 1 }), (argument) => {
        fc.pre(!argument.includes('\0'));
        const said = execFileSync('sh', ['-c', `printf %s ${shellQuote(argument)}`]);
        expect(said.toString('utf8')).toBe(argument);
      }),
      { numRuns: 40 },
    );
  });
});
