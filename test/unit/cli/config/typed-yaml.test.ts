/** Tests common variations and mistakes in YAML input. All file formats share the reader. */
import { expect, test } from 'vitest';
import { parseContexts } from '../../../../src/cli/config/contexts-schema.ts';
import { parseProfile } from '../../../../src/release-gate/file/profile-schema.ts';
import { parseWaivers } from '../../../../src/release-gate/file/waivers-schema.ts';

const file = (line: string): string =>
  `version: 1\ncontexts:\n  a:\n    target: redis://h\n    ${line}\n`;
const parse = (text: string): unknown => parseContexts(text, 'f');
const plain = file('production: true');

test('the version may be quoted', () => {
  expect(parse(plain.replace('1', '"1"'))).toEqual(parse(plain));
  expect(parseProfile('version: "1"\nlease: 2 sec', 'f', []).leaseMs).toBe(2000);
});

test.each(['', 'none'])('%j is an empty list', (word) => {
  expect(parseWaivers(`version: '1'\nwaivers: ${word}`, 'f', [], 0)).toEqual([]);
});

test.each([
  ['production: "true"', 'production: true'],
  ['chaos: Forbidden', 'chaos: forbidden'],
  ['patterns: lock:*', 'patterns: ["lock:*"]'],
])('%s means %s', (typed, exact) => {
  expect(parse(file(typed))).toEqual(parse(file(exact)));
});

function expectHint(text: string, hint: string): void {
  // With several errors, the hint is their count.
  expect(() => parse(text)).toThrow(
    expect.objectContaining({ hint: expect.stringContaining(hint) as string }) as Error,
  );
}

test.each([
  ['production: yes', 'write true', 'production: true'],
  ['production: "no"', 'write false', 'production: false'],
  ['production:', 'add a value', 'production: true'],
  ['patterns: [*lock]', 'in quotes', 'patterns: ["*lock"]'],
  ['patterns: [*]', 'in quotes', 'patterns: ["*"]'],
  ['patterns: a, b', '[FIRST, SECOND]', 'patterns: [a, b]'],
  ['username: 1.10', 'in quotes', 'username: "1.10"'],
  ['username: @ops', 'in quotes', 'username: "@ops"'],
  ['username: a: b', 'in quotes', 'username: "a: b"'],
  ['username: "a\\d"', 'single quotes', "username: 'a\\d'"],
  ['username:ops', 'a colon and a space', 'username: ops'],
])('the hint for %s fixes the error', (typed, hint, fixed) => {
  expectHint(file(typed), hint);
  expect(() => parse(file(fixed))).not.toThrow();
});

test.each([
  ['tabs', plain.replaceAll('  ', '\t')],
  ['ordinary spaces', plain.replaceAll('  ', '\u00a0\u00a0')],
  ['ordinary spaces', plain.replace(' ', '\u00a0')],
  ['line endings', plain.replaceAll('\n', '\r')],
  ['fence', `\`\`\`yaml\n${plain}\`\`\`\n`],
])('a badly pasted file gets one error that mentions %s', (hint, text) => {
  expectHint(text, hint);
});

test('a file with thousands of unknown keys gets a short error', () => {
  const keys = Array.from({ length: 26_000 }, (_, at) => `k${at}: 1\n`).join('');
  expectHint(plain + keys, '26000 errors, of which 50 are listed');
});

test('a repeated key is reported at its second place', () => {
  expect(() => parse(`${plain}    production: false\n`)).toThrow('f:6:5: duplicate key');
});
