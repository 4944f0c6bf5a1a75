/** Audits valid and invalid lock names and scopes on a real Redis. */
import { describe, expect, test } from 'vitest';
import { selectChecks } from '../../../helpers/audit-checks.ts';
import { fencedKeys } from '../../../../src/systems/redis/conventions/fenced-layout.ts';
import { useLab } from '../../../helpers/servers.ts';
import { auditOf, testClaims } from '../../release-gate/audit/stage.ts';
import { openTarget, rawRedis } from './redis-seeder.ts';

const lab = useLab({ system: 'redis' });

async function states(): Promise<Readonly<Record<string, string>>> {
  const checks = selectChecks(undefined, [], 'keys');
  const { results } = await auditOf(openTarget(lab.target), checks, { leaseMs: 10_000 });
  return Object.fromEntries(results.map(({ id, judgement }) => [id, judgement.state]));
}

describe('audit --keys', () => {
  test('fails badly named and badly scoped locks', async () => {
    const raw = rawRedis(lab.target);
    const asleep = rawRedis(lab.target);
    for (let at = 0; at < 12; at += 1) await raw.set(`{lock}${at}`, 'a', 'PX', 600_000);
    expect(await states()).toMatchObject({ N01: 'fail', N03: 'fail' });
    await raw.set('lock:mail:a.b@c.org', 'a', 'PX', 600_000);
    const owner = '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51';
    await raw.hset('{shop', owner, '1');
    await raw.pexpire('{shop', 60_000);
    await raw.set('redisson_lock_token:{shop', '7');
    await raw.hset('all-orders', owner, '1');
    await raw.pexpire('all-orders', 60_000);
    const more = Array.from({ length: 11 }, () => rawRedis(lab.target));
    for (const one of [asleep, ...more]) await one.subscribe('redisson_lock__channel:{all-orders}');
    const { lock } = fencedKeys('eu:job:1');
    const grantedAt = String(Date.now() - 900_000);
    await raw.hset(lock, { owner, fence: '7', grantedAt, leaseMs: '10000' });
    await raw.pexpire(lock, 10_000);
    expect(await states()).toMatchObject({ N02: 'fail', N04: 'fail', N05: 'fail', N06: 'fail' });
    for (const one of [asleep, ...more]) one.disconnect();
    await raw.flushall();
    await raw.quit();
  });

  test('passes twelve fenced locks named by type and ID', async () => {
    const raw = rawRedis(lab.target);
    for (let at = 0; at < 12; at += 1) {
      const { lock, fence } = fencedKeys(`eu:order:${at}`);
      const grantedAt = String(Date.now() - 5000);
      await raw.hset(lock, { owner: 'web-1', fence: '7', grantedAt, leaseMs: '10000' });
      await raw.pexpire(lock, 10_000);
      await raw.set(fence, '7');
    }
    const wanted = ['N01', 'N02', 'N03', 'N04', 'N05', 'N06'].map((id) => [id, 'pass']);
    expect(await states()).toEqual(Object.fromEntries(wanted));
    await raw.quit();
  });
});

testClaims('redis/audit-keys');
