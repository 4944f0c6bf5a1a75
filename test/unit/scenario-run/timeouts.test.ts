import { expect, it } from 'vitest';
import {
  readScenarios,
  toScenario,
} from '../../../src/scenario-run/commands/run/scenario-files.ts';
import { withTimeoutsFor } from '../../../src/scenario-run/plan/timeouts.ts';
import { catalog } from '../../helpers/chaos.ts';

const text = `
version: 1
name: seconds
title: Timeouts in seconds
protocol: fenced
lock: { name: a, lease: 30s }
resource: { kind: orders }
workers: [A, B]
limits: { run: 25s, fault: 20s }
steps:
  - A: acquire
  - lose-replica: { worker: A, lifetime: 18s }
  - B: { do: acquire, wait: 12s }
    expect: { outcome: fail }
  - wait: { lock: absent, within: 15s }
  - B: { do: acquire, wait: 12s }
invariants: [fence-strictly-grows]
`;
const scenario = toScenario(catalog, text, 'seconds.yaml');

it('adds a failover and a rejoin for each server fault', () => {
  expect(withTimeoutsFor(scenario, 1000, catalog)).toMatchObject({
    limits: { runMs: 27_000, faultMs: 22_000 },
    steps: [{}, { lifetime: { addMs: 20_000 } }, {}, { within: { addMs: 15_000 } }, {}],
  });
});

it('changes nothing in the lab', () => {
  expect(withTimeoutsFor(scenario, 0, catalog)).toEqual(scenario);
});

it.each(['primary-lost-unreplicated', 'fence-survives-primary'])(
  'lets the lease of %s in `run core` outlast a failover',
  (name) => {
    const loss = readScenarios(catalog, ['core'], name)[0]?.scenario ?? expect.unreachable();
    expect(withTimeoutsFor(loss, 60_000, catalog).lock.leaseMs).toBe(150_000);
  },
);
