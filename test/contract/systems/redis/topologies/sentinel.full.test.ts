/** The backend contract and Sentinel-specific behavior of the Redis adapter. */
import { beforeAll, describe, expect, test } from 'vitest';
import { valueOf } from '../../../../../src/base/domain/known.ts';
import { stringToText } from '../../../../../src/base/domain/text.ts';
import { useLab } from '../../../../helpers/servers.ts';
import { until } from '../../../../helpers/until.ts';
import { describeBackend } from '../../../locks/backend/backend.contract.ts';
import { collect, everyLock, forever } from '../../../locks/backend/subject.ts';
import { openTarget, plainSeeder, rawRedis } from '../redis-seeder.ts';
import { parseText } from '../../../../../src/base/domain/text.ts';

const lab = useLab({ system: 'redis-sentinel' });

const portOf = (name: string): number =>
  lab.lab.servers.find((server) => server.name === name)?.port ?? 0;
const primary = (): string => `redis://127.0.0.1:${portOf('redis')}`;

beforeAll(async () => {
  const raw = rawRedis(primary());
  await raw.call('ACL', 'SETUSER', 'reader', 'on', '>pw', '~*', '&*', '+@read');
  await raw.quit();
});

describeBackend('Redis behind Sentinel', {
  facts: {
    names: 'any-bytes',
    holderIs: 'owner-value',
    lease: 'ttl',
    whenFree: 'gone',
    hold: 'replaces',
    history: 'present-holder',
    fence: 'none',
    readOnlyAccount: 'refused',
  },
  open: () => openTarget(lab.target),
  openAt: (port) => openTarget(`redis+sentinel://127.0.0.1:${port}/mymaster`),
  async openThrough(through) {
    const ways = await Promise.all(
      ['redis', 'replica-1', 'replica-2'].map(async (name) => {
        const port = portOf(name);
        return `nat=127.0.0.1:${port}~127.0.0.1:${await through(port)}`;
      }),
    );
    return openTarget(`${lab.target}?${ways.join('&')}`);
  },
  openReadOnly: () => openTarget(lab.target.replace('://', '://reader:pw@')),
  seed: () => Promise.resolve(plainSeeder(primary())),
  pattern: (beginning) => parseText(`contract:${beginning}*`),
});

describe('Sentinel discovery', () => {
  test('reports the primary name and how many sentinels agree', async () => {
    const seeder = plainSeeder(primary());
    const grant = await seeder.take(stringToText('seen:lock'), 'owner-1', 60_000);
    const backend = await openTarget(lab.target);
    const seen = await backend.inspect(grant.ref, forever);
    expect(seen?.server).toMatchObject({
      endpoint: `127.0.0.1:${portOf('redis')}`,
      via: 'Sentinel mymaster, 3 of 3 agree',
      doubts: [],
    });
    const probe = await backend.probe(forever);
    expect(probe.topology).toMatchObject({
      value: 'primary with 2 replicas (Sentinel mymaster, 3 of 3 agree)',
    });
    expect(probe.healthy).toMatchObject({ value: { can: true } });
    await backend.close();
    await seeder.close();
  });

  test('an unknown primary name is a usage error', async () => {
    const backend = await openTarget(lab.target.replace('/mymaster', '/theirs'));
    await expect(collect(backend.list(everyLock, forever).locks)).rejects.toMatchObject({
      exitCode: 2,
      code: 'unknown-primary',
      message: expect.stringContaining('monitors no primary named "theirs"') as string,
    });
    await backend.close();
  });

  test('a target without a primary name is rejected on open', async () => {
    const open = (url: string): Promise<unknown> => Promise.resolve().then(() => openTarget(url));
    await expect(open(lab.target.replace('/mymaster', ''))).rejects.toMatchObject({
      code: 'bad-target',
    });
  });

  test('nat= remaps an announced address', async () => {
    const announced = `127.0.0.1:${portOf('redis')}`;
    const backend = await openTarget(`${lab.target}?nat=${announced}~127.0.0.1:1`);
    await expect(backend.probe(forever)).rejects.toMatchObject({ code: 'target-unreachable' });
    await backend.close();
  });
});

test('a release reports how many replicas acknowledged it', async () => {
  const seeder = plainSeeder(primary());
  const backend = await openTarget(lab.target);
  const release = async (word: string) => {
    const grant = await seeder.take(stringToText(`${word}:lock`), 'owner-1', 60_000);
    const seen = await backend.inspect(grant.ref, forever);
    if (seen === undefined) throw new Error('the lock was just taken');
    return backend.release(seen, { timeoutMs: 5_000 }, forever);
  };
  expect(await release('heard')).toMatchObject({
    outcome: 'released',
    replicas: { value: { confirmed: 2, of: 2 } },
  });
  const pid = lab.lab.servers.find(({ name }) => name === 'replica-2')?.pid ?? 0;
  process.kill(pid, 'SIGSTOP');
  try {
    expect(await release('unheard')).toMatchObject({
      outcome: 'released',
      replicas: { value: { confirmed: 1, of: 2 } },
    });
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  await backend.close();
  await seeder.close();
});

// This test must run last because it kills lab servers.
describe('when the primary is killed', () => {
  test('refuses a release from the old snapshot and reports an unreachable sentinel', async () => {
    const seeder = plainSeeder(primary());
    const grant = await seeder.take(stringToText('lost:lock'), 'owner-1', 60_000);
    const backend = await openTarget(lab.target);
    const seen = await backend.inspect(grant.ref, forever);
    if (seen === undefined) throw new Error('the lock was just taken');
    await seeder.close();
    await lab.lab.kill('sentinel-3');
    const before = portOf('redis');
    await lab.lab.kill('redis');
    const moved = await until(
      'both living sentinels name another primary, and neither is failing it over',
      async () => {
        const now = await backend.probe(forever).catch(() => undefined);
        const agreed = now?.server.via === 'Sentinel mymaster, 2 of 3 agree';
        return now?.server.endpoint !== `127.0.0.1:${before}` && agreed && now.writable.can && now;
      },
      30_000,
    );
    expect(moved.server.doubts).toEqual([expect.stringContaining('a sentinel cannot be queried')]);
    await until('the failover is over, and minded', async () => {
      const probe = await backend.probe(forever).catch(() => undefined);
      const no = probe && valueOf(probe.healthy);
      return no?.can === false && /changed the primary \S+ ago/.test(no.reason);
    });
    const result = await backend.release(seen, { timeoutMs: 5_000 }, forever);
    expect(result).toMatchObject({
      outcome: 'refused',
      reason: 'the server was restarted or replaced after the lock was inspected',
    });
    await backend.close();
  });
});
