import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { parseText } from '../../src/base/domain/text.ts';
import { redisFenced } from '../../src/systems/redis/protocols/fenced.ts';
import { WatchRecorder } from '../../src/on-call/recordings/recorder.ts';
import type { Change } from '../../src/on-call/watch/changes.ts';
import { fencepost, type Ran } from '../helpers/fencepost.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { parseTarget } from '../../src/systems/registry.ts';

const redis = useLab({ system: 'redis' });

beforeAll(async () => {
  await redisDo(redis, ['SET', 'lock:plain', '9f31c0a7d2e84b5fa1c6', 'PX', '600000']);
  const client = await redisFenced.connect({
    target: parseTarget(redis.target),
    requestTimeoutMs: 5000,
    clientName: 'test',
    mutation: undefined,
  });
  for (const owner of ['owner-1', 'owner-2', 'owner-3']) {
    const request = { lock: 'orders:42', owner: parseText(owner), leaseMs: 60_000, waitMs: 0 };
    const reply = await client.acquire(request);
    if (reply.outcome !== 'ok') throw new Error(`not acquired: ${reply.code}`);
    if (owner !== 'owner-3') await client.release('orders:42', reply.grant);
  }
  await client.close();
});

function history(name: string, ...args: readonly string[]): Promise<Ran> {
  return fencepost(['history', name, '--target', redis.target, ...args]);
}

describe('a lock with a history on the server', () => {
  test('lists holders oldest first, with increasing fencing tokens and their source', async () => {
    const { stdout, stderr, code } = await history('orders:42');
    expect(code).toBe(0);
    const [heading, ...rows] = stdout.trimEnd().split('\n');
    expect(heading).toMatch(/^FENCE +OWNER +GRANTED +HELD +ENDED +RECORD +SOURCE$/);
    expect(rows.map((row) => row.split(/ {2,}/).slice(0, 2))).toEqual([
      ['1', 'owner-1'],
      ['2', 'owner-2'],
      ['3', 'owner-3'],
    ]);
    expect(rows[2]).toContain('holding');
    expect(stderr).toMatch(/^3 grants · complete /);
  });

  test('--limit shows the newest grants and the total', async () => {
    const { stdout, stderr } = await history('orders:42', '--limit', '1', '--no-headers');
    expect(stdout).toMatch(/^3 +owner-3 /);
    expect(stderr).toMatch(/^the newest 1 of 3 grants · /);
  });

  test('JSON and JSON Lines encode fencing tokens as decimal strings', async () => {
    const record = z.object({
      fence: z.object({ kind: z.literal('token'), token: z.string().regex(/^\d+$/) }),
      ended: z.object({ how: z.string() }),
      source: z.string(),
    });
    const document = z.object({ schemaVersion: z.literal(1), records: z.array(record) });
    const { stdout } = await history('orders:42', '-o', 'json');
    expect(document.parse(JSON.parse(stdout)).records).toHaveLength(3);
    const lines = (await history('orders:42', '-o', 'jsonl')).stdout.trimEnd().split('\n');
    expect(lines.map((line) => record.parse(JSON.parse(line)).fence.token)).toEqual([
      '1',
      '2',
      '3',
    ]);
  });

  test('show includes the fencing token and recent holders', async () => {
    const args = ['show', 'orders:42', '--target', redis.target, '--observe', 'off'];
    const { stdout } = await fencepost(args);
    expect(stdout).toMatch(/fence +3 \(counter\)/);
    expect(stdout).toMatch(
      /history +complete .*\n +FENCE +OWNER +ENDED\n +1 +owner-1 +.*\n +2 +owner-2 /,
    );
  });
});

test('explains that a convention stores no history', async () => {
  const { stderr, code } = await history('lock:plain');
  expect(code).toBe(0);
  expect(stderr).toMatch(/completeness unknown: Redis stores no history for this kind of lock/);
});

describe('a recording', () => {
  let folder = '';
  let file = '';
  const seen = (change: object): Change =>
    ({
      ...{ target: redis.target, atMs: 0, at: new Date().toISOString() },
      ...{ lock: 'lock:plain', convention: 'plain', afterGap: false, ...change },
    }) as Change;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'fencepost-history-'));
    file = join(folder, 'locks.jsonl');
    const recorder = await WatchRecorder.open(file, { tool: 'test', targets: [redis.target] });
    const owner = '9f31c0a7d2e84b5fa1c6';
    // Grants are sorted by time, and two polls never end in the same millisecond.
    const earlier = new Date(Date.now() - 200).toISOString();
    const changes = [
      seen({ at: earlier, kind: 'seen', state: 'held', owners: ['before'], fence: undefined }),
      seen({ kind: 'handed-over', oldOwner: 'before', owner, ended: 'before-its-lease' }),
      seen({ kind: 'renewed', ttlMs: 30_000, lowestTtlMs: 4000, everyMs: undefined }),
    ];
    for (const change of changes) recorder.add([change], change.at);
    await recorder.close();
  });
  afterAll(() => rm(folder, { recursive: true, force: true }));

  test('supplies past holders, with or without a target', async () => {
    for (const { stdout, stderr, code } of [
      await history('lock:plain', '--recording', file),
      await fencepost(['history', 'lock:plain', '--recording', file]),
    ]) {
      expect(code).toBe(0);
      const rows = stdout.trimEnd().split('\n').slice(1);
      expect(rows[0]).toMatch(
        /^none +before +seen since .* +released-or-deleted at .* +recording$/,
      );
      expect(rows[1]).toMatch(/^none +9f31c0a7d2e84b5fa1c6 +seen at .*renewed late: 4s of 30s/);
      expect(stderr).toMatch(/^2 grants.*\nrecorded from .* to /);
    }
  });

  test('gives show the lowest TTL before a renewal, but no hold time from an equal owner alone', async () => {
    const args = ['show', 'lock:plain', '--target', redis.target, '--observe', 'off'];
    const { stdout, code } = await fencepost([...args, '--recording', file]);
    expect(code).toBe(0);
    expect(stdout).not.toContain('first recorded at');
    expect(stdout).toMatch(
      / {2}recording +lowest TTL: 4s of 30s before a renewal at .*, under a third/,
    );
  });

  test('is a usage error if the file is missing', async () => {
    const { stderr, code } = await fencepost(['history', 'a', '--recording', join(folder, 'no')]);
    expect(code).toBe(2);
    expect(stderr).toMatch(/cannot read the recording ".*no": no such file/);
  });
});

test('--events reports the interval in which two holders worked concurrently', async () => {
  const file = new URL('../fixtures/histories/check-then-delete.jsonl', import.meta.url).pathname;
  const { stdout, stderr, code } = await fencepost(['history', 'lock:o', '--events', file]);
  expect(code).toBe(0);
  expect(stdout).toMatch(
    /^overlap 1: 1\.110 to 2\.061 s \(951ms\) {2}B \(fence 2\) and C \(fence 3\);/m,
  );
  expect(stderr).toBe('3 grants · 1 interval of overlapping work\n');
  const other = await fencepost(['history', 'nope', '--events', file]);
  expect(other).toMatchObject({ code: 2, stdout: '' });
  expect(other.stderr).toMatch(/the events file has no events for the lock "nope"/);
});
