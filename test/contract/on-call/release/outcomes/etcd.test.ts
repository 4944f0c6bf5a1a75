/** Outcomes and listings on etcd, including accounts that are limited to a prefix. */
import { dialoguePlan } from '../dialogue-plan.ts';
import type { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseText } from '../../../../../src/base/domain/text.ts';
import { fencepost } from '../../../../helpers/fencepost.ts';
import { useLab } from '../../../../helpers/servers.ts';
import { statusGate } from '../../../systems/etcd/status-gate.ts';
import { forever } from '../../../locks/backend/subject.ts';
import { open, release, token } from './operator.ts';
import { checkReleases } from './property.ts';
import {
  addUser,
  enableUsers,
  enter,
  grantLease,
  rawEtcd,
} from '../../../systems/etcd/etcd-seeder.ts';

const lab = useLab({ system: 'etcd', options: { 'bcrypt-cost': '4' } });
const as = (user: string): string => lab.target.replace('//', `//${user}:pw@`);
let raw: Etcd3;
beforeAll(async () => {
  const plain = rawEtcd(lab.target);
  const range = { key: Buffer.from('/locks/c/'), range_end: Buffer.from('/locks/c0') };
  await addUser(plain, { name: 'reader', password: 'pw' }, { permType: 'Read', ...range });
  await enableUsers(plain, 'pw');
  plain.close();
  raw = rawEtcd(as('root'));
  for (const name of ['/locks/c', '/locks/d']) await enter(raw, parseText(name), token(1), 600);
});
afterAll(() => {
  raw.close();
});

test.each(['etcd-concurrency', 'plain'])(
  'release reports the state of the server: %s',
  async (convention) => {
    await checkReleases(await open(as('root')), {
      convention,
      canHold: true,
      lock(id) {
        const name = `/jobs/${id}/lock`;
        return {
          name,
          owner: token,
          add: async ([n = 0]) =>
            convention === 'plain'
              ? raw
                  .put(name)
                  .value(token(n))
                  .lease(await grantLease(raw, 600))
                  .exec()
              : enter(raw, parseText(name), token(n), 600),
          removeAll: () => raw.delete().prefix(name).exec(),
          owners: async () => Object.values(await raw.getAll().prefix(name).strings()),
        };
      },
    });
  },
);

test.each([
  ['/locks/c', 0, false],
  ['/locks/c/*', 0, true],
  ['/locks/*', 4, false],
])('a role on /locks/c/ finds the lock with ls %s', async (pattern, code, complete) => {
  const ran = await fencepost(['ls', pattern, '--target', as('reader'), '-o', 'json']);
  const { locks, summary } = JSON.parse(ran.stdout) as {
    locks: unknown;
    summary: { holes: string[] };
  };
  expect(locks).toMatchObject([{ name: '/locks/c', state: 'held' }]);
  expect([ran.code, summary.holes.length === 0]).toEqual([code, complete]);
});

test('the plan of a read-only account is refused', async () => {
  expect(await release(await open(as('reader')), '/locks/c')).toBe('plan:account-may-release');
});

test('checking the permissions changes nothing', async () => {
  const revision = async (): Promise<string> => (await raw.get('x').exec()).header.revision;
  const before = await revision();
  const meanwhile = async (): Promise<void> => {
    expect(await revision()).toBe(before);
  };
  expect(await release(await open(as('root')), '/locks/d', { meanwhile })).toBe('released');
});

test('a plan names every key that the account may not write', async () => {
  const backend = await open(as('reader'));
  const seen = await backend.inspect({ name: parseText('/locks/c') }, forever);
  const how = { fenceFloor: parseText('/floor') };
  expect(seen && (await backend.preflight(seen, how, forever))).toMatchObject({
    result: 'denied',
    reason: expect.stringMatching(/\/locks\/c\/\w+, \/floor$/) as unknown,
  });
});

test('member status is read from a server that requires a token for it', async () => {
  const backend = await open(await statusGate(as('root')));
  expect(await backend.probe(forever)).toMatchObject({
    version: { kind: 'known' },
    healthy: { kind: 'known', value: { can: true } },
  });
});

test('the release of a holder whose lease has ended still asks whether it has stopped', async () => {
  const name = parseText('/detached');
  const holder = await enter(raw, name, token(1), 600);
  await raw.put(holder.key).value(token(1));
  await raw.leaseClient.leaseRevoke({ ID: holder.lease });
  // Only the waiter's key shows that the holder's key is named after a lease.
  await enter(raw, name, token(2), 600);
  const backend = await open(as('root'));
  expect(await dialoguePlan(backend, name, { holderStopped: undefined })).toMatchObject({
    liveness: { verdict: 'likely-dead' },
    unanswered: [{ name: 'owner-connection' }],
  });
  expect(await release(backend, name, {})).toBe('taken-over-by');
});
