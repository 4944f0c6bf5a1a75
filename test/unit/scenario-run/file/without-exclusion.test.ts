/** Tests scenario selection for protocols without mutual exclusion. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { chooseCells } from '../../../../src/scenario-run/plan/cells.ts';
import { parseScenario } from '../../../../src/scenario-run/file/schema.ts';
import { invariantLevels } from '../../../../src/scenario-run/invariants/registry.ts';
import type { Scenario } from '../../../../src/chaos/model/scenario.ts';
import { catalog } from '../../../helpers/chaos.ts';

function shipped(name: string): Scenario {
  const file = new URL(`../../../../scenarios/${name}.yaml`, import.meta.url);
  return parseScenario(readFileSync(file, 'utf8'), `${name}.yaml`, invariantLevels, catalog);
}

const none = { name: 'none', kind: 'sql', protocol: 'none' } as const;
const chosen = (name: string) =>
  chooseCells({ catalog, scenarios: [shipped(name)], columns: [none], repeat: 1 });

test('a scenario is skipped on backends that its custom worker does not support', async () => {
  const columns = (['redis', 'redis-sentinel'] as const).map((kind) => ({
    ...{ name: kind, kind },
    protocol: undefined,
  }));
  const scenarios = [shipped('redis-py-paused-holder')];
  const { cells, notApplicable } = await chooseCells({ catalog, scenarios, columns, repeat: 1 });
  expect(cells.map(({ column }) => column.name)).toEqual(['redis']);
  expect(notApplicable[0]?.reason).toContain('does not support redis-sentinel');
});

describe('a scenario on the column without a lock', () => {
  test('checks business invariants and only reports mutual exclusion', async () => {
    const { cells } = await chosen('paused-holder-resumes');
    const names = (list: Scenario['invariants'] = []) => list.map(({ name }) => name);
    expect(names(cells[0]?.scenario.invariants)).not.toContain('mutual-exclusion');
    expect(names(cells[0]?.scenario.invariants)).toContain('order-closed-once');
    expect(names(cells[0]?.scenario.reportOnly)).toContain('mutual-exclusion');
  });

  test.each([
    ['busy-skipped', 'expects a worker to be blocked'],
    ['opposite-order', 'expects a worker to be blocked'],
    ['reply-lost', 'expects a worker to be blocked'],
    ['too-late-to-begin', 'it tests a long wait'],
    ['retry-herd', 'this fault requires a lock that can refuse an acquire'],
    ['wait-confirmed-elsewhere', 'no primary with replicas'],
    ['redis-py-paused-holder', 'does not support sql'],
  ])('is rejected if it requires a lock: %s', async (name, why) => {
    await expect(chosen(name)).rejects.toThrow(why);
  });
});
