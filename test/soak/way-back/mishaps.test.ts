/** Each mishap of a command on real Sentinel and Cluster, during the loss of a primary. The seed chooses the command. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import type { CommandPlan } from '../../../src/cli/runs/outage-text.ts';
import { program } from '../../helpers/fencepost.ts';
import { nsContext } from '../../helpers/nscluster.ts';
import { until } from '../../helpers/until.ts';
import { mishapDelaysMs, mishaps, objections, type Mishap } from '../../helpers/way-back.ts';
import { lastLineOf, startCluster, type RealCluster } from './real-case.ts';

const script = (name: string) =>
  fileURLToPath(new URL(`../../clusters/staging/${name}`, import.meta.url));
const loss = ['run', 'primary-lost-unreplicated', '--allow', 'lose-primary', ...nsContext];

const modes: Record<Mishap, string> = {
  late: `acts-after-${mishapDelaysMs.late / 1000}`,
  'after-limit': `acts-after-${mishapDelaysMs['after-limit'] / 1000}`,
  'keeps-failing': 'keeps-failing',
  'comes-back-empty': 'acts-after-0',
};

function fencepost(cluster: RealCluster, ...args: string[]) {
  return cluster.act('x', 'sh', '-c', '"$@" 2>&1', 'sh', process.execPath, program, ...args);
}

/** The servers report an append-only file that their configuration lacks, and restart at once. */
async function pretendPersistence(cluster: RealCluster, servers: number) {
  for (let number = 1; number <= servers; number += 1) {
    const client = `REDISCLI_AUTH=s3cret-pw redis-cli -h 10.77.0.1${number}`;
    await cluster.act('x', 'sh', '-c', `${client} config set appendonly yes`);
  }
  await cluster.act('x', 'sh', '-c', `${script('observe')} supervise 0 >/dev/null 2>&1`);
}

async function readPlan(cluster: RealCluster): Promise<CommandPlan> {
  const line = '"$@" --dry-run -o json 2>/dev/null';
  const ran = await cluster.act('x', 'sh', '-c', line, 'sh', process.execPath, program, ...loss);
  return (JSON.parse(ran.output) as { serverCommands: CommandPlan }).serverCommands;
}

const cases = (['sentinel', 'cluster'] as const).flatMap((kind) =>
  mishaps.map((mishap) => ({ kind, mishap })),
);
const draws = fc.sample(fc.noBias(fc.nat()), cases.length);

test.for(cases.map((one, at) => ({ ...one, draw: draws[at] ?? 0 })))(
  '$kind survives a command with the mishap $mishap',
  { timeout: 900_000 },
  async ({ kind, mishap, draw }) => {
    const cluster = await startCluster(kind);
    onTestFinished(cluster.stop);
    const { checks, scripts, servers } = await readPlan(cluster);
    if (mishap === 'comes-back-empty') await pretendPersistence(cluster, servers);
    const calls = mkdtempSync(join(cluster.folder, 'calls-'));
    const number = checks.length + 1 + (draw % (scripts[0]?.commands.length ?? 1));
    const config = cluster.read('config.yaml');
    const wrapper = `${script('sabotage')} ${calls} ${number} ${modes[mishap]} $PPID`;
    cluster.edit('config.yaml', (text) =>
      text.replaceAll(/\b(kill|start|freeze|thaw): ([^,}]*[^,} ])/g, `$1: ${wrapper} '$2'`),
    );

    const ran = await fencepost(cluster, ...loss);
    rmSync(join(cluster.folder, 'supervised'), { force: true });
    expect(existsSync(join(calls, String(number))), ran.output).toBe(true);
    if (mishap !== 'keeps-failing')
      await until('the command has acted', () => existsSync(join(calls, 'acted')), 120_000);
    const isWhole = (await cluster.observe('whole')) === 'whole';
    const canary = await cluster.observe('canary');
    const wrong = objections({
      isWhole,
      hasCanary: canary === 'all' || (canary === 'some' && !isWhole),
      changedSettings: [],
      exitCode: Number(ran.code),
      lastLine: lastLineOf(ran.output),
    });
    expect(wrong, ran.output).toEqual([]);

    cluster.edit('config.yaml', () => config);
    const healed = await fencepost(cluster, 'heal', '--config', 'config.yaml');
    const state = [healed.code, await cluster.observe('whole'), await cluster.observe('canary')];
    expect(state, ran.output + healed.output).toEqual([0, 'whole', 'all']);
  },
);

test('`heal` awaits a slow `kill` whose run was killed', { timeout: 900_000 }, async () => {
  const cluster = await startCluster('sentinel');
  onTestFinished(cluster.stop);
  const slow = (_: string, kill: string) =>
    `kill: kill -KILL $PPID; sleep 100; ${kill}; touch acted`;
  cluster.edit('config.yaml', (text) => text.replaceAll(/\bkill: ([^,]*)/g, slow));
  await fencepost(cluster, 'run', 'replica-lost', '--allow', 'lose-replica', ...nsContext);
  const heal = () => fencepost(cluster, 'heal', '--config', 'config.yaml');
  const hasActed = () => existsSync(join(cluster.folder, 'acted'));
  const early = await heal();
  expect(early.code === 7 || hasActed(), early.output).toBe(true);
  await until('the command has acted', hasActed, 120_000);
  const { code, output } = await heal();
  expect([code, await cluster.observe('whole')], output).toEqual([0, 'whole']);
});
