/** Records two concurrent holders, then reports them with `history` by resource name. */
import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseText } from '../../src/base/domain/text.ts';
import { redisFenced } from '../../src/systems/redis/protocols/fenced.ts';
import { fencepost, startFencepost } from '../helpers/fencepost.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { until } from '../helpers/until.ts';
import { parseTarget } from '../../src/systems/registry.ts';

const redis = useLab({ system: 'redis' });
const resource = 'order/42';
const lock = `lock-${createHash('sha256').update(resource).digest('hex').slice(0, 32)}`;
let folder = '';
let config = '';
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'fencepost-incident-'));
  config = join(folder, 'config.yaml');
  const names = `lockNames: { 'order/*': 'lock-{sha256:32}' }`;
  const text = `version: 1\ncontexts:\n  prod:\n    target: ${redis.target}\n    ${names}\n`;
  await writeFile(config, text, { mode: 0o600 });
});
afterAll(() => rm(folder, { recursive: true, force: true }));

/** A worker event log. It uses Unix time so that it can be merged with other sources. */
class EventFile {
  readonly #lines = ['{"schemaVersion":1,"kind":"header","clock":"hosts"}'];
  #op = 0;

  /** Runs `work` as one operation of `worker`. */
  async operation(
    worker: string,
    action: string,
    more: object,
    work: () => Promise<object>,
  ): Promise<void> {
    const op = String((this.#op += 1));
    const base = { process: worker, op };
    const about = { action, worker, attempt: 1, lock: resource, owner: `owner-${worker}` };
    this.#line({ kind: 'invoke', ...base, ...about, ...more });
    const reply = await work();
    this.#line({ kind: 'complete', ...base, ...reply });
  }

  #line(event: object): void {
    this.#lines.push(JSON.stringify({ atNs: `${Date.now()}000000`, ...event }));
  }

  get text(): string {
    return `${this.#lines.join('\n')}\n`;
  }
}

test('history reports overlapping holders together with the recorded lock state', async () => {
  const recording = join(folder, 'locks.jsonl');
  await redisDo(redis, ['SET', 'lock:there', 'somebody', 'PX', '600000']);
  const args = ['watch', '--target', redis.target, '--record', recording, '--every', '200ms'];
  const { child, ended } = startFencepost(args);
  let shown = '';
  child.stdout?.on('data', (text: string) => (shown += text));
  const client = await redisFenced.connect({
    target: parseTarget(redis.target),
    requestTimeoutMs: 5000,
    clientName: 'test',
    mutation: undefined,
  });
  const events = new EventFile();
  const acquire = (worker: string): Promise<void> =>
    events.operation(worker, 'acquire', { leaseMs: 4000 }, async () => {
      const owner = parseText(`owner-${worker}`);
      const reply = await client.acquire({ lock, owner, leaseMs: 4000, waitMs: 0 });
      if (reply.outcome !== 'ok') return { outcome: 'fail', code: reply.code };
      return { outcome: 'ok', fence: String(reply.grant.fence) };
    });
  await until('the recorder looks', () => shown.includes('lock:there'));
  await acquire('A');
  await until('the recorder has A', () => shown.includes('owner-A'));
  // A is stalled and does not renew.
  await until('its lease is over', () => shown.includes('"kind":"freed"'));
  await acquire('B');
  await until('the recorder has B', () => shown.includes('owner-B'));
  const work = { resource: 'orders', subject: 'o-42' };
  await events.operation('B', 'write', { ...work, fence: '2' }, () =>
    Promise.resolve({ outcome: 'ok', accepted: true }),
  );
  await events.operation('A', 'write', { ...work, fence: '1' }, () =>
    Promise.resolve({ outcome: 'fail', code: 'stale-token', accepted: false }),
  );
  await client.close();
  child.kill('SIGTERM');
  await ended;
  const file = join(folder, 'events.jsonl');
  await writeFile(file, events.text);

  const asked = ['history', `prod/${resource}`, '--config', config];
  const told = await fencepost([...asked, '--events', file, '--recording', recording]);
  expect(told).toMatchObject({ code: 0 });
  expect(told.stderr).toContain(`the lock for the resource "${resource}" is ${lock}`);
  expect(told.stderr).toMatch(/2 grants · 1 interval of overlapping work/);
  const lines = told.stdout.trimEnd().split('\n');
  const placeOf = (part: RegExp): number => {
    const place = lines.findIndex((line) => part.test(line));
    expect(place, `${part.source} in\n${told.stdout}`).toBeGreaterThanOrEqual(0);
    return place;
  };
  const story = [
    /granted to A \(fence 1\), lease 4000 ms/,
    /recording: A \(fence 1\) no longer holds the lock: its lease (?:expired|ended, or it was released)/,
    /granted to B \(fence 2\), lease 4000 ms, after A \(fence 1\)/,
    /A \(fence 1\) and B \(fence 2\) work concurrently from here/,
    /A: write o-42 with fence 1 REFUSED stale-token/,
    /^overlap 1: .* A \(fence 1\) and B \(fence 2\); writes by the older holder: 0 accepted, 1 rejected/,
  ].map(placeOf);
  expect(story).toEqual([...story].sort((a, b) => a - b));
  // A poll may finish before or after the worker receives its reply.
  placeOf(/recording: the lock is now held by A \(fence 1\)/);
  placeOf(/recording: the lock is now held by B \(fence 2\)/);
});
