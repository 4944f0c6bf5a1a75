import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fencepost, inShell } from '../helpers/fencepost.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { onTerminal } from '../helpers/terminal.ts';
import { until } from '../helpers/until.ts';

const redis = useLab({ system: 'redis' });
let folder = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'fencepost-checklist-'));
  await redisDo(redis, [
    'SET',
    'order:42:lock',
    '8f14e45fceea167a5a36dedd4bea2543',
    'PX',
    '600000',
  ]);
});
afterAll(() => rm(folder, { recursive: true, force: true }));

describe('fencepost checklist init', () => {
  test('asks only for the service, and --collect asks each question beside its evidence', async () => {
    const file = join(folder, 'asked.yaml');
    const init = onTerminal(['checklist', 'init', file, '--target', redis.target]);
    await init.shows('Name of the service: ');
    init.type('orders\r');
    expect(await init.ended()).toBe(0);
    const collect = [
      '--collect',
      '--keep-going',
      '--target',
      redis.target,
      '--runs',
      join(folder, 'runs'),
    ];
    const session = onTerminal(['checklist', file, ...collect]);
    const reply = async (prompt: string, times: number, keys: string) => {
      await until(prompt, () => session.shown().split(prompt).length > times, 60_000);
      session.type(keys);
    };
    await reply('Your answer', 1, '\r');
    expect(session.shown()).toMatch(/Question 1 .*audit check X02.*Your answer/s);
    await reply('Your answer', 2, 'all three services, see OPS-88\r');
    await reply('Signed by', 1, 'Orders team\r');
    await reply('Expiry date', 1, 'soon\r');
    await reply('Expiry date', 2, '2099-01-31\r');
    await reply('Your answer', 3, '\u0003');
    expect(await session.ended()).toBe(130);
    const text = await readFile(file, 'utf8');
    expect(text).toContain('text: all three services, see OPS-88');
    expect(text).toContain('# 12. Do fault tests');
    expect(text).toContain('checks: [R07]');
    expect(text).toContain('system: redis');
    expect(text).not.toContain('scenarios:');
    expect(text).not.toMatch(/^ +checks: .*[EZ]\d\d/m);
    const judged = await fencepost(['checklist', file, '-o', 'json', '--runs', folder]);
    expect(judged.code).toBe(3);
    expect(JSON.parse(judged.stdout)).toMatchObject({
      service: 'orders',
      signatures: [{ who: 'Orders team', points: [2] }],
    });
  });

  test('prints a next command with its file and its target', async () => {
    const file = join(folder, 'next.yaml');
    const given = ['--service', 'orders', '--target', redis.target];
    const { stderr } = await fencepost(['checklist', 'init', file, ...given]);
    expect(stderr).toContain(`fencepost checklist ${file} --collect --target ${redis.target}`);
  });

  test('prints a next command for the lab, unless a context is current', async () => {
    const [file, config] = [join(folder, 'lab.yaml'), join(folder, 'contexts.yaml')];
    const init = ['checklist', 'init', file, '--service', 'orders', '--config', config, '--force'];
    const contexts = `version: 1\ncontexts: { staging: { target: '${redis.target}' } }\n`;
    await writeFile(config, contexts);
    expect((await fencepost(init)).stderr).toContain('--collect --lab');
    await writeFile(config, `${contexts}current: staging\n`);
    expect((await fencepost(init)).stderr).toContain('--collect --config');
    await writeFile(config, 'contexts: [');
    const { code, stderr } = await fencepost(init);
    expect([code, stderr.includes('--lab')]).toEqual([0, false]);
  });

  test('without a terminal names the flag that is missing, and writes nothing', async () => {
    const file = join(folder, 'missing.yaml');
    const { code, stderr } = await fencepost(['checklist', 'init', file, '--for', 'etcd']);
    expect({ code, stderr }).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('--service is missing') as string,
    });
    await expect(readFile(file)).rejects.toThrow('ENOENT');
  });

  test('requires --force to overwrite and rejects an invalid date', async () => {
    const file = join(folder, 'twice.yaml');
    const init = (...more: readonly string[]) =>
      fencepost(['checklist', 'init', file, '--service', 'orders', '--for', 'zookeeper', ...more]);
    expect((await init()).code).toBe(0);
    const again = await init();
    expect(again).toMatchObject({ code: 2 });
    expect(again.stderr).toContain('--force');
    expect((await init('--force')).code).toBe(0);
    const signed = ['--who', 'Ops', '--answer', 'writers=all of them'];
    const noDay = await init('--force', ...signed, '--expires', 'soon');
    expect(noDay.stderr).toContain('"soon" is not a date');
  });

  test.each([
    [['--who', 'a', '--answer', 'writers=all of them'], '--who: "a" is too short for a name'],
    [['--who', 'a'], '--who: "a" is too short for a name'],
    [['--expires', 'tomorrow'], '--expires: "tomorrow" is not a date'],
    [['--expires', '2020-01-31'], '--expires: "2020-01-31" is not in the future'],
    [['--answer', 'scope=x'], '--answer scope: "x" is too short'],
    [['--service', ' '], '--service: '],
  ])('%j is refused, whether or not it is needed', async (given, says) => {
    const file = join(folder, 'refused.yaml');
    const service = given.includes('--service') ? [] : ['--service', 'orders'];
    const init = ['checklist', 'init', file, '--for', 'redis', ...service, ...given];
    const { stderr, code } = await fencepost(init);
    expect(code).toBe(2);
    expect(stderr).toContain(says);
    await expect(readFile(file)).rejects.toThrow('ENOENT');
  });
});

test.each(['redis', 'etcd'])(
  'a new %s checklist prints the command that collects the scenario of its folder',
  async (kind) => {
    const file = join(folder, `${kind}.yaml`);
    await fencepost(['checklist', 'init', file, '--service', 'orders', '--for', kind]);
    const { stdout } = await inShell(
      `cd '${folder}' && fencepost run init --force >&2 && fencepost checklist ${kind}.yaml`,
    );
    expect(stdout.split('\n').filter((line) => line.length > 100)).toEqual([]);
    expect(stdout).toContain(`fencepost checklist ${kind}.yaml --collect --lab\n`);
  },
);
