/** What is specific to a system is a trait of its adapter. */
import { expect, test } from 'vitest';
import { systems, targetKinds } from '../../src/systems/registry.ts';
import { filesBelow } from '../helpers/declarations.ts';

// `sql` also names a kind of invariant, of step and of resource.
const names = [...systems.map(({ id }) => id), ...targetKinds(), 'mariadb', 'valkey'].filter(
  (name) => name !== 'sql',
);
const word = `(?:${names.join('|')})`;
const name = `'${word}-?'`;
const comparison = new RegExp(
  [
    `[=!]==\\s*${name}`,
    `${name}\\s*[=!]==`,
    `case ${name}`,
    `\\.(?:includes|has|startsWith|endsWith|indexOf)\\(\\s*${name}`,
    `${name}[^\\]\\n]*\\]\\)?\\.(?:includes|has|some)\\(`,
    // A pattern that matches whole names.
    `/\\^(?:\\(\\?:)?(?:[\\w-]+\\|)*${word}(?:\\|[\\w-]+)*\\)?\\$/`,
  ].join('|'),
  'g',
);

test.each([
  "kind === 'redis'",
  "'etcd' !== kind",
  "case 'zookeeper':",
  "kind.startsWith('redis-')",
  "['postgres', other].includes(kind)",
  '/^(?:etcd|other)$/.test(kind)',
])('%s counts as a comparison', (code) => {
  expect(code.match(comparison)).toHaveLength(1);
});

test('no file outside src/systems compares the name of a system', () => {
  const files = [...filesBelow('src', /\.ts$/)].filter(([file]) => !/(?:^|\/)systems\//.test(file));
  expect(files.length).toBeGreaterThan(500);
  expect(
    files.flatMap(([file, text]) =>
      (text.match(comparison) ?? []).map((code) => `${file}: ${code}`),
    ),
  ).toEqual([]);
});
