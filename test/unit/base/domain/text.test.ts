import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { bytesToText, parseText, textToBytes } from '../../../../src/base/domain/text.ts';

describe('server bytes as text', () => {
  test('every byte string round-trips through text', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        expect(textToBytes(bytesToText(bytes))).toEqual(bytes);
      }),
    );
  });

  test('escapes control characters, line breaks and bidirectional overrides', () => {
    const hostile = new TextEncoder().encode('a\n\u001b[31mred\u202e\u2028');
    expect(bytesToText(hostile)).toBe('a\\n\\x1b[31mred\\u{202e}\\u{2028}');
  });

  test('escapes invalid UTF-8 byte by byte', () => {
    expect(bytesToText(Uint8Array.of(0x6c, 0xff, 0x6b, 0xc3))).toBe('l\\xffk\\xc3');
  });

  test('a displayed name parses back to the same name', () => {
    expect(parseText('l\\xffk')).toBe('l\\xffk');
    expect(parseText('back\\slash')).toBe('back\\\\slash');
  });
});
