/** Tests key templates: literal text and placeholders, matched in one pass. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  fillTemplate,
  matchTemplate,
  parseTemplate,
  type Template,
} from '../../../../../src/locks/conventions/custom/template.ts';
import { bytesToText, parseText } from '../../../../../src/base/domain/text.ts';

function template(text: string): Template {
  const parsed = parseTemplate(text);
  if (!parsed.ok) throw new Error(parsed.why);
  return parsed.template;
}

function match(pattern: string, text: string): Record<string, string> | undefined {
  const found = matchTemplate(template(pattern), parseText(text));
  return found && Object.fromEntries(found);
}

describe('a template', () => {
  test.each([
    ['acme:<name>:lock', 'acme:orders:lock', { name: 'orders' }],
    ['acme:<name>:lock', 'acme:a:lock:lock', { name: 'a:lock' }],
    ['<host>:<pid>:<owner>', 'h1:42:a:b', { host: 'h1', pid: '42', owner: 'a:b' }],
    ['cron-leader', 'cron-leader', {}],
    ['job:{<name>}', 'job:{a}', { name: 'a' }],
    ['<<name>'.replace('<<', '\\<<'), '<x', { name: 'x' }],
  ])('"%s" matches "%s"', (pattern, text, captures) => {
    expect(match(pattern, text)).toEqual(captures);
  });

  test.each([
    ['acme:<name>:lock', 'acme::lock'],
    ['acme:<name>:lock', 'acme:orders:lock2'],
    ['acme:<name>:lock', 'ACME:orders:lock'],
    ['<a>-<b>-<c>', 'x-y'],
    ['cron-leader', 'cron-leader2'],
  ])('"%s" does not match "%s"', (pattern, text) => {
    expect(match(pattern, text)).toBeUndefined();
  });

  test.each([
    ['a<b', 'a placeholder is missing its closing ">"; write a literal "<" as "\\<"'],
    ['<Name>', 'is not a valid placeholder'],
    ['<a><b>', 'are adjacent'],
    ['<a>-<a>', 'appears twice; rename one'],
    ['<>', 'is not a valid placeholder'],
  ])('"%s" is rejected: %s', (pattern, why) => {
    expect(parseTemplate(pattern)).toMatchObject({
      ok: false,
      why: expect.stringContaining(why) as string,
    });
  });

  test('round-trips values that contain no separator', () => {
    const word = fc.stringMatching(/^[a-z0-9\n\\]{1,12}$/).map(parseText);
    fc.assert(
      fc.property(word, word, (a, b) => {
        const pattern = template('x/<a>|<b>/y');
        const captures = new Map(Object.entries({ a, b }));
        const text = fillTemplate(pattern, captures);
        expect(text && matchTemplate(pattern, text)).toEqual(captures);
      }),
    );
  });

  test('never throws on arbitrary input and handles long adversarial input quickly', () => {
    const bytes = fc.uint8Array({ maxLength: 40 }).map(bytesToText);
    fc.assert(
      fc.property(fc.string(), bytes, (pattern, text) => {
        const parsed = parseTemplate(pattern);
        if (parsed.ok) matchTemplate(parsed.template, text);
      }),
    );
    const many = template(`${Array.from({ length: 50 }, (_, at) => `<c${at}>a`).join('')}b`);
    expect(matchTemplate(many, parseText('a'.repeat(500_000)))).toBeUndefined();
  }, 20_000);
});
