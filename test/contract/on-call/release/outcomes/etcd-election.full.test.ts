/** A new leader resets every lease. That is no sign of life. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseText } from '../../../../../src/base/domain/text.ts';
import { AuditLog } from '../../../../../src/on-call/release-log/audit-log.ts';
import { executeRelease } from '../../../../../src/on-call/release/execute.ts';
import { planRelease } from '../../../../../src/on-call/release/plan.ts';
import { waitForExpiry } from '../../../../../src/on-call/release/wait-expiry.ts';
import { useLab } from '../../../../helpers/servers.ts';
import { forever } from '../../../locks/backend/subject.ts';
import { enter, rawEtcd } from '../../../systems/etcd/etcd-seeder.ts';
import { open, request, token } from './operator.ts';

const lab = useLab({ system: 'etcd', members: 3 });

async function findLeader() {
  const urls = lab.target
    .replace('etcd://', '')
    .split(',')
    .map((member) => `etcd://${member}`);
  const members = urls.map((url) => rawEtcd(url));
  onTestFinished(() => {
    for (const one of members) one.close();
  });
  const states = await Promise.all(members.map((one) => one.maintenance.status()));
  const leader = states.findIndex(({ header, leader }) => header.member_id === leader);
  const targetID = states[(leader + 1) % states.length]?.header.member_id ?? '';
  return { url: urls[leader] ?? '', client: members[leader], targetID };
}

async function moveLeader(): Promise<void> {
  const { client, targetID } = await findLeader();
  await client?.maintenance.moveLeader({ targetID });
}

test('--wait-expiry waits for the lease of a dead holder that an election has reset', async () => {
  const raw = rawEtcd(lab.target);
  onTestFinished(() => {
    raw.close();
  });
  const backend = await open(lab.target);
  await enter(raw, parseText('export'), token(1), 8);
  let moved: Promise<void> | undefined;
  const waited = await waitForExpiry(backend, request('export'), forever, (leftMs) => {
    if (leftMs < 4000) moved ??= moveLeader();
  });
  expect(moved).toBeDefined();
  await moved;
  expect(waited.now).toBe('free');
});

test('an election after the plan is not blamed on the holder', async () => {
  const raw = rawEtcd(lab.target);
  const folder = await mkdtemp(join(tmpdir(), 'fencepost-election-'));
  onTestFinished(async () => {
    raw.close();
    await rm(folder, { recursive: true });
  });
  // This member changes its role, which is no reason to refuse.
  const backend = await open((await findLeader()).url);
  const log = await AuditLog.open(join(folder, 'releases.jsonl'), undefined);
  await enter(raw, parseText('import'), token(2), 600);
  const plan = await planRelease(backend, { ...request('import'), observe: 4000 }, log, forever);
  await moveLeader();
  const operator = { user: 'test', host: 'test' };
  const how = { operator, timeoutMs: 5000, verifyMs: 0, notifyMs: 0 };
  const { result } = await executeRelease(backend, { ...plan, refusedBy: [] }, log, how, forever);
  expect(result).toMatchObject({
    outcome: 'refused',
    reason: expect.stringContaining('election') as unknown,
  });
});
