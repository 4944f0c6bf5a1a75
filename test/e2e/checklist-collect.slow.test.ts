/** `checklist --collect` on a cluster. The soak groups `live` and `partitions` have statements and failovers. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { expectOn, useStaging } from '../helpers/live-runs.ts';
import { mailerGate } from '../helpers/release-gate.ts';

const staging = useStaging('sentinel');
const collect = '--collect --context staging';
let gate: Awaited<ReturnType<typeof mailerGate>>;

beforeAll(async () => {
  gate = await mailerGate(staging(), ['lose-replica']);
});

test('servers without --collect, and those of another system, are refused', async () => {
  const { expectExit } = gate;
  await expectExit(2, 'checklist --context staging');
  await expectExit(
    2,
    `checklist --collect --target ${staging()
      .target.replace(/^[^:]+/, 'etcd')
      .replace(/\/\w+$/, '')}`,
  );
});

test('no primary is killed if Sentinel may not promote a replica', async () => {
  const setRule = (rule: string) => staging().admin(['ACL', 'SETUSER', 'admin', rule], 'r2');
  onTestFinished(async () => {
    await setRule('+slaveof');
  });
  await setRule('-slaveof');
  const { stderr, actions } = await expectOn(
    staging(),
    4,
    'run',
    'primary-crashes',
    '--allow',
    'crash-primary',
  );
  expect([stderr, actions]).toEqual([expect.stringContaining('ACL SETUSER admin +slaveof\n'), []]);
});

test('the audit reads the replicas that can be promoted, with the waivers beside the checklist', async () => {
  const { expectExit, checklist, waive } = gate;
  const configure = (settings: string) =>
    staging().admin(['CONFIG', 'SET', ...settings.split(' ')], 'r3');
  const audit = 'audit --context staging --check R04';
  onTestFinished(async () => {
    await configure('maxmemory 0 replica-priority 100');
  });
  await configure('maxmemory 100mb maxmemory-policy allkeys-lru');
  await expectExit(1, audit);
  // The failed check decides, so no test runs.
  expect(await checklist(1, collect)).toMatchObject({ tested: [] });
  expect(gate.lastStderr()).toMatch(/Do not ship wallet.*--keep-going/s);
  waive('R04');
  expect(await checklist(3, `${collect} --deadline 1ms`)).toMatchObject({
    acceptedRisks: expect.arrayContaining([expect.stringContaining('R04')]) as string[],
    tested: [],
    remedy: `fencepost checklist ${collect}`,
  });
  await configure('replica-priority 0');
  await expectExit(0, audit);
});

test('a program is explored in the lab, and the cluster loses one replica once that is allowed', async () => {
  const { ships, expectExit, folder } = gate;
  const { findings } = await ships(collect);
  expect(findings.map(({ id }) => id)).toContain('untested-deployment');
  const [announced] = /running in the lab: .*/.exec(gate.lastStderr()) ?? [];
  expect(announced).toContain('lose-primary');
  expect(announced).not.toContain('change-leader');
  expect(readFileSync(join(folder, 'fencepost-runs/audit.json'), 'utf8')).toContain(
    'observed in the tests',
  );
  expect(staging().actions()).toEqual([]);
  const { tested, points } = await ships(`${collect} --allow lose-replica`);
  expect(tested).toMatchObject([
    { isSample: true, faults: ['lose-replica'] },
    { isSample: false, faults: expect.arrayContaining(['pause', 'lose-primary']) as string[] },
  ]);
  expect(points[0]?.observed).toEqual([expect.stringContaining('lock:mail')]);
  expect(
    staging()
      .actions()
      .filter((one) => one.startsWith('kill')),
  ).toHaveLength(1);
  await expectExit(2, 'checklist --collect --context unknown');
  expect(readFileSync(join(folder, 'fencepost-runs/checklist.html'), 'utf8')).toContain(
    '<h1>No decision',
  );
});
