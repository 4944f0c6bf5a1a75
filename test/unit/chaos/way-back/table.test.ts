/** The table of endings, on a simulated cluster. The soak group `way-back` uses real servers. */
import { describe, expect, test } from 'vitest';
import { traitsOf } from '../../../../src/chaos/fault-table/table.ts';
import {
  endings,
  objections,
  serverFaultNames,
  supervisorDelaysMs,
  type Ending,
} from '../../../helpers/way-back.ts';
import { isFullSoak } from '../../../soak/size.ts';
import { found, type SimulatedCluster } from './cluster.ts';
import { runCase, type Stage } from './simulated-case.ts';
import { stageOf, table } from './stages.ts';

/** Without SOAK_FULL=1, each ending is applied at every third point, and each point gets a third of the endings. */
function endingsAt(point: number) {
  return endings.filter((_, index) => isFullSoak || (point + index) % 3 === 0);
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
          (topology === 'fixed' && ending === 'lost-runner') ||
          (topology === 'ensemble' && ending === 'no-failover');
        // Without a quorum, the cluster cannot tell a `heal` without the journal who has stopped its members.
        const asksUser = name === 'lose-quorum' && seen.lastLine.includes('--start');
        const gaveUp = seen.exitCode === 7 && !mayGiveUp && !asksUser ? [seen.lastLine] : [];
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

  test.each(['sentinel', 'cluster', 'moving'] as const)(
    'that reports a log keeps its data on %s if a supervisor restarts it at once',
    async (topology) => {
      const arrange: Stage['arrange'] = (cluster) =>
        Object.assign(cluster, { reportsLogs: true, restartsDeadAfterMs: 0 });
      const seen = await runCase({ ...stageOf(topology, 'crash-primary'), arrange }, 'none');
      expect([objections(seen), seen.isWhole, kills(seen).length]).toEqual([[], true, 1]);
      expect(seen.plan?.mayLoseAllData).toBe(false);
    },
  );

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

test.each([
  ['fixed', {}],
  ['sentinel', { freeze: undefined }],
] as const)(
  'on %s with %j, only a destructive context accepts that the primary may restart',
  async (topology, hooks) => {
    const arrange: Stage['arrange'] = (cluster) => (cluster.reportsLogs = true);
    const stage = { ...stageOf(topology, 'crash-primary'), hooks, arrange };
    const refused = await runCase(
      { ...stage, isDestructive: false, overridden: ['way-back', 'other-clients'] },
      'none',
    );
    expect([refused.exitCode, refused.events]).toEqual([5, []]);
    const { plan, report } = await runCase(stage, 'none');
    expect([plan?.mayLoseAllData, report?.cluster?.kills]).toEqual([true, 1]);
  },
);

test.each([
  [false, 1],
  [true, 2],
])(
  'a freeze that pauses a sentinel (%s) is tried %i times, and the failover is awaited',
  async (pausesSentinels, trials) => {
    const arrange: Stage['arrange'] = (cluster) => (cluster.pausesSentinels = pausesSentinels);
    const stage = { ...stageOf('sentinel', 'crash-primary'), recoveryMs: 60_000, arrange };
    const seen = await runCase(stage, 'none');
    expect([objections(seen), seen.isWhole, seen.report?.cluster?.kills]).toEqual([[], true, 1]);
    expect(seen.events.filter((event) => event === 'freeze r2')).toHaveLength(trials);
  },
);

test.each([
  ['before the run', 'port=2,state=online,offset=0,lag=9'],
  ['after the kill', 'port=2,state=online,offset=0,lag=0'],
  ['after the kill', 'port=9,state=online,offset=0,lag=0'],
])('a link that is stale from %s (%s) is no replica', async (since, link) => {
  const base = stageOf('sentinel', 'lose-replica');
  const list = () => (base.machine.cluster.staleLinks = [`slave2:ip=127.0.0.1,${link}`]);
  let kills = 0;
  const stage: Stage = {
    ...base,
    subject: { ...base.subject, steps: [...base.subject.steps, ...base.subject.steps] },
    arrange: () => since === 'before the run' && list(),
    obstacleTo(action) {
      if (action !== 'kill') return undefined;
      kills += 1;
      if (kills === 1) list();
      else base.machine.cluster.staleLinks = [];
      return undefined;
    },
  };
  const { report } = await runCase(stage, 'none');
  expect(report?.cluster).toMatchObject({ servers: 3, healthy: 3, kills: 2, problems: [] });
});
