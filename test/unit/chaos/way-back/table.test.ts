/** The table of endings, on a simulated cluster. The soak group `way-back` uses real servers. */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { traitsOf } from '../../../../src/chaos/fault-table/table.ts';
import { scratchFolder } from '../../../helpers/app-harness.ts';
import {
  endings,
  objections,
  serverFaultNames,
  subjectsOn,
  supervisorDelaysMs,
  type Ending,
} from '../../../helpers/way-back.ts';
import { isFullSoak } from '../../../soak/size.ts';
import { found, topologies, type SimulatedCluster, type Topology } from './cluster.ts';
import { Machine } from './machine.ts';
import { contextOf, runCase, type Stage } from './simulated-case.ts';
import { simulatedSystems } from './systems.ts';

const table = await Promise.all(
  topologies.map(async (topology) => {
    const { target, permissions } = contextOf(topology);
    return { topology, subjects: await subjectsOn(target.kind, permissions) };
  }),
);

/** Without SOAK_FULL=1, each ending is applied at every third point, and each point gets a third of the endings. */
function endingsAt(point: number) {
  return endings.filter((_, index) => isFullSoak || (point + index) % 3 === 0);
}

function subjectOf(topology: Topology, fault: string) {
  const { subjects } = found(table.find((row) => row.topology === topology));
  return found(subjects.find(({ name }) => name === fault));
}

function stageOf(topology: Topology, fault: string): Stage {
  const subject = subjectOf(topology, fault);
  const folder = join(scratchFolder(), 'state');
  const machine = new Machine();
  return { machine, systems: simulatedSystems(machine), topology, subject, folder };
}

test('every fault that may act on a live server is in the table', () => {
  const tested = table.flatMap(({ subjects }) => subjects.map(({ name }) => name));
  const place = { hasFailoverCommand: false, movesLeaderByRequest: false };
  const isLabOnly = (name: string) => typeof traitsOf(name).servers?.live(place) === 'string';
  expect(serverFaultNames.filter((name) => !tested.includes(name) && !isLabOnly(name))).toEqual([]);
});

describe.each(table)('on $topology', ({ topology, subjects }) => {
  test.each(subjects)('$name is survived wherever and however it ends', async ({ name }) => {
    // The trial of `freeze` is the same before each fault, so one of them has it.
    const overridden = name === 'freeze-primary' ? [] : ['way-back'];
    const stage = { ...stageOf(topology, name), overridden };
    const plain = await runCase(stage, 'none');
    expect([objections(plain), plain.isWhole], plain.lastLine).toEqual([[], true]);
    expect(plain.events.filter((event) => !event.includes('journal: '))).not.toEqual([]);
    const wrong: string[] = [];
    for (const [point, event] of plain.events.entries()) {
      // A supervisor acts only on a dead server, so it makes no difference how long before a kill it starts.
      const isDown =
        plain.events
          .slice(0, point + 1)
          .findLast((one) => /^(?:kill|start)/.test(one))
          ?.startsWith('kill') === true;
      for (const ending of endingsAt(point).filter(
        (one) => isDown || !(one in supervisorDelaysMs),
      )) {
        const seen = await runCase(stage, ending, point);
        // To give up is safe, but right only if nothing may or can replace the primary.
        const mayGiveUp =
          (['moving', 'fixed'].includes(topology) && ending === 'lost-runner') ||
          (['moving', 'ensemble'].includes(topology) && ending === 'no-failover');
        const gaveUp = seen.exitCode === 7 && !mayGiveUp ? [seen.lastLine] : [];
        wrong.push(
          ...[...objections(seen), ...gaveUp].map((one) => `${ending} after ${event}: ${one}`),
        );
      }
    }
    expect(wrong).toEqual([]);
  });
});

/** Applies the ending once the primary is dead, and has no successor yet. @param changes apply only then */
async function afterKill(guarded: Stage, ending: Ending, changes: Partial<Stage>) {
  const stage = { ...guarded, hooks: { freeze: undefined }, overridden: ['way-back'] };
  const { events } = await runCase(stage, 'none');
  const point = events.findIndex((event) => event.startsWith('kill'));
  return runCase({ ...stage, ...changes }, ending, point);
}

