/** Faults on user-managed servers require every opt-in and are rolled back. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { describeConcurrently } from '../../helpers/concurrent-suites.ts';
import { fencepost, startFencepost, type Ran } from '../../helpers/fencepost.ts';
import {
  customEtcd,
  ownSentinel,
  upOf,
  useOwnServers,
  writeContext,
} from '../../helpers/own-servers.ts';
import { until } from '../../helpers/until.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-live-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

const scenario = (name: string): string =>
  fileURLToPath(new URL(`../../../scenarios/${name}.yaml`, import.meta.url));

function run(config: string, ...args: readonly string[]): Promise<Ran> {
  const out = mkdtempSync(join(folder, 'run-'));
  return fencepost(['run', ...args, '--out', out], {
    XDG_STATE_HOME: out,
    FENCEPOST_CONFIG: config,
  });
}

const inAnHour = (): string => new Date(Date.now() + 3_600_000).toISOString();

/** Builds a scenario in which A holds the lock during `fault`, and B acquires it afterward. */
function script(fault: string): string {
  return `name: own-servers
title: Something happens to the servers
version: 1
protocol: fenced
lock: { name: expire-order/o-1, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 90s, fault: 60s }
steps:
  - A: acquire
  - A: { write: note }
  - ${fault}
  - A: release
  - B: acquire
  - B: { write: note }
  - A: { write: note }
    expect: { accepted: false, code: stale-token }
  - B: release
invariants: [fence-strictly-grows, no-stale-write-accepted]
controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }
`;
}

