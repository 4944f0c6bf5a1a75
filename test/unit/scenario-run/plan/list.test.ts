/** Tests the scenario list and the requirements for built-in scenarios. */
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { listScenarios } from '../../../../src/scenario-run/plan/list.ts';
import { parseScenario } from '../../../../src/scenario-run/file/schema.ts';
import { policyWords } from '../../../../src/scenario-run/invariants/policy.ts';
import { invariantLevels } from '../../../../src/scenario-run/invariants/registry.ts';
import type { Scenario } from '../../../../src/chaos/model/scenario.ts';
import { mutationRoles } from '../../../../src/chaos/protocol/protocol.ts';
import { workerMutations } from '../../../../src/scenario-run/workers/worker-mutations.ts';
import { chaosSystems } from '../../../../src/systems/registry.ts';
import { catalog } from '../../../helpers/chaos.ts';

const folder = new URL('../../../../scenarios/', import.meta.url);
const files = readdirSync(folder).filter((name) => name.endsWith('.yaml'));
const textOf = (name: string): string => readFileSync(new URL(name, folder), 'utf8');

function scenario(name: string): Scenario {
  return parseScenario(textOf(`${name}.yaml`), `${name}.yaml`, invariantLevels, catalog);
}

async function listed(name: string) {
  const [one] = await listScenarios([scenario(name)], catalog);
  if (one === undefined) throw new Error(`${name} is not listed`);
  return one;
}

describe('listScenarios', () => {
  test('reports faults, controls and supported backends', async () => {
    expect(await listed('paused-holder-resumes')).toMatchObject({
      protocol: 'fenced',
      faults: ['pause'],
      controls: ['resource-accepts-any', 'release-without-owner-check'],
      lab: (await chaosSystems()).kinds,
      servers: 1,
    });
  });

  test('reports the servers that a scenario requires', async () => {
    const one = await listed('primary-lost-unreplicated');
    expect(one).toMatchObject({
      lab: ['redis', 'redis-sentinel', 'redis-cluster'],
      target: ['redis', 'redis-sentinel', 'redis-cluster'],
      servers: 3,
    });
    expect(await listed('key-evicted')).toMatchObject({ target: [] });
    const waiting = await listed('wait-confirmed-elsewhere');
    expect(waiting).toMatchObject({ servers: 3 });
  });

  test('reports the faults that require --allow on a target', async () => {
    const one = await listed('failover-clean');
    expect(one).toMatchObject({
      target: ['redis', 'redis-sentinel', 'redis-cluster'],
      allow: ['failover'],
    });
    expect(await listed('paused-holder-resumes')).toMatchObject({ allow: [] });
  });

  test('estimates a longer duration for a longer lease', async () => {
    const classic = scenario('paused-holder-resumes');
    const slow = { ...classic, lock: { ...classic.lock, leaseMs: 60_000 } };
    const [first, second] = await listScenarios([classic, slow], catalog);
    expect((second?.typicalMs ?? 0) - (first?.typicalMs ?? 0)).toBe(58_000);
  });
});

const shipped = files.map((file) => scenario(file.replace('.yaml', '')));
const redOf = ({ controls }: Scenario, role: string): readonly string[] =>
  controls
    .filter(({ mutate }) => mutate === role)
    .flatMap(({ expect: wanted }) => Object.keys(wanted).filter((id) => wanted[id] === 'violated'));

test.each([...mutationRoles, ...workerMutations])(
  'a built-in scenario detects the mutation %s',
  (role) => {
    expect(shipped.flatMap((one) => redOf(one, role))).not.toEqual([]);
  },
);

/**
 * Common lock protocol bugs, and the scenario that detects each in a control or its main execution.
 */
test.each([
  [
    'no owner check on release',
    'unlock-after-expiry',
    'release-without-owner-check',
    'no-foreign-release',
  ],
  [
    'no owner check on renewal',
    'renewals-queued',
    'renew-without-owner-check',
    'no-foreign-renewal',
  ],
  ['no fence', 'lost-update', undefined, 'last-update-kept'],
  [
    'a fence that does not grow',
    'fence-taken-early',
    'fence-does-not-grow',
    'fence-strictly-grows',
  ],
  ['> for >=', 'written-twice', 'resource-wants-greater', 'last-progress-kept'],
  [
    'a fence outside the atomic step',
    'fence-taken-early',
    'fence-outside-the-atomic-step',
    'fence-strictly-grows',
  ],
  ['a TTL lost on renewal', 'dies-after-renewal', 'renew-drops-ttl', 'progress'],
  ['check, then delete', 'check-then-delete', 'check-then-delete', 'no-foreign-release'],
  ['a renewal that re-creates', 'renewal-after-end', 'renew-re-creates', 'no-foreign-renewal'],
  ['SETNX, then EXPIRE', 'dies-while-acquiring', 'expiry-in-a-second-request', 'progress'],
  [
    'a fence counter lost on failover',
    'fence-lost-with-primary',
    undefined,
    'fence-strictly-grows',
  ],
])('%s is caught by %s', (_, name, role, invariant) => {
  const one = scenario(name);
  const red =
    role === undefined
      ? one.expect[invariant] === 'violated'
      : redOf(one, role).includes(invariant);
  expect(red).toBe(true);
});

test('each policy is violated by a control of a built-in scenario', () => {
  const red = shipped.flatMap(({ controls }) =>
    controls.flatMap(({ expect: wanted }) =>
      Object.keys(wanted).filter((id) => wanted[id] === 'violated'),
    ),
  );
  for (const word of policyWords) expect(red, word).toContain(`policy:${word}`);
  expect(red).toContain('fairness');
});

describe.each(files)('built-in scenario %s', (file) => {
  const text = textOf(file);
  const name = file.replace('.yaml', '');

  test('has at most 50 lines and starts with a two-line summary', () => {
    const lines = text.trimEnd().split('\n');
    const comment = lines.slice(
      0,
      lines.findIndex((line) => !line.startsWith('#')),
    );
    expect(lines.length).toBeLessThanOrEqual(50);
    expect(comment).toEqual([
      expect.stringMatching(/^# (?!Proves)/),
      expect.stringMatching(/^# Proves that /),
    ]);
  });

  test('matches its file name, runs in a lab and expects a violation', async () => {
    const parsed = scenario(name);
    expect(parsed.name).toBe(name);
    expect((await listed(name))[name === 'split-brain' ? 'target' : 'lab']).not.toEqual([]);
    const red = [parsed.expect, ...parsed.controls.map(({ expect: wanted }) => wanted)];
    expect(red.flatMap((wanted) => Object.values(wanted))).toContain('violated');
  });
});
