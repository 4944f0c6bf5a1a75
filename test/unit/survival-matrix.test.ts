/** Checks that docs/results/which-lock-survives-what.md lists every scenario and agrees with its file. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { onColumn } from '../../src/scenario-run/plan/cells.ts';
import type { MatrixColumn } from '../../src/scenario-run/plan/plan.ts';
import { parseScenario } from '../../src/scenario-run/file/schema.ts';
import { invariantLevels } from '../../src/scenario-run/invariants/registry.ts';
import { UsageError } from '../../src/base/domain/errors.ts';
import { textOf } from '../helpers/documents.ts';
import { chaosSystems } from '../../src/systems/registry.ts';
import { catalog } from '../helpers/chaos.ts';
import { allPermissions } from '../../src/chaos/drivers/live-permissions.ts';
import { serverFaultsOf } from '../../src/scenario-run/plan/require-faults.ts';

const root = new URL('../../', import.meta.url);
const columns: readonly MatrixColumn[] = [
  ...(await chaosSystems()).kinds.map((kind) => ({ name: kind, kind, protocol: undefined })),
  { name: 'none', kind: 'sql', protocol: 'none' },
];

/** Returns the documented marks by scenario and column. */
function tabled(): Map<string, ReadonlyMap<string, string>> {
  const text = textOf('docs/results/which-lock-survives-what.md');
  const rows = [...text.matchAll(/^\|(.*)\|$/gm)].map(([, text = '']) =>
    text.split('|').map((cell) => cell.trim()),
  );
  const names = rows.find(([first]) => first === 'scenario')?.slice(2) ?? [];
  const passing = [...text.matchAll(/^- \*\*(.*):\*\* (.*)/gm)].flatMap(
    ([, systems = '', list = '']) => {
      const marks = names.map((name) => (systems.split(', ').includes(name) ? '✓' : '–'));
      return list.split(', ').map((scenario) => [scenario, '', ...marks]);
    },
  );
  return new Map(
    [...rows, ...passing]
      .filter(([first = '']) => first.startsWith('`'))
      .map(([first = '', , ...marks]) => [
        first.replaceAll('`', ''),
        new Map(names.map((name, at) => [name, marks[at] ?? ''])),
      ]),
  );
}

const files = readdirSync(new URL('scenarios/', root)).filter((name) => name.endsWith('.yaml'));

test('the tables have the correct mark for every scenario and column', async () => {
  const expected = new Map<string, ReadonlyMap<string, string>>();
  for (const file of files) {
    const text = readFileSync(new URL(`scenarios/${file}`, root), 'utf8');
    const scenario = parseScenario(text, file, invariantLevels, catalog);
    // The lab has no partitions.
    const live = text.includes('- partition:') ? allPermissions : undefined;
    const marks = new Map<string, string>();
    for (const column of columns) {
      const chosen = await onColumn(scenario, column, { catalog, live });
      const breaks =
        'scenario' in chosen && Object.values(chosen.scenario.expect).includes('violated');
      marks.set(column.name, chosen instanceof UsageError ? '–' : breaks ? '✗' : '✓');
    }
    // The page shows the results on Linux.
    const isUnsupported = process.platform !== 'linux' && text.includes('server-clock-jump');
    expected.set(scenario.name, (isUnsupported ? tabled().get(scenario.name) : undefined) ?? marks);
  }
  expect(tabled()).toEqual(expected);
});

test('each server fault that a lock survives is named with its scenario', () => {
  const [, section = ''] = textOf('docs/results/which-lock-survives-what.md').split(
    '## What was injected',
  );
  for (const [name, marks] of tabled()) {
    if (![...marks.values()].includes('✓')) continue;
    const text = readFileSync(new URL(`scenarios/${name}.yaml`, root), 'utf8');
    const row = section.split('\n').find((line) => line.includes(`\`${name}\``)) ?? '';
    for (const fault of serverFaultsOf(
      parseScenario(text, name, invariantLevels, catalog),
      catalog,
    ))
      expect(row, name).toContain(`\`${fault}\``);
  }
});
