import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { Registry } from 'prom-client';
import { beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { EventMetrics } from '../../../../src/on-call/metrics/event-metrics.ts';
import { LockGroups, otherGroup } from '../../../../src/on-call/watch/lock-groups.ts';
import { ResourceMetrics } from '../../../../src/on-call/metrics/resource-metrics.ts';
import { WatchMetrics, type ForcedRelease } from '../../../../src/on-call/metrics/watch-metrics.ts';
import { comparePolls } from '../../../../src/on-call/watch/changes.ts';
import { nothingSeen, type Memory } from '../../../../src/on-call/watch/observation.ts';
import { lockOf, inspect, type LockFacts } from '../../../helpers/looks.ts';

const rulesFile = new URL('../../../../prometheus/fencepost.rules.yml', import.meta.url).pathname;
const alertsFile = new URL('../../../fixtures/fencepost.rules.test.yml', import.meta.url).pathname;
const target = 'redis://127.0.0.1:6379';
const labels = (group: string): string => `{target="${target}",group="${group}"}`;

let registry: Registry;
let memory: Memory;
let forced: readonly ForcedRelease[] | undefined;
let watched: WatchMetrics;
beforeEach(() => {
  registry = new Registry();
  memory = nothingSeen;
  forced = undefined;
  watched = new WatchMetrics(registry, {
    groups: new LockGroups([]),
    hottest: 2,
    forcedReleases: () => Promise.resolve(forced),
  });
});

function look(atMs: number, ...locks: readonly LockFacts[]): void {
  const seen = inspect(atMs, locks.map(lockOf));
  const step = comparePolls(memory, seen);
  memory = step.memory;
  watched.take(seen, step.changes, memory);
}

async function scrape(nowMs = 0): Promise<string> {
  await watched.refresh(nowMs);
  return registry.metrics();
}

function inLetters(value: number): string {
  return String(value).replace(/\d/g, (digit) => 'ghijklmnop'[Number(digit)] ?? '');
}

/** Returns the sample lines, without HELP, TYPE and comments. */
function series(text: string): readonly string[] {
  return text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
}

describe('groups', () => {
  const groups = new LockGroups(['report:*']);
  test.each([
    ['orders:42', 'orders:*'],
    ['/locks/deploy/lock-0000000118', '/locks/deploy/lock-*'],
    ['lock:3f2504e0-4f89-41d3-9a0c-0305e82c3301', 'lock:*'],
    ['{user:77}:lock', '{user:*}:lock'],
    ['report:eod', 'report:*'],
    ['import', 'import'],
  ])('%s belongs to %s', (name, group) => {
    expect(groups.of(stringToText(name))).toBe(group);
  });

  test('are limited to 100 plus an overflow group', () => {
    const found = new LockGroups([]);
    const all = new Set(
      Array.from({ length: 500 }, (_, at) => found.of(stringToText(inLetters(at)))),
    );
    expect(all.size).toBeLessThanOrEqual(101);
    expect(all).toContain(otherGroup);
  });
});

describe('WatchMetrics', () => {
  test('exports no series before the first poll', async () => {
    expect(series(await scrape())).toEqual([]);
  });

  test('counts the locks that elect a leader', async () => {
    look(0, { name: 'leader:1', owners: ['a'] }, { name: 'orders:1', owners: ['b'] });
    expect(series(await scrape())).toEqual(
      expect.arrayContaining([
        `fencepost_locks_elections${labels('leader:*')} 1`,
        `fencepost_locks_elections${labels('orders:*')} 0`,
      ]),
    );
  });

  test('exports holds, leases, waiters and fences by group, without owners', async () => {
    look(0, { name: 'orders:1', owners: ['secret-1'], fence: 7n, ttlMs: 30_000, waiters: 2 });
    look(
      5000,
      { name: 'orders:1', owners: ['secret-1'], fence: 7n, ttlMs: 25_000, waiters: 3 },
      { name: 'orders:2', owners: ['secret-2'], fence: 9n, ttlMs: 'never', state: 'no-ttl' },
    );
    const text = await scrape(6000);
    expect(text).not.toContain('secret');
    const found = series(text);
    const group = labels('orders:*');
    for (const line of [
      `fencepost_target_up{target="${target}"} 1`,
      `fencepost_locks${group} 2`,
      `fencepost_locks_no_ttl${group} 1`,
      `fencepost_locks_orphaned${group} 0`,
      `fencepost_lock_held_seconds${group} 6`,
      `fencepost_lock_ttl_left_seconds${group} 24`,
      `fencepost_lock_waiters${group} 3`,
      `fencepost_lock_fence${group} 9`,
      `fencepost_renewals_seen_total${group} 0`,
      `fencepost_hot_lock_waiters{target="${target}",lock="orders:1"} 3`,
    ]) {
      expect(found).toContain(line);
    }
  });

  test('omits metrics without data instead of exporting 0', async () => {
    look(0, { name: 'lock:a', ttlMs: 'session' });
    const text = series(await scrape()).join('\n');
    for (const name of [
      'ttl_left',
      'before_renewal',
      'renewals',
      'lock_fence',
      'anomalies',
      'forced',
    ]) {
      expect(text).not.toContain(name);
    }
  });

  test('exports only the up and poll age gauges for an unreachable target', async () => {
    look(0, { name: 'lock:a' });
    watched.reachable(target, false);
    const gauges = series(await scrape(9000)).filter((line) => !line.includes('_total'));
    expect(gauges).toEqual([
      `fencepost_target_up{target="${target}"} 0`,
      `fencepost_look_age_seconds{target="${target}"} 9`,
    ]);
  });

  test('counts renewals, handovers, fence decreases and forced releases', async () => {
    look(0, { name: 'lock:a', fence: 9n });
    look(21_000, { name: 'lock:a', fence: 9n, ttlMs: 9123 });
    look(22_000, { name: 'lock:a', fence: 9n, ttlMs: 30_123 });
    look(23_000, { name: 'lock:a', owners: ['B'], fence: 3n });
    forced = [
      { target, lock: stringToText('lock:a') },
      { target: 'other', lock: stringToText('x') },
    ];
    const found = series(await scrape(23_000));
    const { group } = { group: labels('lock:a') };
    expect(found).toContain(`fencepost_renewals_seen_total${group} 1`);
    expect(found).toContain(`fencepost_handovers_total${group} 1`);
    expect(found).toContain(
      `fencepost_fence_anomalies_total{target="${target}",group="lock:a",kind="fell"} 1`,
    );
    expect(found).toContain(`fencepost_forced_releases_total${group} 1`);
    await scrape(24_000);
    expect(series(await scrape(24_000))).toContain(`fencepost_forced_releases_total${group} 1`);
  });
});

describe('EventMetrics', () => {
  const event = (fields: object): string =>
    JSON.stringify({ attempt: 1, worker: 'A', process: 'A', lock: 'orders:1', ...fields });
  const invoke = (
    op: string,
    action: string,
    atMs: number,
    worker = 'A',
    more: object = {},
  ): string =>
    event({ kind: 'invoke', op, action, atNs: `${atMs}000000`, worker, process: worker, ...more });
  const complete = (op: string, atMs: number, outcome: string, more: object = {}): string =>
    JSON.stringify({ kind: 'complete', process: 'A', op, atNs: `${atMs}000000`, outcome, ...more });

  function told(...lines: readonly string[]): Promise<string> {
    const events = new EventMetrics(registry, new LockGroups([]), 1);
    for (const line of lines) events.line(line);
    events.refresh();
    return registry.metrics();
  }

  test('exports no series without events', async () => {
    expect(series(await told())).toEqual([]);
  });

  test('counts acquires, waits, holds, overlapping attempts and stale refusals', async () => {
    const found = series(
      await told(
        '{"schemaVersion":1,"kind":"header","clock":"app"}',
        'no event',
        invoke('1', 'acquire', 0),
        complete('1', 200, 'fail', { code: 'busy' }),
        invoke('2', 'acquire', 300),
        complete('2', 400, 'ok', { fence: '1' }),
        invoke('3', 'acquire', 500, 'B'),
        complete('3', 600, 'ok', { fence: '2' }),
        invoke('4', 'renew', 700),
        complete('4', 750, 'fail', { code: 'not-owner' }),
        invoke('5', 'write', 800, 'A', { fence: '1', resource: 'orders' }),
        complete('5', 900, 'fail', { code: 'stale-token', accepted: false }),
      ),
    );
    for (const line of [
      'fencepost_acquires_total{group="orders:*",result="busy"} 1',
      'fencepost_acquires_total{group="orders:*",result="ok"} 2',
      'fencepost_acquire_retries_total{group="orders:*"} 1',
      'fencepost_acquire_wait_seconds_count{group="orders:*"} 3',
      'fencepost_hold_seconds_count{group="orders:*"} 1',
      'fencepost_work_seconds_count{group="orders:*"} 1',
      'fencepost_overlapping_attempts_total{group="orders:*"} 1',
      'fencepost_concurrent_attempts{group="orders:*"} 1',
      'fencepost_renewal_failures_total{group="orders:*",reason="not-owner"} 1',
      'fencepost_owner_mismatches_total{group="orders:*"} 1',
      'fencepost_work_after_loss_total{group="orders:*"} 1',
      'fencepost_stale_fence_refusals_total{group="orders:*"} 1',
      'fencepost_events_rejected_total{source="events"} 1',
    ]) {
      expect(found).toContain(line);
    }
  });

  test('exports only the most contended resource by name', async () => {
    const at = (lock: string): object => ({ lock });
    const found = series(
      await told(
        invoke('1', 'acquire', 0, 'A', at('account/alice')),
        complete('1', 3000, 'fail', { code: 'busy' }),
        invoke('2', 'acquire', 0, 'B', at('account/bob')),
        complete('2', 10, 'ok'),
        invoke('3', 'acquire', 3000, 'A', at('account/alice')),
        complete('3', 4000, 'ok'),
        invoke('4', 'release', 6000, 'A', at('account/alice')),
      ),
    ).filter((line) => line.startsWith('fencepost_hot_resource'));
    const alice = '{resource="account/alice"}';
    expect(found).toEqual([
      `fencepost_hot_resource_acquires${alice} 2`,
      `fencepost_hot_resource_failed_acquires${alice} 1`,
      `fencepost_hot_resource_waited_seconds${alice} 4`,
      `fencepost_hot_resource_held_seconds${alice} 2`,
    ]);
  });

  test('labels custom error codes as "other" to bound cardinality', async () => {
    const text = await told(
      invoke('1', 'renew', 0),
      complete('1', 1, 'fail', { code: 'user-4711-said-no' }),
    );
    expect(text).toContain('reason="other"');
    expect(text).not.toContain('4711');
  });
});

describe('ResourceMetrics', () => {
  test('exports refusals once they occur and keeps the count while the resource is down', async () => {
    let answer: () => ReadonlyMap<string, number> = () => new Map();
    const metrics = new ResourceMetrics(registry, new LockGroups([]), () =>
      Promise.resolve().then(() => answer()),
    );
    const told = async (): Promise<readonly string[]> => {
      await metrics.refresh();
      return series(await registry.metrics());
    };
    expect(await told()).toEqual(['fencepost_resource_up 1']);
    answer = () => new Map([['orders:1', 2]]);
    const refused = 'fencepost_resource_stale_refusals_total{group="orders:*"} 2';
    expect(await told()).toEqual(['fencepost_resource_up 1', refused]);
    answer = () => {
      throw new Error('away');
    };
    expect(await told()).toEqual(['fencepost_resource_up 0', refused]);
  });
});

test('a hold continues from the recording, with its gap', async () => {
  registry = new Registry();
  watched = new WatchMetrics(registry, {
    groups: new LockGroups([]),
    hottest: 2,
    forcedReleases: () => Promise.resolve(undefined),
    recordedOwner: () => ({ sinceMs: Date.now() - 660_000, unobservedMs: 5000 }),
  });
  look(0, {});
  expect(series(await scrape(17_000))).toEqual(
    expect.arrayContaining([
      expect.stringMatching(/^fencepost_lock_held_seconds\{.*\} 66\d/),
      `fencepost_lock_held_unobserved_seconds${labels('lock:a')} 5`,
    ]),
  );
});

describe('promtool', () => {
  test('accepts the metrics without warnings', async () => {
    const events = new EventMetrics(registry, new LockGroups([]), 1);
    events.line('nothing');
    look(0, { name: 'lock:"a\\', fence: 9n, waiters: 1 });
    look(1000, { name: 'lock:"a\\', owners: ['B'], fence: 3n });
    const input = await scrape(1000);
    expect(execFileSync('promtool', ['check', 'metrics'], { input }).toString()).toBe('');
  });

  test('accepts the rules, which use only exported metrics', async () => {
    const said = execFileSync('promtool', ['check', 'rules', rulesFile]).toString();
    expect(said).toContain('SUCCESS: 8 rules found');
    new EventMetrics(registry, new LockGroups([]), 1);
    new ResourceMetrics(registry, new LockGroups([]), () => Promise.resolve(new Map()));
    const served = (await registry.getMetricsAsJSON()).map(({ name }) => name);
    const rules = JSON.stringify(parse(readFileSync(rulesFile, 'utf8')));
    const named = [...rules.matchAll(/fencepost_[a-z_]+/g)].map(([name]) => name);
    expect(named.length).toBeGreaterThan(5);
    expect(served).toEqual(expect.arrayContaining([...new Set(named)]));
  });

  test('passes the rule tests, which cover every alert', () => {
    const said = execFileSync('promtool', ['test', 'rules', alertsFile], { stdio: 'pipe' });
    expect(said.toString()).toContain('SUCCESS');
    const tested = readFileSync(alertsFile, 'utf8');
    const { groups } = parse(readFileSync(rulesFile, 'utf8')) as {
      groups: readonly { rules: readonly { alert: string }[] }[];
    };
    for (const { alert } of groups.flatMap(({ rules }) => rules)) expect(tested).toContain(alert);
  });
});
