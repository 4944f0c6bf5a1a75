/** The release gate of a program, with kills and partitions of a cluster in network namespaces. */
import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ChecklistReport } from '../../../src/release-gate/model/checklist.ts';
import { program } from '../../helpers/fencepost.ts';
import { payoutJob } from '../../helpers/live-runs.ts';
import { nsClusterForTest } from '../../helpers/nscluster-runs.ts';
import type { NsKind } from '../../helpers/nscluster.ts';
import { waiveRisks } from '../../helpers/release-gate.ts';
import { initArguments, killsAndPartitions, payoutService } from '../../helpers/payout-service.ts';
import { isFullSoak, sampleOf } from '../size.ts';

const kinds = ['sentinel', 'etcd', 'zk'] as const;
const timeout = 3_600_000;

async function gateOn(kind: NsKind) {
  const cluster = await nsClusterForTest(kind);
  const service = payoutService(cluster.folder);
  // Programs often have the name of their Sentinel primary in their code.
  const client = readFileSync(join(service.folder, 'lock.js'), 'utf8');
  service.write('lock.js', client.replace(/\bname: .*/, "name: 'main',"));
  // The gate adds the server faults.
  if (!isFullSoak) appendFileSync(join(service.folder, 'fencepost.app.yaml'), 'faults: [pause]\n');
  const expires = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
  const waive = (reason: string, ids: readonly string[]) =>
    ids.map((id) => ({ id, scope: '*', reason, owner: 'Payments', expires }));
  const waivers = [
    ...waive('The members share one machine and its disk.', ['Z13', 'Z06', 'E04']),
    // Only an audit after the first trial finds the path of the lock.
    ...waive('The job creates the path of its lock with an open ACL.', ['Z09']),
  ];
  service.write('fencepost.waivers.yaml', JSON.stringify({ version: 1, waivers }));
  const allowed = [
    'lose-replica',
    kind === 'sentinel' ? 'lose-primary' : 'change-leader',
    'partition',
  ];
  const fencepost = (...args: string[]) =>
    cluster.act(
      'x',
      'sh',
      '-c',
      'cd service && "$@" --config ../config.yaml >../out.json',
      'sh',
      process.execPath,
      program,
      ...args,
    );
  expect(await fencepost(...initArguments)).toMatchObject({ code: 0 });
  const report = () => JSON.parse(cluster.read('out.json')) as ChecklistReport;
  const collect = async (exitCode: number, ...more: string[]) => {
    const before = killsAndPartitions(cluster.read('commands.log'));
    const flags = ['--context=staging', `--allow=${allowed.join()}`, '--output=json', ...more];
    let { code, output } = await fencepost('checklist', '--collect', ...flags);
    // The first decision lists the risks of the audit.
    if (exitCode === 0 && code === 3) {
      expect(report().findings.filter(({ id }) => !/^[A-Z]\d+$/.test(id))).toEqual([]);
      waiveRisks(service.folder, report());
      ({ code, output } = await fencepost('checklist', '--collect', ...flags));
    }
    expect([code, await cluster.isWhole()], output + cluster.read('out.json')).toEqual([
      exitCode,
      true,
    ]);
    const injected = killsAndPartitions(cluster.read('commands.log')) - before;
    expect(injected).toBeLessThanOrEqual(6);
    return { ...report(), injected };
  };
  return { ...service, allowed, collect };
}

test.each(sampleOf(kinds, 3, 1))(
  'on %s, the faulty job does not ship',
  { timeout },
  async (kind) => {
    const { collect, write } = await gateOn(kind);
    write('migrations/2.sql', 'DROP INDEX once;');
    const { coverage, remedy } = await collect(1);
    expect(coverage).toHaveLength(1);
    expect(Object.keys(coverage[0]?.results ?? {}).join()).not.toMatch(/primary|leader/);
    expect(remedy).toBeUndefined();
    expect((await collect(1)).injected).toBe(0);
  },
);

test.each(sampleOf(kinds, 3, 2))('on %s, the fixed job ships', { timeout }, async (kind) => {
  const { collect, allowed, folder } = await gateOn(kind);
  const rounds = kind === 'sentinel' && isFullSoak ? 5 : 1;
  for (let round = 0; round < rounds; round += 1) {
    rmSync(join(folder, 'fencepost-runs'), { recursive: true, force: true });
    const { tested } = await collect(0);
    const sampled = tested.filter(({ isSample }) => isSample);
    expect(sampled.map(({ faults }) => new Set(faults))).toEqual([new Set(allowed)]);
  }
  expect((await collect(0)).injected).toBe(0);
});

test(
  'a wallet with a Redis token is blocked, and the cluster confirms it',
  { timeout },
  async () => {
    const { collect, folder } = await gateOn('sentinel');
    rmSync(join(folder, 'fencepost.app.yaml'));
    payoutJob({ folder }, 'faulty');
    const { coverage, points } = await collect(1, '--keep-going');
    expect(coverage).toMatchObject([{ results: { 'primary loss': 'violated' } }]);
    const failures = points[6]?.sources.filter(({ state }) => state === 'contradicted');
    expect(new Set(failures?.map(({ runId }) => runId)).size).toBe(2);
  },
);
