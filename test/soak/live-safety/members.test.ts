/** The guards that ask a cluster for its members, a context's own faults, and `heal` without a journal. */
import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { listJournals } from '../../../src/chaos/recovery/undo-journal.ts';
import { describeConcurrently } from '../../helpers/concurrent-suites.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import {
  payoutJob,
  editedScenario,
  expectOn,
  startOn,
  stateOf,
  useStaging,
} from '../../helpers/live-runs.ts';
import type { Staging } from '../../helpers/staging.ts';
import { until } from '../../helpers/until.ts';

const replicaLoss = ['run', 'replica-lost', '--allow', 'lose-replica'];

const firstOnly = ({ target }: Staging) => target.replace(/,[^/?]*/, '');

async function expectRefusal(staging: Staging, pattern: RegExp) {
  const { code, actions, stderr } = await startOn(staging, ...replicaLoss).result;
  expect([code, actions, stderr]).toEqual([5, [], expect.stringMatching(pattern)]);
}

function serversWithout(staging: Staging, omitted: string) {
  const servers = staging.servers
    .filter(({ name }) => name !== omitted)
    .map(({ name, address }) => {
      const [kill, start] = [staging.command('kill', name), staging.command('start', name)];
      return [name, { address, kill, start }] as const;
    });
  return Object.fromEntries(servers);
}

const heal = (staging: Staging, ...args: string[]) =>
  fencepost(
    ['heal', '--config', join(staging.folder, 'config.yaml'), '-o', 'json', ...args],
    stateOf(staging),
  );

for (const kind of ['etcd', 'zookeeper'] as const) {
  describeConcurrently(`${kind} with one member in the URL`, () => {
    const staging = useStaging(kind);

    test('has all its members', async () => {
      staging().writeConfig({ target: firstOnly(staging()) });
      const { stdout } = await expectOn(staging(), 0, ...replicaLoss, '--dry-run', '-o', 'json');
      expect(JSON.parse(stdout)).toMatchObject({ serverCommands: { servers: 3 } });
    });

    test('loses no member while one is down that the context does not list', async () => {
      const [leader] = await staging().primaries();
      const lost = staging().servers.findLast(({ name }) => name !== leader)?.name ?? '';
      staging().writeConfig({
        target: firstOnly(staging()),
        recovery: '1s',
        servers: serversWithout(staging(), lost),
      });
      await staging().act('kill', lost);
      await expectRefusal(staging(), /REFUSED +cluster-whole/);
    });

    test('heal reports that member, and starts it only if it is named', async () => {
      staging().writeConfig();
      const before = staging().actions();
      const checked = await heal(staging());
      expect([checked.code, JSON.parse(checked.stdout)]).toMatchObject([
        7,
        { clusters: [{ state: 'not-whole' }] },
      ]);
      expect(staging().actions()).toEqual(before);
      const names = staging()
        .servers.map(({ name }) => name)
        .join();
      const { code, stderr } = await heal(staging(), '--context', 'staging', '--start', names);
      expect([code, await staging().isWhole()], stderr).toEqual([0, true]);
    });

    if (kind === 'zookeeper') {
      test('loses no member once weights have been added to its configuration', async () => {
        const { servers, folder } = staging();
        for (const { name } of servers) {
          await staging().act('kill', name);
          appendFileSync(join(folder, name, 'conf'), '\ngroup.1=1:2:3\nweight.3=0\n');
        }
        await Promise.all(servers.map(({ name }) => staging().act('start', name)));
        await until('it is whole', () => staging().isWhole(), 60_000);
        await expectRefusal(staging(), /UNKNOWN +membership.*weight\.3=0/);
      });
    }
  });
}

describeConcurrently('Sentinel with one sentinel in the URL', () => {
  const staging = useStaging('sentinel', { sentinelRules: '&* +@all -sentinel|sentinels' });

  test('requires an override if the others cannot be listed', async () => {
    staging().writeConfig({ target: firstOnly(staging()), recovery: '1s' });
    await expectRefusal(staging(), /UNKNOWN +membership/);
    await expectOn(staging(), 0, ...replicaLoss, '--dry-run', '--override', 'membership=checked');
  });

  test('loses no server while the others are down', async () => {
    await staging().admin(['ACL', 'SETUSER', 'fencepost', '+@all'], 's1');
    for (const name of ['s2', 's3']) await staging().act('kill', name);
    await expectRefusal(staging(), /REFUSED +cluster-whole +sentinel/);
  });
});