describe.each(['sentinel', 'cluster', 'moving'] as const)('after a kill on %s', (topology) => {
  test.each(['sigterm', 'kill-9'] as const)(
    'a restart that does not look at the replicas empties them on %s, and the witness shows it',
    async (ending) => {
      const stage = stageOf(topology, 'crash-primary');
      const supportOf: Stage['systems']['supportOf'] = (kind) => {
        const support = stage.systems.supportOf(kind);
        const replication = () => Promise.resolve({ startHazards: new Map(), repairs: [] });
        return {
          ...support,
          cluster: async () => ({ ...found(await support.cluster?.()), replication }),
        };
      };
      const seen = await afterKill(stage, ending, { systems: { ...stage.systems, supportOf } });
      expect([seen.exitCode, objections(seen)[0]]).toEqual([7, 'the canary data is gone']);
    },
  );

  test('a primary that nothing can replace stays down, and the report has the safe steps', async () => {
    const arrange: Stage['arrange'] = (cluster) => (cluster.obeysForcedFailover = false);
    const seen = await afterKill(stageOf(topology, 'crash-primary'), 'no-failover', { arrange });
    expect([seen.exitCode, objections(seen)]).toEqual([7, []]);
    expect(seen.report?.cluster?.safeSteps).toEqual([
      expect.stringMatching(/^Do not start r\d/),
      expect.stringMatching(/FAILOVER|REPLICAOF NO ONE/),
    ]);
  });
});

test.each(['sentinel', 'cluster'] as const)(
  'on %s, the primary is not killed once the journal cannot be written',
  async (topology) => {
    const stage = stageOf(topology, 'lose-primary');
    const { events } = await runCase(stage, 'none');
    const point = events.findLastIndex((event) => event.startsWith('freeze'));
    const seen = await runCase(stage, 'failed-disk', point);
    expect([objections(seen), seen.isWhole, seen.report?.cluster?.kills]).toEqual([[], true, 0]);
  },
);

describe('a Redis without persistence', () => {
  const kills = ({ events }: { events: string[] }) =>
    events.filter((one) => one.startsWith('kill'));

  test.each([
    ['sentinel', 'freeze'],
    ['cluster', 'freeze'],
    ['moving', 'promote'],
  ] as const)('keeps its primary on %s if the context has no `%s`', async (topology, action) => {
    const hooks = { [action]: undefined };
    const seen = await runCase({ ...stageOf(topology, 'crash-primary'), hooks }, 'none');
    expect([seen.exitCode, seen.events]).toEqual([5, []]);
    expect(seen.lastLine).toContain('refused by way-back');
  });

  test('survives the trial of a `start` command that restarts a running server', async () => {
    const hooks = { start: 'restart' };
    const seen = await runCase({ ...stageOf('sentinel', 'crash-primary'), hooks }, 'none');
    expect([objections(seen), seen.isWhole, kills(seen)]).toEqual([[], true, ['kill r1']]);
  });

  test('keeps its primary if more writes would be lost than the plan said', async () => {
    const seen = await runCase({ ...stageOf('sentinel', 'lose-primary'), pauseMs: 31_000 }, 'none');
    expect([objections(seen), seen.isWhole, kills(seen)]).toEqual([[], true, []]);
  });
});

describe.each(['sentinel', 'cluster'] as const)('%s that fails over after 30 s', (topology) => {
  const slowStage = (fault: string, changes: Partial<SimulatedCluster>): Stage => ({
    ...stageOf(topology, fault),
    recoveryMs: 90_000,
    arrange: (cluster) => Object.assign(cluster, { detectionMs: 30_000 }, changes),
  });

  test.each([0, 10_000, 40_000])(
    'loses its primary and keeps its data if dead servers are restarted after %i ms',
    async (restartsDeadAfterMs) => {
      const seen = await runCase(slowStage('lose-primary', { restartsDeadAfterMs }), 'none');
      expect([objections(seen), seen.isWhole, seen.report?.cluster?.kills]).toEqual([[], true, 1]);
    },
  );

  test('keeps its primary if the election fails', async () => {
    const changes = { restartsDeadAfterMs: 0, restartsFrozenAfterMs: 80_000, failsOver: false };
    const seen = await runCase(slowStage('crash-primary', changes), 'none');
    expect([objections(seen), seen.isWhole, seen.report?.cluster?.kills]).toEqual([[], true, 0]);
  });

  test.each([
    ['crash-primary', 10_000],
    ['lose-primary', 40_000],
    ['freeze-primary', 10_000],
  ] as const)(
    'refuses %s if a health check restarts a frozen server after %i ms',
    async (fault, restartsFrozenAfterMs) => {
      const seen = await runCase(slowStage(fault, { restartsFrozenAfterMs }), 'none');
      expect([seen.exitCode, objections(seen), seen.isWhole]).toEqual([5, [], true]);
      expect(seen.events.filter((one) => /^(?:freeze|kill)/.test(one))).toEqual(['freeze r2']);
    },
  );
});