describeConcurrently('a user-managed etcd cluster', () => {
  const own = useOwnServers(customEtcd);
  const etcdDo = async (path: string, body: object): Promise<unknown> => {
    const reply = await fetch(`http://127.0.0.1:${own().servers[0]?.port ?? 0}/v3/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
    });
    expect(reply.status).toBe(200);
    return reply.json();
  };
  const put = (key: string, value: string) =>
    etcdDo('kv/put', {
      key: Buffer.from(key).toString('base64'),
      value: Buffer.from(value).toString('base64'),
    });
  const file = (fault: string): string => {
    const path = join(folder, 'own.yaml');
    writeFileSync(path, script(fault));
    return path;
  };

  test('requires opt-ins from the command line, context and cluster to change the leader', async () => {
    const steps = file('change-leader: A');
    const marked = writeContext(own(), 'chaos: allowed');
    const byUrl = await run(marked, steps, '--target', own().target, '--allow', 'change-leader');
    expect(byUrl).toMatchObject({ code: 2 });
    expect(byUrl.stderr).toContain('use a context marked `chaos: allowed`');
    const unasked = await run(marked, steps, '--context', 'staging');
    expect(unasked).toMatchObject({ code: 2 });
    expect(unasked.stderr).toContain('allow it with --allow change-leader');
    const allowed = ['--context', 'staging', '--allow', 'change-leader'];
    const keyless = await run(marked, steps, ...allowed);
    expect(keyless).toMatchObject({ code: 5, stdout: '' });
    expect(keyless.stderr).toMatch(
      /REFUSED +permission-key +the permission key \S+ does not exist/,
    );
    expect(keyless.stderr).toMatch(/etcdctl put fencepost-chaos-until 20\d\d-/);
    await put('fencepost-chaos-until', '2020-01-01T00:00:00Z');
    const late = await run(marked, steps, ...allowed);
    expect(late.stderr).toContain('expired at 2020-01-01T00:00:00Z');
    await put('fencepost-chaos-until', inAnHour());
    await etcdDo('lease/grant', { TTL: 600 });
    const crowded = await run(marked, steps, ...allowed);
    expect(crowded).toMatchObject({ code: 5 });
    expect(crowded.stderr).toMatch(/REFUSED +other-clients +1 other leases/);
    const override = ['--override', 'other-clients=a test of our own'];
    const dry = await run(marked, steps, ...allowed, ...override, '--dry-run');
    expect(dry).toMatchObject({ code: 0 });
    const ran = await run(marked, steps, ...allowed, ...override);
    expect(ran.code, ran.stdout + ran.stderr).toBe(0);
    expect(ran.stdout).toMatch(/CHANGE-LEADER +the leader changed from etcd-\d to etcd-\d/);
    expect(await upOf(own())).toEqual([true, true, true]);
  });

  test('gets no faults in later executions once the permission key is deleted', async () => {
    await put('fencepost-chaos-until', inAnHour());
    const config = writeContext(own(), 'chaos: allowed');
    const env = { XDG_STATE_HOME: join(folder, 'state'), FENCEPOST_CONFIG: config };
    const leave = ['--allow', 'change-leader', '--override', 'other-clients=a test of our own'];
    const args = ['run', file('change-leader: A'), '--context', 'staging', ...leave];
    const { child, ended } = startFencepost([...args, '--out', join(folder, 'withdrawn')], env);
    let told = '';
    child.stderr?.on('data', (text: string) => (told += text));
    // The control comes after the scenario itself.
    await until('the first execution is over', () => /etcd +(\d+)\/\1 /.test(told), 60_000);
    const key = Buffer.from('fencepost-chaos-until').toString('base64');
    await etcdDo('kv/deleterange', { key });
    const ran = await ended;
    expect(ran.code, ran.stdout + ran.stderr).toBe(3);
    expect(ran.stdout).toContain('the permission to inject server faults expired or was revoked');
  });

  test('has its members restarted if the run is killed during quorum loss', async () => {
    await put('fencepost-chaos-until', inAnHour());
    const config = writeContext(own(), 'chaos: allowed');
    const env = { XDG_STATE_HOME: join(folder, 'state'), FENCEPOST_CONFIG: config };
    const steps = file('lose-quorum: { worker: A, for: 30s }');
    const leave = ['--allow', 'lose-quorum', '--override', 'other-clients=a test of our own'];
    const args = ['run', steps, '--context', 'staging', ...leave, '--out', join(folder, 'killed')];
    const { child, ended } = startFencepost(args, env);
    const early = ended.then(({ stdout, stderr }) => {
      throw new Error(`it ended: ${stdout}${stderr}`);
    });
    const down = async (): Promise<boolean> => (await upOf(own())).filter((up) => !up).length === 2;
    await Promise.race([until('two members are down', down, 60_000), early]);
    early.catch(() => undefined);
    child.kill('SIGKILL');
    await until('all are back', async () => (await upOf(own())).every((up) => up), 60_000);
    const journals = join(folder, 'state', 'fencepost', 'journals');
    await until('the journal is closed', () => readdirSync(journals).length === 0, 60_000);
    const healed = await fencepost(['heal'], env);
    expect(healed).toMatchObject({ code: 0, stdout: '' });
    // The killed run's keys are removed when their leases expire.
    await until(
      'nothing but the permission is left',
      async () => {
        const left = await etcdDo('kv/range', { key: 'AA==', range_end: 'AA==' });
        return JSON.stringify(left).includes('"count":"1"');
      },
      60_000,
    );
  });
});

describeConcurrently('user-managed Redis with Sentinel', () => {
  const own = useOwnServers(ownSentinel);

  test.each([
    ['failover-clean', 'failover', 'writes to the old primary are lost'],
    ['writes-paused', 'pause-writes', "other clients' writes would be lost"],
    ['retry-herd', 'crash-primary', 'allow it with --allow retry-herd'],
  ])('rejects %s with a reason', async (name, fault, why) => {
    const config = writeContext(own(), 'chaos: allowed');
    const ran = await run(config, scenario(name), '--context', 'staging', '--allow', fault);
    expect(ran).toMatchObject({ code: 2, stdout: '' });
    expect(ran.stderr).toContain(why);
  });

  test.each([
    ['connections-killed', 'kill-connections', /A KILL-CONNECTIONS +1 connections/],
    ['retry-herd', 'retry-herd', /A RETRY-HERD .*12 clients/],
    ['primary-crashes', 'crash-primary', /A CRASH-PRIMARY/],
  ])('runs %s with proven faults and leaves all servers running', async (name, fault, seen) => {
    const data = own().servers.filter(({ commanded }) => commanded);
    for (const { port } of data) {
      // Only the primary accepts the write.
      await queryRedis(port, [['SET', 'fencepost-chaos-until', inAnHour(), 'EX', '3600']]);
    }
    const config = writeContext(own(), 'chaos: allowed');
    const allowed = ['--context', 'staging', '--allow', fault];
    const ran = await run(config, scenario(name), ...allowed);
    expect(ran.code, ran.stdout + ran.stderr).toBe(0);
    expect(ran.stdout).toMatch(seen);
    expect((await upOf(own())).every((up) => up)).toBe(true);
    const keys = await Promise.all(data.map(({ port }) => queryRedis(port, [['KEYS', '*']])));
    expect(keys.join('')).not.toContain('fencepost-run');
  });
});