for (const [kind, setting, value, replicas] of [
  ['sentinel', 'replica-priority', '0', ['r2', 'r3']],
  ['cluster', 'cluster-replica-no-failover', 'yes', ['r6']],
] as const) {
  describeConcurrently(`a fragile ${kind}`, () => {
    const staging = useStaging(kind);

    test('keeps a replica that writes require', async () => {
      await staging().admin(['CONFIG', 'SET', 'min-replicas-to-write', `${replicas.length}`], 'r1');
      await expectRefusal(staging(), /REFUSED +quorum/);
      await staging().admin(['CONFIG', 'SET', 'min-replicas-to-write', '0'], 'r1');
    });

    test(`keeps a primary whose replicas have ${setting} ${value}`, async () => {
      for (const name of replicas) await staging().admin(['CONFIG', 'SET', setting, value], name);
      const args = ['run', 'primary-lost-unreplicated', '--allow', 'lose-primary'];
      const { code, actions, stderr } = await startOn(staging(), ...args).result;
      expect([code, actions, stderr]).toEqual([2, [], expect.stringContaining(setting)]);
    });

    test('loses no replica while one is down that the context does not list', async () => {
      const [lost] = replicas;
      const servers = serversWithout(staging(), lost);
      staging().writeConfig({ target: firstOnly(staging()), servers, recovery: '1s' });
      await staging().act('kill', lost);
      // To Sentinel, it could also be the former address of a member.
      await expectRefusal(
        staging(),
        kind === 'sentinel' ? /UNKNOWN +membership/ : /REFUSED +cluster-whole/,
      );
    });
  });
}

describeConcurrently("a context's own fault", () => {
  const staging = useStaging('moving');
  const isActive = () => existsSync(join(staging().folder, 'r2.on'));
  const define = (changes: object = {}) => {
    const mark = `${staging().folder}/$FENCEPOST_SERVER.on`;
    const slow = {
      begin: `touch ${mark}`,
      end: `rm -f ${mark}`,
      proof: `TOKEN=hunter2 test -e ${mark}`,
      server: 'replica',
    };
    staging().writeConfig({ recovery: '2s', faults: { slow: { ...slow, ...changes } } });
  };
  const run = (step = 'A') => {
    const changes = {
      'lose-replica: { worker: A, lifetime: 120s }': `slow: ${step}`,
      'A-lose-replica': 'A-slow',
    };
    return [
      'run',
      editedScenario(staging(), 'replica-lost', changes),
      '--no-controls',
      '--allow',
      'slow',
    ];
  };

  test('requires --allow, and is planned without its secrets', async () => {
    define();
    await expectOn(staging(), 2, ...run().slice(0, -2));
    const { stdout } = await expectOn(staging(), 0, ...run(), '--dry-run');
    expect(stdout).toMatch(/begin slow r2[^]*proof slow r2[^]*end slow r2/);
    expect(stdout).not.toContain('hunter2');
  });

  test('is proven and undone', async () => {
    const { cells, cluster } = await expectOn(staging(), 3, ...run());
    expect(cluster?.commandFailures).toEqual([]);
    expect(cells?.[0]?.main).toMatchObject({
      problems: [],
      faults: [{ fault: 'pause' }, { fault: 'slow', target: 'r2', proven: true }],
    });
    expect(isActive()).toBe(false);
  });

  test('is injected by test too, if it is allowed', async () => {
    const file = payoutJob(staging(), 'fixed');
    const args = ['test', file, '--fault', 'slow', '--max-points', '1'];
    await expectOn(staging(), 2, ...args);
    await expectOn(staging(), 2, ...args, '--fault', 'slov', '--allow', 'slow');
    const { trials } = await expectOn(staging(), 0, ...args, '--allow', 'slow');
    expect([isActive(), trials]).toMatchObject([false, [{ fault: 'slow', outcome: 'passed' }]]);
    expect(trials?.[0]?.evidence.filter(({ source }) => source === 'r2')).toHaveLength(4);
  });

  test.each([{ proof: 'true' }, { proof: 'no-such-program' }, { end: 'false' }])(
    'does not begin with %j',
    async (changes) => {
      define(changes);
      const { stderr } = await expectOn(staging(), 5, ...run());
      expect([isActive(), stderr]).toEqual([false, expect.stringMatching(/REFUSED +way-back/)]);
    },
  );

  test('is inconclusive and undone if its proof never succeeds', async () => {
    define({ proof: 'false' });
    const { cells } = await expectOn(staging(), 3, ...run());
    expect([isActive(), cells?.[0]?.reasons]).toEqual([
      false,
      expect.arrayContaining(['step-failed']),
    ]);
  });

  test('leaves the cluster not whole while its proof succeeds, until heal', async () => {
    define({ end: 'true' });
    const { code, cluster } = await startOn(staging(), ...run()).result;
    expect([code, cluster?.problems]).toEqual([7, ['r2 may still be under the fault slow']]);
    define();
    expect([(await heal(staging())).code, isActive()]).toEqual([0, false]);
  });

  test('is undone by the watchdog if the run is killed', async () => {
    const { child, result } = startOn(staging(), ...run('{ worker: A, for: 60s }'));
    await until('it has begun', isActive, 60_000);
    child.kill('SIGKILL');
    await result;
    await until('nothing is left', () => listJournals(stateOf(staging())).length === 0, 60_000);
    expect(isActive()).toBe(false);
  });
});
