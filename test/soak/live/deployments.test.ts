/** What real deployments do to a fault: supervisors, slow failovers, new addresses and protective settings. */
import { join } from 'node:path';
import { until } from '../../helpers/until.ts';
import { expect, test } from 'vitest';
import { describeConcurrently } from '../../helpers/concurrent-suites.ts';
import {
  editedScenario,
  exclusionVerdict,
  expectOn,
  payoutJob,
  startOn,
  useStaging,
} from '../../helpers/live-runs.ts';
import { connectToTarget } from '../../../src/systems/redis/client/routing.ts';
import { faultClient } from '../../../src/systems/redis/faults/redis-servers.ts';
import { parseTarget } from '../../../src/systems/registry.ts';

const loss = ['run', 'primary-lost-unreplicated', '--allow', 'lose-primary'];
const crash = ['run', 'primary-crashes', '--allow', 'crash-primary'];

describeConcurrently('a Sentinel that waits a minute', () => {
  const staging = useStaging('sentinel', { downAfterMs: 60_000 });

  test('reports the kill of a supervised server as a restart', async () => {
    staging().writeConfig({}, (name) => ({
      kill: `${staging().command('kill', name)}; ${staging().command('start', name)}`,
      start: undefined,
      freeze: undefined,
    }));
    const { stdout, stderr } = await expectOn(staging(), 0, ...crash);
    expect(stderr).toContain('all data can be lost');
    expect(stdout).toMatch(/came back by itself.*the lock survived/);
    expect(await staging().primaries()).toEqual(['r1']);
  });

  test('is refused while `recovery` is too short', async () => {
    staging().writeConfig();
    for (const args of [loss, crash]) {
      const { actions, stderr } = await expectOn(staging(), 2, ...args);
      expect([actions, stderr]).toEqual([[], expect.stringContaining('recovery: 3m')]);
    }
  });

  test('does not outlast the lease with a longer `recovery`', async () => {
    staging().writeConfig({ recovery: '3m' });
    const { cells } = await expectOn(staging(), 3, ...crash, '--no-controls');
    expect(cells).toMatchObject([{ reasons: ['control-not-violated'], main: { problems: [] } }]);
  });
});

describeConcurrently('min-replicas-to-write', () => {
  const staging = useStaging('moving', {
    config: ['min-replicas-to-write 1', 'min-replicas-max-lag 7'],
  });

  test('does not protect a lock in a run', async () => {
    const { cells, kills } = await expectOn(staging(), 0, ...loss);
    expect([kills, exclusionVerdict(cells)]).toEqual([1, 'violated']);
  });

  test('does not protect it in a test', async () => {
    const file = payoutJob(staging(), 'faulty');
    const { findings } = await expectOn(
      staging(),
      1,
      'test',
      file,
      '--allow',
      'lose-primary',
      '--fail-fast',
    );
    expect(findings).toMatchObject([{ fault: 'lose-primary' }]);
  });

  test('makes the run inconclusive on a primary without memory to spare, and evicts nothing', async () => {
    const used = Number(/used_memory:(\d+)/.exec(await staging().admin(['INFO', 'memory']))?.[1]);
    await staging().admin([
      'CONFIG',
      'SET',
      'maxmemory',
      String(used + 2 ** 21),
      'maxmemory-policy',
      'allkeys-lru',
    ]);
    const { kills, stdout } = await expectOn(staging(), 3, ...loss);
    expect([kills, stdout]).toEqual([0, expect.stringContaining('maxmemory')]);
    expect(await staging().admin(['INFO', 'stats'])).toContain('evicted_keys:0');
  });
});

describeConcurrently('min-replicas-to-write in a Cluster with one replica for each primary', () => {
  const staging = useStaging('cluster', { config: ['min-replicas-to-write 1'] });

  test('loses the lock once the old primary has returned as a replica', async () => {
    const { cells, kills } = await expectOn(staging(), 0, ...loss);
    expect([kills, exclusionVerdict(cells)]).toEqual([1, 'violated']);
  });
});

