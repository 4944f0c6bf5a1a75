import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { beforeAll, describe, expect, test } from 'vitest';
import { fencepost } from '../helpers/fencepost.ts';
import { redisDo, redisPort } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { onTerminal } from '../helpers/terminal.ts';
import { packageFolder } from '../../src/base/platform/package-files.ts';

const redis = useLab({ system: 'redis' });

beforeAll(async () => {
  await redisDo(redis, ['ACL', 'SETUSER', 'reader', 'on', '>pw', '~*', '&*', '+@read']);
});

const audit = (target: string, ...args: readonly string[]) =>
  fencepost(['audit', '--target', target, ...args]);
const asReader = (): string => `redis://reader:pw@127.0.0.1:${redisPort(redis)}`;

describe('fencepost audit', () => {
  test('exits 0 and prints the selected checks if they pass', async () => {
    const { stdout, code } = await audit(redis.target, '--check', 'R04,R09');
    expect(stdout).toMatch(/^Audit of redis:.*\npass .*R04.*\npass .*R09.*\n2 passed · 0 failed/);
    expect(code).toBe(0);
  });

  test('exits 1 for a failure, unless it is below --fail-on', async () => {
    const failing = await audit(redis.target, '--check', 'X03', '-o', 'junit');
    expect(failing.stdout).toContain('failures="1"');
    expect(failing.code).toBe(1);
    const below = await audit(redis.target, '--check', 'X03', '--fail-on', 'high');
    expect(below.stdout).toMatch(/^FAIL +med +X03/m);
    expect(below.code).toBe(0);
  });

  test('exits 3 if a command is denied, unless --allow-unknown covers the check', async () => {
    const refused = await audit(asReader(), '--check', 'R04');
    expect(refused.stdout).toMatch(/^UNKN .*grant \+config\|get$/m);
    expect(refused.code).toBe(3);
    const allowed = await audit(asReader(), '--check', 'R04', '--allow-unknown', 'r04');
    expect(allowed.stdout).toMatch(/^UNKN .*\(allowed\)$/m);
    expect(allowed.code).toBe(0);
  });

  test('shows a waived failure, exits 0, and reports an unused waiver', async () => {
    const file = join(await mkdtemp(join(tmpdir(), 'fencepost-waivers-')), 'waivers.yaml');
    const expires = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
    const one = (id: string) =>
      `  - { id: ${id}, scope: 'redis://*', reason: OPS-88, owner: storage, expires: ${expires} }\n`;
    await writeFile(file, `version: 1\nwaivers:\n${one('X03')}${one('R04')}`);
    const waived = await audit(redis.target, '--check', 'X03,R04', '--waivers', file);
    expect(waived.stdout).toMatch(/^WAIV +med +X03 .* waived until .* by storage: "OPS-88"; /m);
    expect(waived.stderr).toContain('the waiver of R04');
    expect(waived.code).toBe(0);
  });

  test('detects an account that can lock but not unlock, and passes no check that it cannot read', async () => {
    // This account can acquire locks, but cannot read the settings that make them safe.
    const rules = ['on', '>pw', '~app:*', '&*', '+@all', '-@dangerous'];
    await redisDo(redis, ['ACL', 'SETUSER', 'app', ...rules]);
    await redisDo(redis, ['HSET', 'app:job', '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51', '1']);
    await redisDo(redis, ['PEXPIRE', 'app:job', '600000']);
    const asked = await audit(redis.target, '--as', 'app', '--check', 'R23');
    expect(asked.stdout).toMatch(
      /^FAIL .*R23.*take: app is allowed; renew: app is allowed; release: app lacks permission for /m,
    );
    expect(asked.stdout).toContain('redisson_unlock_latch:{app:job}');
    const unable = await audit(asReader(), '--as', 'app', '--check', 'R23');
    expect(unable.stdout).toMatch(/^UNKN .*ACL DRYRUN app was refused.*grant \+acl\|dryrun/m);
    await redisDo(redis, ['ACL', 'SETUSER', 'app', '~redisson_unlock_latch:{app:*']);
    const able = await audit(redis.target, '--as', 'app', '--check', 'R23');
    expect(able.stdout).toMatch(/^pass .*R23/m);
    await redisDo(redis, ['DEL', 'app:job']);
    const { stdout, code } = await audit(`redis://app:pw@127.0.0.1:${redisPort(redis)}`);
    expect(stdout).toMatch(/^UNKN .* R06 .*INFO was refused.*grant \+info/m);
    expect(stdout).toMatch(
      /^UNKN .* R10 .*CONFIG GET min-replicas-to-write was refused.*\+config\|get/m,
    );
    expect(stdout).not.toMatch(
      /^pass .* (R04|R05|R06|R09|R10|R11|R13|R14|R15|R16|R18|R20|R21|R22|X03) /m,
    );
    expect(code).not.toBe(0);
  });

  test('lists and explains its checks without a target', async () => {
    const listed = await fencepost(['audit', '--list', '--skip', 'R01'], { FENCEPOST_TARGET: '' });
    expect(listed.stdout).toMatch(/^ID +SEVERITY +CHECK +READS\nR02 /);
    const json = await fencepost(['audit', '--list', '--check', 'R02', '-o', 'json']);
    expect(JSON.parse(json.stdout)).toMatchObject({ schemaVersion: 1, checks: [{ id: 'R02' }] });
    const { stdout, code } = await fencepost(['audit', 'explain', 'r04']);
    expect(stdout).toMatch(/^R04 .*\n {2}why .*\n {2}reads .*maxmemory-policy.*\n {2}fix /);
    expect(code).toBe(0);
    const wrong = await fencepost(['audit', 'explain', 'R4040']);
    expect({ code: wrong.code, stderr: wrong.stderr }).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/^fencepost: unknown check "R4040"/) as string,
    });
  });

  test('audits all targets even if one is unreachable, and exits with the worst result', async () => {
    const gone = 'redis://127.0.0.1:1';
    const both = await audit(redis.target, '--target', gone, '--check', 'R09', '-o', 'json');
    expect(JSON.parse(both.stdout)).toMatchObject({
      audits: [{ target: redis.target, verdict: 'passed' }],
    });
    expect(both.stderr).toContain(`cannot reach ${gone}`);
    expect(both.code).toBe(4);
    const failing = await audit(redis.target, '--target', gone, '--check', 'X03');
    expect(failing.code).toBe(1);
    const folder = await mkdtemp(join(tmpdir(), 'fencepost-audits-'));
    await writeFile(join(folder, 'audit.json'), both.stdout);
    const points = 'points: { isolation: { checks: [R09] } }';
    await writeFile(join(folder, 'list.yaml'), `version: 1\nservice: orders\n${points}\n`);
    const judged = await fencepost(
      ['checklist', join(folder, 'list.yaml'), '--verbose', '--audit', join(folder, 'audit.json')],
      { XDG_STATE_HOME: folder },
    );
    expect(judged.stdout).toContain(`ok: check R09 on ${redis.target}: primary`);
  });

  test.each([80, 120])('fits a terminal of %i columns', async (columns) => {
    const args = ['audit', '--target', redis.target, '--connect-timeout', '5s'];
    const session = onTerminal(args, {}, { columns, rows: 50 });
    expect(await session.ended()).toBe(1);
    const lines = stripVTControlCharacters(session.shown()).split(/\r?\n/);
    const rows = lines.slice(lines.findIndex((line) => line.startsWith('FAIL ')));
    expect(rows.join('\n')).toMatch(/^FAIL .*fix: .*\d+ passed/s);
    expect(rows.filter((line) => line.startsWith('pass '))).toEqual([]);
    // A path into the manual is never broken, however long it is.
    expect(rows.filter((line) => line.replace(packageFolder, '').length > columns)).toEqual([]);
  });

  test("derives severity from the profile's purpose, and is unknown without a profile", async () => {
    const without = await audit(redis.target, '--check', 'R11', '-o', 'json');
    expect(without.stdout).toContain('the purpose of any lock, which is not configured');
    expect(without.code).toBe(3);
    const file = join(await mkdtemp(join(tmpdir(), 'fencepost-profile-')), 'profile.yaml');
    // The suggested profile must be valid as printed and sufficient for the check.
    const [, proposed = ''] = /--profile: (\{.*\})"/.exec(without.stdout) ?? [];
    await writeFile(file, proposed);
    const settled = await audit(redis.target, '--check', 'R11', '--profile', file);
    expect(settled.stdout).toMatch(/^FAIL +high +R11 /m);
    const locks = "locks: [{ names: ['*'], purpose: efficiency, fenceSource: none }]";
    await writeFile(file, `version: 1\n${locks}\n`);
    const declared = await audit(redis.target, '--check', 'R11', '--profile', file);
    expect(declared.stdout).toMatch(
      /^FAIL +low +R11 .*\n.*\n.*\n +severity low, because the lock purpose is efficiency: \*/m,
    );
    expect(declared.code).toBe(0);
  });
});
