/** Keys that block a lock without holding it, and values that are more than one holder's token. */
import type { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { causeOf, diagnose, needsAttention } from '../../../../src/locks/model/diagnosis.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { verifyRelease } from '../../../../src/on-call/release/verify.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import { useLab } from '../../../helpers/servers.ts';
import { dialoguePlan, objections } from '../../on-call/release/dialogue-plan.ts';
import { execute, overriding } from '../../on-call/release/in-process.ts';
import { collect, everyLock, forever } from '../../locks/backend/subject.ts';
import { enter, openTarget, rawEtcd } from './etcd-seeder.ts';

const lab = useLab({ system: 'etcd' });
let raw: Etcd3;
let backend: Backend;

beforeAll(async () => {
  raw = rawEtcd(lab.target);
  backend = await openTarget(lab.target);
});
beforeEach(async () => {
  await raw.delete().all();
});
afterAll(async () => {
  await backend.close();
  raw.close();
});

const contend = () => enter(raw, parseText('billing'), '', 600);
const listed = async () => (await collect(backend.list(everyLock, forever).locks)).map(diagnose);
const plan = () =>
  dialoguePlan(backend, 'billing', { observe: 'off', ...overriding('no-renewal') });
const containing = (text: string) => expect.stringContaining(text) as string;

test.each(['billing/settings', 'billing/.config', 'billing/-/deep/key', 'billing/'])(
  'behind the older key %s, every contender waits and none can be released',
  async (key) => {
    await raw.put(key).value('gold');
    const list = [{ record: (await contend()).key }, { record: (await contend()).key }];
    const locks = await listed();
    expect(locks).toMatchObject([{ holders: { value: [] }, waiters: { list } }]);
    expect(locks.map(causeOf)).toMatchObject([
      { code: 'older-key-under-prefix', text: containing(key) },
    ]);
    expect((await plan()).refusedBy[0]).toMatchObject({ level: 'hard', text: containing(key) });
  },
);

test('a key between the holder and its waiter is named before and after the release', async () => {
  await contend();
  await raw.put('billing/settings').value('gold');
  await contend();
  const made = await plan();
  expect(made.preview.effects).toMatchObject([{ kind: 'still-blocked' }]);
  expect(await execute(backend, made)).toMatchObject({
    outcome: 'released',
    verification: { stillBlocked: containing('billing/settings') },
  });
});

test('a newer key, or one beside the prefix, does not block the handover', async () => {
  await raw.put('billing-settings').value('gold');
  await contend();
  await contend();
  await raw.put('billing/settings').value('gold');
  expect((await listed()).map(needsAttention)).toEqual([false]);
  const { outcome, verification } = await execute(backend, await plan());
  expect([outcome, verification?.stillBlocked]).toEqual(['taken-over-by', undefined]);
});

test('the verification counts a waiter that has already finished', async () => {
  await contend();
  const { detail } = await plan();
  await raw.delete().all();
  await contend();
  const takenOver = await backend.inspect(detail.ref, forever);
  await raw.delete().all();
  const inspect = vi.spyOn(backend, 'inspect').mockResolvedValueOnce(takenOver);
  const verification = await verifyRelease(
    backend,
    detail,
    { holdOwner: undefined, hasHolderStopped: false },
    1000,
    forever,
  );
  inspect.mockRestore();
  expect(verification).toMatchObject({ outcome: 'free', takeovers: 1 });
});

const semaphore = 'fleet/rebootlock/semaphore';
const asPlain = { ref: { name: parseText(semaphore), convention: 'plain' } };

test.each([
  '{"semaphore":3,"max":3,"holders":[]}',
  '{"Limit":2,"Holders":{}}',
  '{"max":1,"holders":null}',
  '{"holderIdentity":""}',
])('%s is free', async (value) => {
  await raw.put(semaphore).value(value);
  expect((await listed()).map(needsAttention)).toEqual([false]);
  await expect(dialoguePlan(backend, semaphore, asPlain)).rejects.toMatchObject({
    code: 'already-gone',
  });
});

test.each([
  ['{"semaphore":2,"max":3,"holders":["node-a"]}', ['side-effects']],
  ['{"owner":"node-a","tags":[]}', []],
])('deleting %s requires the overrides %j', async (value, guards) => {
  await raw.put(semaphore).value(value);
  expect(await objections(backend, semaphore, asPlain)).toEqual(guards);
});
