/** Tests the detection of text encodings and the rejection of unsupported files. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { systemReason } from '../../../../../src/base/domain/errors.ts';
import {
  maxYamlBytes,
  readText,
  readTextSync,
} from '../../../../../src/base/platform/files/bounded-text.ts';
import { replaceFile } from '../../../../../src/base/platform/files/replace-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'fencepost-text-'));
const file = join(folder, 'config.yaml');
const text = 'title: Übergabe\nlock: заказ\n';

afterAll(() => {
  rmSync(folder, { recursive: true });
});

const bigEndian = (words: string): Buffer => Buffer.from(words, 'utf16le').swap16();

describe.each([
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${text}`)],
  ['UTF-16, as Windows writes it', Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ['UTF-16 the other way round', bigEndian(`\uFEFF${text}`)],
])('%s', (_, bytes) => {
  test('is decoded without the byte order mark', async () => {
    writeFileSync(file, bytes);
    expect(readTextSync(file, 1000)).toBe(text);
    expect(await readText(file, 1000)).toBe(text);
  });
});

test.each([
  ['in a line', 'title: a\ntitle: \u00dcbergabe\nlock: b\n', 2],
  ['in the last line, which has no end', 'title: a\nlock: \u00fc', 2],
])('rejects invalid UTF-8 %s', (_, words, line) => {
  writeFileSync(file, Buffer.from(words, 'latin1'));
  expect(reasonOf(() => readTextSync(file, 1000))).toBe(
    `line ${line} is not UTF-8: save the file as UTF-8`,
  );
});

test('replaceFile leaves a file with invalid UTF-8 unchanged', async () => {
  const bytes = Buffer.from('user: inspekt\u00f6r\n', 'latin1');
  writeFileSync(file, bytes);
  await expect(replaceFile(file, (before = '') => `${before}more: 1\n`)).rejects.toThrow('line 1');
  expect(readFileSync(file)).toEqual(bytes);
});

test.each([
  [2 ** 20, '1 MiB'],
  [maxYamlBytes, '256 KiB'],
])('reads %i bytes, and rejects one more', async (maxBytes, limit) => {
  writeFileSync(file, 'a'.repeat(maxBytes));
  expect(readTextSync(file, maxBytes)).toHaveLength(maxBytes);
  expect(await readText(file, maxBytes)).toHaveLength(maxBytes);
  writeFileSync(file, 'a'.repeat(maxBytes + 1));
  expect(reasonOf(() => readTextSync(file, maxBytes))).toBe(`it is larger than ${limit}`);
  await expect(readText(file, maxBytes)).rejects.toThrow(`it is larger than ${limit}`);
});

function reasonOf(act: () => unknown): string {
  try {
    act();
  } catch (error) {
    return systemReason(error);
  }
  return '';
}
