/** The run observer reads a record and then its lease. The lease can end between the two reads. */
import type { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseText, stringToText } from '../../../../src/base/domain/text.ts';
import { observeEtcdLocks } from '../../../../src/systems/etcd/protocols/observer.ts';
import type { LockObserver } from '../../../../src/chaos/protocol/protocol.ts';
import { useLab } from '../../../helpers/servers.ts';
import { enter, rawEtcd } from './etcd-seeder.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

const lab = useLab({ system: 'etcd' });
const rounds = 40;
let raw: Etcd3;
let observer: LockObserver;

beforeAll(async () => {
  raw = rawEtcd(lab.target);
  const how = { requestTimeoutMs: 5000, clientName: 'fencepost-test' };
  observer = await observeEtcdLocks({ ...how, target: parseTarget(lab.target) }, 'queue');
});
afterAll(async () => {
  await observer.close();
  raw.close();
});

test('a lease revoked during a read is reported as session-ended, not expired', async () => {
  const causes = new Map<string, number>();
  for (let round = 1; round <= rounds; round += 1) {
    const lock = `jobs/${round}`;
    const { lease } = await enter(raw, parseText(lock), 'a', 60);
    expect(await observer.state(lock)).toMatchObject({ kind: 'held', owner: 'a' });
    const looks = [observer.state(lock), observer.state(lock)];
    await Promise.all([...looks, raw.leaseClient.leaseRevoke({ ID: lease })]);
    const { cause } = await observer.end(lock, stringToText('a'));
    causes.set(cause, (causes.get(cause) ?? 0) + 1);
  }
  expect([...causes]).toEqual([['session-ended', rounds]]);
});
