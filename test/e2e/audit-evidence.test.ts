/** The audit and checklist pass only with evidence about the user's own locks and code. */
import { mkdtempSync, rmSync, writeFileSync, cpSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { ChecklistReport } from '../../src/release-gate/model/checklist.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';

const redis = useLab({ system: 'redis' });
const folder = mkdtempSync(join(tmpdir(), 'fencepost-evidence-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

function save(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

async function checklist(points: string, ...args: readonly string[]) {
  const file = save('checklist.yaml', `{ version: 1, service: orders, points: { ${points} } }`);
  const { stdout } = await fencepost(['checklist', file, ...args, '-o', 'json']);
  return Object.fromEntries(
    (JSON.parse(stdout) as ChecklistReport).points.map((point) => [point.id, point]),
  );
}

test('a profile cannot give a plain lock a fence, and a minor failure is not shown as ok', async () => {
  await redisDo(redis, ['SET', 'lock:order:42', '9f31c0aa55e2417d', 'PX', '600000']);
  await redisDo(redis, ['HSET', 'acme:nightly:lock', 'holder', 'x']);
  const group =
    "names: ['lock:order:*', 'acme:*'], purpose: correctness, fenceSource: redis-counter";
  const profile = save(
    'profile.yaml',
    `{ version: 1, locks: [{ ${group}, checkedBy: orders.last_fence }] }`,
  );
  const { stdout } = await fencepost([
    'audit',
    '--target',
    redis.target,
    '--profile',
    profile,
    '-o',
    'json',
  ]);
  const points = await checklist(
    'scope: { checks: [X02] }, fence-checked: { checks: [X01] }',
    '--audit',
    save('audit.json', stdout),
  );
  expect(points['fence-checked']?.state).toBe('failed');
  expect(points.scope?.sources[0]?.state).toBe('below-threshold');
});

test.each([
  ['lock:order:*', 'ok'],
  ['lock:*', 'contradicted'],
])(
  'with a profile for %s, a weak token in lock:reports leaves the check %s',
  async (names, state) => {
    await redisDo(redis, ['SET', 'lock:order:42', '9f31c0aa55e2417d', 'PX', '600000']);
    await redisDo(redis, ['SET', 'lock:reports', '1', 'PX', '600000']);
    const profile = save(
      'profile.yaml',
      `{ version: 1, locks: [{ names: ['${names}'], purpose: efficiency, fenceSource: none }] }`,
    );
    const audit = await fencepost([
      'audit',
      '--target',
      redis.target,
      '--profile',
      profile,
      '--check=R07',
      '--output=json',
    ]);
    const points = await checklist(
      'owner: { checks: [R07] }',
      '--audit',
      save('audit.json', audit.stdout),
    );
    expect([audit.code, points.owner?.sources[0]?.state]).toEqual([1, state]);
  },
);

test('a fence counter with a TTL fails without a profile, even if CONFIG is denied', async () => {
  await redisDo(redis, ['HSET', 'job', '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51', '1']);
  await redisDo(redis, ['PEXPIRE', 'job', '600000']);
  await redisDo(redis, ['SET', 'redisson_lock_token:{job}', '7', 'PX', '600000']);
  await redisDo(redis, ['ACL', 'SETUSER', 'managed', 'on', '>pw', '~*', '+@all', '-config']);
  for (const target of [redis.target, redis.target.replace('://', '://managed:pw@')]) {
    expect((await fencepost(['audit', '--target', target, '--check', 'R18'])).code).toBe(1);
  }
});

test.each([
  ['built-in', 'paused-holder-resumes', 'unanswered'],
  ['custom-worker', 'handover', 'answered'],
])('after the saved run %s (%s), atomic release is %s', async (run, scenario, state) => {
  cpSync(`test/compat/fixtures/generated/runs/${run}`, join(folder, run, 'saved'), {
    recursive: true,
  });
  const sources = `{ scenarios: [${scenario}], maxAge: 36500d }`;
  const points = await checklist(
    `owner: ${sources}, fence-checked: ${sources}`,
    '--runs',
    join(folder, run),
  );
  expect(points.owner?.state).toBe(state);
  // The custom worker has no fence.
  expect(points['fence-checked']?.state).toBe('unanswered');
});
