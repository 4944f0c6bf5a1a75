import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { sectionOf } from '../../../helpers/documents.ts';
import { catalog } from '../../../helpers/chaos.ts';

const root = new URL('../../../../', import.meta.url);
const rows = sectionOf('docs/reference/writing-scenarios.md', 'Faults').matchAll(
  /^\| `([\w-]+)` +\| .*\| (.*) \|$/gm,
);

test('the manual lists every fault and names only existing scenarios', () => {
  const table = [...rows];
  expect(table.map(([, name]) => name).sort()).toEqual([...catalog.faultNames].sort());
  const scenarios = table.flatMap(([, , cell = '']) => [...cell.matchAll(/`([\w-]+)`/g)]);
  for (const [, name] of scenarios) {
    expect(existsSync(new URL(`scenarios/${name ?? ''}.yaml`, root)), name).toBe(true);
  }
});

test('every fault is used by a built-in scenario', () => {
  const folder = new URL('scenarios/', root);
  const texts = readdirSync(folder)
    .filter((name) => name.endsWith('.yaml'))
    .map((name) => readFileSync(new URL(name, folder), 'utf8'));
  const isPlayed = (fault: string): boolean =>
    texts.some((text) => new RegExp(`^  - ${fault}:`, 'm').test(text));
  expect(catalog.faultNames.filter((name) => !isPlayed(name))).toEqual([]);
});
