/** Faults with broken injectors. The evidence of a whole run must expose each one. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { labDriver } from '../../../src/chaos/drivers/lab.ts';
import type { CellReport } from '../../../src/chaos/model/run-report.ts';
import type { TargetKind } from '../../../src/base/domain/target.ts';
import { createCrash } from '../../../src/scenario-run/faults/crash.ts';
import type { Fault } from '../../../src/scenario-run/faults/fault.ts';
import { createPause } from '../../../src/scenario-run/faults/pause.ts';
import { failover } from '../../../src/systems/redis/faults/failover.ts';
import { holdReplication } from '../../../src/systems/redis/faults/hold-replication.ts';
import { createMigrateSlot } from '../../../src/systems/redis/faults/migrate-slot.ts';
import { createRestartOlder } from '../../../src/systems/redis/faults/restart-older.ts';
import { labRecipe } from '../../../src/systems/registry.ts';
import { runShipped, runClassic } from '../../contract/scenario-run/run-classic.ts';
import { catalog } from '../../helpers/chaos.ts';
import { describeConcurrently } from '../../helpers/concurrent-suites.ts';
import { useLab } from '../../helpers/servers.ts';
import { withIdle } from '../../contract/scenario-run/faults/server-faults.ts';
import { crashPrimary } from '../../../src/systems/redis/faults/crash-primary.ts';
import { freezePrimary } from '../../../src/systems/redis/faults/freeze-primary.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-mutants-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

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
    wrong: 'freezes nothing',
    fault: withIdle(holdReplication, ['freeze', 'thaw']),
    scenario: unreplicated,
    kind: 'redis',
    told: /A-hold-replication.*writes to 2 of 2 replicas/,
  },
  {
    wrong: 'kills nothing',
    fault: withIdle(crashPrimary, ['kill']),
    scenario: 'primary-crashes',
    kind: 'redis-cluster',
    told: /node-\d still answers/,
  },
  {
    wrong: 'freezes nothing',
    fault: withIdle(freezePrimary, ['freeze']),
    scenario: 'primary-frozen',
    kind: 'redis-cluster',
    told: /not led to a new primary/,
  },
  {
    wrong: 'fails over nothing',
    fault: withIdle(failover, ['failover']),
    scenario: 'failover-clean',
    kind: 'redis-cluster',
    told: /not led to a new primary/,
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

describeConcurrently('a pause injector', () => {
  const server = useLab({ system: 'redis' });

  const runWith = (pause: Fault): Promise<CellReport> =>
    runClassic(server.target, folder, (name) =>
      name === 'pause' ? pause : catalog.findFault(name),
    );

  test('that stops nothing is detected before the next step', async () => {
    const cell = await runWith(createPause(() => Promise.resolve(true)));
    expect(cell.outcome).toBe('inconclusive');
    expect(cell.problems.join('\n')).toContain('0 of 1 process stopped (process state T)');
    expect(cell.main?.steps.find(({ id }) => id === 'wait-absent')?.status).toBe('not-reached');
  });

  test('that resumes early makes the run inconclusive', async () => {
    const pause = createPause(async (worker, name) => {
      const sent = await worker.signal(name);
      if (name === 'SIGSTOP') setTimeout(() => void worker.signal('SIGCONT'), 200);
      return sent;
    });
    const cell = await runWith(pause);
    expect(cell.outcome).toBe('inconclusive');
    expect(cell.problems.join('\n')).toContain('fault pause (A-pause) is not proven');
  });

  test('that resumes briefly is detected by the heartbeats', async () => {
    const pause = createPause(async (worker, name) => {
      const sent = await worker.signal(name);
      if (name === 'SIGSTOP') {
        setTimeout(() => void worker.signal('SIGCONT'), 500);
        setTimeout(() => void worker.signal('SIGSTOP'), 900);
      }
      return sent;
    });
    const cell = await runWith(pause);
    expect(cell.outcome).toBe('inconclusive');
    const evidence = cell.main?.faults.find(({ fault }) => fault === 'pause')?.evidence ?? [];
    expect(evidence.filter(({ holds }) => !holds).map(({ source }) => source)).toContain(
      'heartbeats',
    );
  });

  test('that never resumes is detected, and the stopped worker is killed', async () => {
    let pid: number | undefined;
    const pause = createPause((worker, name) => {
      pid = worker.group.pid;
      return name === 'SIGSTOP' ? worker.signal(name) : Promise.resolve(true);
    });
    const cell = await runWith(pause);
    expect(cell.outcome).toBe('inconclusive');
    expect(pid).toBeDefined();
    expect(() => process.kill(pid ?? 0, 0)).toThrow('ESRCH');
  });

  test('that works correctly is proven in the same scenario', async () => {
    const cell = await runWith(createPause((worker, name) => worker.signal(name)));
    // A run without controls still cannot pass.
    expect(cell.problems).toEqual([
      'no control run (the scenario with one protection removed) failed as expected, so it is unknown whether a violation would be detected',
    ]);
  });
});

for (const { wrong, fault, scenario, kind, told } of mutants) {
  test.concurrent(`${fault.name} that ${wrong} makes the run inconclusive`, async () => {
    const driver = labDriver(catalog, labRecipe, process.env);
    const faults = (name: string): Fault | undefined =>
      name === fault.name ? fault : catalog.findFault(name);
    const place = { kind, driver, folder: mkdtempSync(join(folder, 'run-')) };
    const cell = await runShipped(scenario, place, faults);
    expect(cell.outcome).toBe('inconclusive');
    expect(cell.problems.join('\n')).toMatch(told);
  });
}