describeConcurrently('one address that moves', () => {
  const staging = useStaging('moving', { aof: false });
  const failover = ['run', 'failover-clean', '--allow', 'failover'];

  test('WAIT is reported as the protection', async () => {
    const { cells, kills } = await expectOn(staging(), 0, ...loss, '--matrix', 'redis-wait');
    expect([kills, cells?.[0]?.main?.protection]).toEqual([0, expect.stringMatching(/^WAIT/)]);
  });

  test('`chaos: allowed` loses no data', async () => {
    staging().writeConfig({ chaos: 'allowed' }, () => ({ freeze: undefined }));
    expect((await expectOn(staging(), 2, ...loss)).stderr).toContain('chaos: destructive');
    const { kills, stderr } = await expectOn(
      staging(),
      5,
      ...crash,
      '--override',
      'way-back=a test',
    );
    expect([kills, stderr]).toEqual([0, expect.stringContaining('can lose all data')]);
  });

  test('a managed service fails over by its command alone', async () => {
    const script = staging().command('promote', 'NAME').replace(' promote NAME', '');
    const command = `if [ $(${script} primary) = r1 ]; then next=r2; else next=r1; fi; (sleep 2; ${script} promote $next) &`;
    staging().writeConfig({ servers: undefined, failover: command });
    const { actions, cluster } = await expectOn(staging(), 0, ...failover);
    expect([actions.length, cluster]).toMatchObject([3, { servers: 3, healthy: 3 }]);
  });

  test('a failover command without an effect proves nothing', async () => {
    staging().writeConfig({ servers: undefined, failover: 'true', recovery: '2s' });
    const { cells } = await expectOn(staging(), 3, ...failover, '--no-controls');
    expect(cells?.[0]?.reasons).toContain('step-failed');
  });

  test('a freeze without an effect costs no server', async () => {
    staging().writeConfig({ recovery: '5s' }, () => ({ freeze: 'true' }));
    expect((await expectOn(staging(), 5, ...loss)).kills).toBe(0);
    const { cells, kills } = await expectOn(staging(), 3, ...loss, '--override', 'way-back=a test');
    expect([kills, cells?.[0]?.reasons]).toEqual([0, expect.arrayContaining(['fault-not-proven'])]);
  });

  test('an old primary that returns as a primary is made a replica', async () => {
    const script = staging().command('promote', 'NAME').replace(' promote NAME', '');
    const killed = join(staging().folder, 'killed');
    staging().writeConfig({}, (name) => ({
      kill: `touch ${killed}; ${script} kill ${name}`,
      start: `${script} start ${name}; [ ! -e ${killed} ] || ${script} admin ${name} REPLICAOF NO ONE`,
    }));
    await expectOn(staging(), 0, ...loss);
    expect(await staging().primaries()).toHaveLength(1);
  });

  test('a second fault while a server is down is refused', async () => {
    const file = editedScenario(staging(), 'replica-lost', {
      '- resume: A': '- resume: A\n  - crash-primary: A',
    });
    const { actions } = await expectOn(
      staging(),
      2,
      'run',
      file,
      '--allow',
      'lose-replica,crash-primary',
    );
    expect(actions).toEqual([]);
  });
});

describeConcurrently('servers that return with another address', () => {
  const staging = useStaging('sentinel', { config: ['bind 127.0.0.1 127.0.0.2'] });

  test('are found again, although Sentinel keeps the old one', async () => {
    const { folder, servers } = staging();
    // The replica that will be lost announces 127.0.0.2, and no longer listens there after its restart.
    // If a replica kept two addresses, Sentinel could promote it and then make it follow itself.
    await staging().admin(['CONFIG', 'SET', 'replica-announce-ip', '127.0.0.2'], 'r2');
    await staging().admin(['CLIENT', 'KILL', 'TYPE', 'replica']);
    const replicas = () => staging().admin(['SENTINEL', 'REPLICAS', 'main'], 's1');
    await until(
      'Sentinel knows the address',
      async () => (await replicas()).includes('127.0.0.2'),
      30_000,
    );
    staging().writeConfig({}, (name) => ({
      address: servers.find((one) => one.name === name)?.address.replace('127.0.0.1', 'localhost'),
      start: `sed -i '/127.0.0.2/d' ${folder}/${name}/conf; ${staging().command('start', name)}`,
    }));
    for (const args of [
      ['run', 'replica-lost', '--allow', 'lose-replica'],
      [...loss, '--override', 'membership=r2 has a new address'],
    ]) {
      const { code, output, cluster } = await startOn(staging(), ...args).result;
      expect([code, cluster], output).toMatchObject([0, { servers: 3, healthy: 3 }]);
    }
    expect(await replicas()).toContain('s_down');
  });
});

describeConcurrently('a Cluster whose URL names one node', () => {
  const staging = useStaging('cluster');

  test('survives the loss of that node', async () => {
    const url = staging()
      .target.replace(/,.*/, '')
      .replace('@', `:${staging().env.FENCEPOST_PASSWORD}@`);
    const client = await connectToTarget(faultClient(parseTarget(url)));
    // The key `b` is in a slot of the first node.
    await staging().admin(['SET', 'b', 'before'], 'r1');
    await staging().act('kill', 'r1');
    await until(
      'its replica takes a write',
      async () => (await client.send('SET', 'b', 'after')).outcome === 'ok',
      60_000,
    );
    client.close();
    expect(await staging().admin(['-c', 'GET', 'b'])).toBe('after');
  });
});
