/** Outcomes and listings on Redlock servers, including servers that disagree. */
import fc from 'fast-check';
import type { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { lockRef } from '../../../../../src/on-call/commands/common/lock-ref.ts';
import { fencepost } from '../../../../helpers/fencepost.ts';
import { useLab } from '../../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../../../locks/backend/subject.ts';
import { rawRedis } from '../../../systems/redis/redis-seeder.ts';
import { open, release, token } from './operator.ts';
import { releaseProperties } from './redis-subjects.ts';

const lab = useLab({ system: 'redlock' });
const name = 'job:lock';
const [a, b, c] = [token(1), token(2), token(3)] as const;
let raw: readonly Redis[];
beforeAll(() => {
  raw = lab.lab.servers.map(({ port }) => rawRedis(`redis://127.0.0.1:${port}`));
});
beforeEach(async () => {
  await Promise.all(raw.map((one) => one.flushall()));
});
afterAll(() => {
  for (const one of raw) one.disconnect();
});

/** Sets one owner and TTL per server. A TTL of 0 means no expiry. */
async function place(
  owners: readonly (string | null)[],
  ttlsS: readonly number[] = [],
): Promise<void> {
  for (const [at, server] of raw.entries()) {
    const [owner, ttlS] = [owners[at] ?? null, ttlsS[at] ?? 600];
    await (owner === null ? server.del(name) : server.set(name, owner));
    if (ttlS > 0) await server.expire(name, ttlS);
  }
}

const values = (): Promise<(string | null)[]> => Promise.all(raw.map((one) => one.get(name)));

releaseProperties(
  () => lab.target,
  () => raw.slice(1),
);

test('for any distribution of owners, only the selected one is released', async () => {
  const backend = await open(lab.target);
  const owners = fc.array(fc.constantFrom(a, a, b, c, null), { minLength: 5, maxLength: 5 });
  const property = fc.asyncProperty(
    owners,
    fc.constantFrom(undefined, a, b),
    async (before, holder) => {
      await place(before);
      const distinct = [...new Set(before)].filter((one) => one !== null);
      const clear = distinct.find(
        (one) => distinct.length === 1 || before.filter((x) => x === one).length >= 3,
      );
      const meant = holder ?? clear;
      const outcome = await release(backend, name, holder === undefined ? {} : { holder });
      if (meant === undefined && distinct.length > 0)
        expect(outcome).toBe('plan:format-recognised');
      else expect(outcome).toBe(distinct.includes(meant ?? '') ? 'released' : 'already-gone');
      expect(await values()).toEqual(before.map((one) => (one === meant ? null : one)));
    },
  );
  await fc.assert(property, { seed: 1861, numRuns: 40, plugins: [fc.unbiased()] });
});

test('an owner counts once', async () => {
  await place([a, a, b, b]);
  expect(await (await open(lab.target)).inspect(lockRef(name, {}), forever)).toMatchObject({
    state: 'split',
    holders: { value: [{ owner: a }, { owner: b }] },
  });
});

test.each([
  [[1000, 2000, 3000, 4000, 5000], 'held', 3],
  [[0, 0, 1000, 2000, 4000], 'held', 4],
  [[1000, 2000, 0, 0, 0], 'no-ttl', 'never'],
])('the TTL is the time until the majority is lost: %j', async (ttlsS, state, kiloseconds) => {
  await place([a, a, a, a, a], ttlsS);
  const { stdout } = await fencepost([
    'show',
    name,
    '--observe',
    '100ms',
    '-o',
    'json',
    '--target',
    lab.target,
  ]);
  const shown = JSON.parse(stdout) as { state: string; lease: { kind: string; ttlMs?: number } };
  const { kind, ttlMs } = shown.lease;
  expect([shown.state, ttlMs === undefined ? kind : Math.round(ttlMs / 1e6)]).toEqual([
    state,
    kiloseconds,
  ]);
});

test('a release refused by the only server with a copy is reported as refused', async () => {
  await place([a]);
  onTestFinished(async () => {
    await raw[0]?.config('SET', 'min-replicas-to-write', 0);
  });
  const meanwhile = async (): Promise<unknown> => raw[0]?.config('SET', 'min-replicas-to-write', 1);
  expect(await release(await open(lab.target), name, { meanwhile })).toBe('refused');
  expect(await values()).toContain(a);
});

test('the plan checks the permissions on every server with a copy', async () => {
  await place([a, a, a]);
  for (const [at, one] of raw.entries())
    await one.call('ACL', 'SETUSER', 'op', 'on', '>pw', '~*', '+@all', at === 2 ? '-del' : '+del');
  expect(await release(await open(lab.target.replace('//', '//op:pw@')), name)).toBe(
    'plan:account-may-release',
  );
});

test('a listing applies --pattern to every copy, and other data on one server hides nothing', async () => {
  await raw[0]?.rpush('cron:billing', 'data');
  for (const one of raw.slice(1)) await one.set('cron:billing', 'worker-3');
  const { locks } = (await open(lab.target)).list(
    { ...everyLock, lockPatterns: ['cron:*'] },
    forever,
  );
  expect(await collect(locks)).toMatchObject([
    { state: 'no-ttl', holders: { value: [{ owner: 'worker-3' }] } },
  ]);
});
