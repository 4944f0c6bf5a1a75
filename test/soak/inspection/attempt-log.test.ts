/** A PostgreSQL log of rejected writes, as used by `history` and Prometheus metrics. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { fencepost, startFencepost } from '../../helpers/fencepost.ts';
import { rowsOf, startPostgres } from '../../helpers/postgres.ts';
import { useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';

const postgres = await startPostgres();
const redis = useLab({ system: 'redis' });
let folder = '';
let events = '';
const startedAt = '2026-12-17T02:54:10.000Z';
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'fencepost-attempts-'));
  events = join(folder, 'events.jsonl');
  const acquire = (worker: string, fence: string, atMs: number): readonly object[] => {
    const base = { process: worker, op: fence };
    const about = { action: 'acquire', worker, attempt: 1, lock: 'orders:42', leaseMs: 2000 };
    return [
      { kind: 'invoke', atNs: `${atMs}000000`, ...base, ...about, owner: `owner-${worker}` },
      { kind: 'complete', atNs: `${atMs + 5}000000`, ...base, outcome: 'ok', fence },
    ];
  };
  const header = { schemaVersion: 1, kind: 'header', clock: 'app', startedAt };
  const lines = [header, ...acquire('A', '41', 0), ...acquire('B', '42', 2100)];
  await writeFile(events, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
});
afterAll(async () => {
  await postgres.stop();
  await rm(folder, { recursive: true, force: true });
});

const attempt = (at: string, accepted: boolean, fence: string, code: string): string =>
  `INSERT INTO lock_attempts VALUES ('orders:42', ${at}, ${accepted}, ${fence}, 'o-42', ${code})`;

test('history merges the attempt log with events, and metrics count stale refusals', async () => {
  const asked = ['history', 'orders:42', '--events', events, '--resource', postgres.url];
  const none = await fencepost(asked);
  expect(none).toMatchObject({ code: 2, stdout: '' });
  expect(none.stderr).toMatch(
    /resource's lock_attempts log.*lock_attempts.*\n.*create a table or view/,
  );

  const columns =
    'lock text, at timestamptz, accepted boolean, fence numeric, subject text, code text';
  await rowsOf(postgres.url, `CREATE TABLE lock_attempts (${columns})`);
  await rowsOf(postgres.url, attempt("'2026-12-17 02:54:13+00'", true, '42', 'NULL'));
  await rowsOf(postgres.url, attempt("'2026-12-17 02:54:14+00'", false, '41', "'stale-token'"));
  const told = await fencepost(asked);
  expect(told).toMatchObject({ code: 0 });
  expect(told.stdout).toMatch(/^ +4\.000 {2}A: work o-42 with fence 41 REFUSED stale-token/m);
  expect(told.stdout).toMatch(
    /^overlap 1: 2\.105 to 4\.000 s .*A \(fence 41\) and B \(fence 42\); .* 0 accepted, 1 rejected$/m,
  );
  expect(told.stderr).toContain(`times are seconds since ${startedAt}`);

  const args = ['watch', '--target', redis.target, '--metrics', '127.0.0.1:0'];
  const { child, ended } = startFencepost([...args, '--resource', postgres.url]);
  let notes = '';
  child.stderr?.on('data', (text: string) => (notes += text));
  const url = await until('metrics are served', () => /metrics at (\S+)/.exec(notes)?.[1]);
  const scrape = async (): Promise<string> => (await fetch(url)).text();
  // Refusals from before the watch started are not counted.
  expect(await scrape()).not.toMatch(/^fencepost_resource_stale_refusals_total\{/m);
  await rowsOf(postgres.url, attempt('now()', false, '41', "'stale-token'"));
  await rowsOf(postgres.url, attempt('now()', false, '42', "'wrong-state'"));
  const line = /^fencepost_resource_stale_refusals_total\{group="orders:\*"\} 1$/m;
  expect(await scrape()).toMatch(line);
  expect(await scrape()).toMatch(line);
  child.kill('SIGTERM');
  await ended;
  for (const { stdout, stderr } of [none, told]) {
    expect(stdout + stderr).not.toContain(encodeURIComponent(postgres.password));
  }
});

test('reports an unreachable resource without its password', async () => {
  const url = 'postgres://shop:secret-word@127.0.0.1:1/shop';
  const ran = await fencepost(['history', 'orders:42', '--events', events, '--resource', url]);
  expect(ran).toMatchObject({ code: 4, stdout: '' });
  expect(ran.stderr).toMatch(
    /the resource postgres:\/\/shop:\*{3}@127\.0\.0\.1:1\/shop cannot be read/,
  );
  expect(ran.stderr).not.toContain('secret-word');
});
