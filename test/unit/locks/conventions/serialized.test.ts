/** An owner value is classified by its payload, regardless of the serializer. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { serialize } from 'node:v8';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { weakness } from '../../../../src/locks/conventions/owner-shape.ts';
import { bytesToText } from '../../../../src/base/domain/text.ts';

const isDistinct = (bytes: Buffer): boolean => weakness(bytesToText(bytes)) === undefined;
const size = (text: string, plus = 0): string => String.fromCharCode(text.length + plus);
const java = (text: string): string => `\xac\xed\x00\x05t\x00${size(text)}${text}`;

const serializers: Readonly<Record<string, (text: string) => string>> = {
  java,
  'base64 Java': (text) => btoa(java(text)),
  pickle: (text) => `\x80\x02X${size(text)}\0\0\0${text}q\0.`,
  marshal: (text) => `\x04\x08I"${size(text, 5)}${text}\x06:\x06ET`,
  php: (text) => `s:${text.length}:"${text}";`,
  igbinary: (text) => `\0\0\0\x02\x11${size(text)}${text}`,
  dotnet: (text) =>
    `\0\x01\0\0\0\xff\xff\xff\xff\x01\0\0\0\0\0\0\0\x06\x01\0\0\0${size(text)}${text}\x0b`,
  erlang: (text) => `\x83m\0\0\0${size(text)}${text}`,
  gob: (text) => `${size(text, 3)}\x0c\0${size(text)}${text}`,
  messagePack: (text) => `\xd9${size(text)}${text}`,
  json: (text) => JSON.stringify(text),
  utf16: (text) => Buffer.from(text, 'utf16le').toString('latin1'),
  v8: (text) => serialize(text).toString('latin1'),
};

test.each(Object.entries(serializers))('a string in %s', (_, wrap) => {
  const tokens = ['7ad81cb1-94c7-4371-9fe1-05849cad3f8e', 'b005bbf745c0021cd4492fa2205a3c7e'];
  const constants = ['locked', '1', 'payment-service', '1796181887309123456', 'IN_PROGRESS'];
  const passed = [...tokens, ...constants].filter((text) =>
    isDistinct(Buffer.from(wrap(text), 'latin1')),
  );
  expect(passed).toEqual(tokens);
});

const fixture = z.object({ format: z.string(), distinct: z.boolean(), hex: z.string() });
const fixtures = readFileSync(
  new URL('../../../fixtures/serialized-owners.jsonl', import.meta.url),
  'utf8',
)
  .trim()
  .split('\n')
  .map((line) => fixture.parse(JSON.parse(line)));

test.each(fixtures)('$format: distinct is $distinct', ({ hex, distinct }) => {
  expect(isDistinct(Buffer.from(hex, 'hex'))).toBe(distinct);
});

test('raw random 16-byte tokens are rarely mistaken for constants', () => {
  const tokens = Array.from({ length: 5000 }, (_, seed) =>
    createHash('md5').update(String(seed)).digest(),
  );
  expect(tokens.filter((token) => !isDistinct(token)).length).toBeLessThan(10);
});
