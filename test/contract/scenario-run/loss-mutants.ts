/** Loss faults with broken injectors. The evidence of a full run must expose each one. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { labDriver } from '../../../src/chaos/drivers/lab.ts';
import { createCrash } from '../../../src/scenario-run/faults/crash.ts';
import { createFailover } from '../../../src/systems/redis/faults/failover.ts';
import type { Fault } from '../../../src/scenario-run/faults/fault.ts';
import { createHoldReplication } from '../../../src/systems/redis/faults/hold-replication.ts';
import { createLosePrimary } from '../../../src/systems/redis/faults/lose-primary.ts';
import { createMigrateSlot } from '../../../src/systems/redis/faults/migrate-slot.ts';
import { createRestartOlder } from '../../../src/systems/redis/faults/restart-older.ts';
import type { TargetKind } from '../../../src/domain/target.ts';
import { runShipped } from './run-classic.ts';
import { catalog } from '../../helpers/chaos.ts';
import { labRecipe } from '../../../src/systems/registry.ts';

const nothing = (): Promise<void> => Promise.resolve();
const impatientMs = 1500;
const unreplicated = 'primary-lost-unreplicated';

interface Mutant {
  readonly wrong: string;
  readonly fault: Fault;
  readonly scenario: string;
  readonly kind: TargetKind;
  /** The problem that the run must report. */
  readonly told: RegExp;
}

const mutants: readonly Mutant[] = [
  {
    wrong: 'holds nothing',
    fault: createHoldReplication({ cut: () => undefined }),
    scenario: unreplicated,
    kind: 'redis',
    told: /A-hold-replication.*0 and 0 bytes dropped/,
  },
  {
    wrong: 'cuts the other way',
    fault: createHoldReplication({
      cut(proxy) {
        proxy.cut('to-server');
      },
    }),
    scenario: unreplicated,
    kind: 'redis',
    told: /A-hold-replication.*0 and 0 bytes dropped/,
  },
  {
    wrong: 'refuses no replica of a Cluster',
    fault: createHoldReplication({ refuse: nothing }),
    scenario: unreplicated,
    kind: 'redis-cluster',
    told: /A-hold-replication.*link of node-\d to node-\d up/,
  },
  {
    wrong: 'kills no primary of a Cluster',
    fault: createLosePrimary(nothing),
    scenario: unreplicated,
    kind: 'redis-cluster',
    told: /A-lose-primary.*node-\d still accepts connections/,
  },
  {
    wrong: 'fails over nothing',
    fault: createFailover(nothing, impatientMs),
    scenario: 'failover-clean',
    kind: 'redis-cluster',
    told: /node-\d did not hand over within 1500 ms/,
  },
  {
    wrong: 'moves no slot',
    fault: createMigrateSlot(nothing),
    scenario: 'slot-migrates',
    kind: 'redis-cluster',
    told: /A-migrate-slot.*stays at node-\d/,
  },
  {
    wrong: 'starts it again with all its data',
    fault: createRestartOlder(() => 0),
    scenario: 'append-tail-lost',
    kind: 'redis',
    told: /A-restart-older.*0 bytes of data lost/,
  },
  {
    wrong: 'crashes nobody',
    fault: createCrash(() => Promise.resolve(true), impatientMs),
    scenario: 'commit-before-crash',
    kind: 'redis',
    told: /A-crash.*still running after 1500 ms/,
  },
  {
    wrong: 'stops instead of killing',
    fault: createCrash((worker) => worker.signal('SIGSTOP'), impatientMs),
    scenario: 'commit-before-crash',
    kind: 'redis',
    told: /A-crash.*still running after 1500 ms/,
  },
];

/** Registers a test for each mutant of this target kind. */
export function describeLossMutants(kind: TargetKind): void {
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'fencepost-loss-mutants-'));
  });
  afterAll(() => {
    rmSync(folder, { recursive: true });
  });

  test.each(mutants.filter((mutant) => mutant.kind === kind))(
    '$fault.name that $wrong is caught: inconclusive',
    async ({ fault, scenario, told }) => {
      const driver = labDriver(catalog, labRecipe, process.env);
      const faults = (name: string): Fault | undefined =>
        name === fault.name ? fault : catalog.findFault(name);
      const cell = await runShipped(scenario, { kind, driver, folder }, faults);
      expect(cell.outcome).toBe('inconclusive');
      expect(cell.problems.join('\n')).toMatch(told);
    },
  );
}
