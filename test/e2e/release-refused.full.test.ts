import { spawn } from 'node:child_process';
import { chmod, mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { briefly, checked, nextToken, token, useReleaseStage } from './release-stage.ts';
import { refusingGuards } from '../helpers/refusals.ts';

const stage = useReleaseStage();

describe('confirmation', () => {
  test('a wrong name, a missing name and a missing token each refuse, and nothing is deleted', async () => {
    await stage.raw.set('lock:job', token);
    const expected = await stage.expect('lock:job');
    const bound = ['--expect', expected, ...checked, '--execute'];
    const wrong = await stage.release('lock:job', ...bound, '--confirm', 'lock:jab');
    expect([wrong.code, wrong.stdout]).toEqual([
      5,
      expect.stringMatching(/REFUSED: .*\(guard name-confirmed\)/),
    ]);
    const missing = await stage.release('lock:job', ...bound);
    expect([missing.code, missing.stdout]).toEqual([5, expect.stringMatching(/add --confirm/)]);
    const unbound = await stage.release(
      'lock:job',
      ...checked,
      '--execute',
      '--confirm',
      'lock:job',
    );
    expect([unbound.code, unbound.stdout]).toEqual([
      5,
      expect.stringMatching(/REFUSED: .*\(guard same-grant\)/),
    ]);
    expect(await stage.raw.get('lock:job')).toBe(token);
  });

  test('piped input does not confirm a release', async () => {
    await stage.raw.set('lock:job', token);
    const expected = await stage.expect('lock:job');
    const program = fileURLToPath(new URL('../../bin/fencepost.js', import.meta.url));
    const child = spawn(
      process.execPath,
      [program, 'release', 'lock:job', '--expect', expected, ...checked, '--execute'],
      {
        env: { ...process.env, FENCEPOST_TARGET: stage.lab.target },
        stdio: ['pipe', 'ignore', 'ignore'],
      },
    );
    child.stdin.end('lock:job\n');
    const code = await new Promise((resolve) => child.once('close', resolve));
    expect(code).toBe(5);
    expect(await stage.raw.get('lock:job')).toBe(token);
  });

  test('several names and patterns are usage errors', async () => {
    expect((await stage.release('lock:a', 'lock:b')).code).toBe(2);
    const pattern = await stage.release('lock:*');
    expect(pattern.code).toBe(2);
    expect(pattern.stderr).toContain('this command takes one lock');
  });

  test('overriding an unknown or mandatory guard is a usage error before connecting', async () => {
    const dead = ['--target', 'redis://127.0.0.1:1'];
    const unknown = await stage.release('lock:job', ...dead, '--override', 'owner-conection=x');
    expect(unknown.code).toBe(2);
    expect(unknown.stderr).toContain('did you mean "owner-connection"?');
    const hard = await stage.release('lock:job', ...dead, '--override', 'name-confirmed=x');
    expect(hard.code).toBe(2);
    expect(hard.stderr).toContain('valid guards: ');
    const silent = await stage.release('lock:job', ...dead, '--override', 'no-renewal');
    expect([silent.code, silent.stderr]).toEqual([
      2,
      expect.stringContaining('is not in the form GUARD=REASON'),
    ]);
  });
});

describe('a lock that changed since inspection', () => {
  test('exits 6 and preserves a grant that does not match --expect', async () => {
    await stage.raw.set('lock:job', token);
    const consent = await stage.consent('lock:job');
    await stage.raw.set('lock:job', nextToken);
    const text = await stage.release('lock:job', ...consent, ...checked);
    expect(text.code).toBe(6);
    expect(text.stderr).toContain('changed hands');
    expect(text.stderr).toContain('nothing was deleted');
    const json = await stage.release('lock:job', ...consent, ...checked, '-o', 'json');
    expect(json.code).toBe(6);
    expect(JSON.parse(json.stdout)).toMatchObject({ executed: false, outcome: 'changed-hands' });
    expect(await stage.raw.get('lock:job')).toBe(nextToken);
  });

  test('a malformed --expect value exits 2 and changes nothing', async () => {
    await stage.raw.set('lock:job', token);
    const confirm = ['--confirm', 'lock:job', '--execute'];
    for (const slip of ['garbage', 'e1.2', '', 'r1.abcd.2', 'r1.abcdef1', 'r1.\u001b[31m']) {
      const done = await stage.release('lock:job', '--expect', slip, ...confirm, ...checked);
      expect(done.code).toBe(2);
      expect(done.stderr).toContain('is not a valid --expect value');
      expect(done.stderr).not.toContain('\u001b');
    }
    expect(await stage.raw.get('lock:job')).toBe(token);
  });

  test('a deleted lock exits 6', async () => {
    await stage.raw.set('lock:job', token);
    const consent = await stage.consent('lock:job');
    await stage.raw.del('lock:job');
    const done = await stage.release('lock:job', ...consent, ...checked, '-o', 'json');
    expect(done.code).toBe(6);
    expect(done.stderr).toContain('already gone');
    expect(JSON.parse(done.stdout)).toMatchObject({ outcome: 'already-gone' });
  });
});

describe('the release log', () => {
  test('an unwritable log refuses the release despite overrides', async () => {
    await stage.raw.set('lock:job', token);
    const consent = await stage.consent('lock:job');
    const file = `${stage.auditFile}.file`;
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, '');
    const log = ['--audit-log', `${file}/log.jsonl`];
    const done = await stage.release('lock:job', ...consent, ...checked, ...log);
    expect(done.code).toBe(5);
    expect(done.stdout).toMatch(
      /REFUSED: the release log cannot be written.*\(guard audit-record\)/,
    );
    expect(await stage.raw.get('lock:job')).toBe(token);
  });

  test('--audit-copy receives each line, and failure to copy the intent refuses the release', async () => {
    await stage.raw.set('lock:job', token);
    const ready = [...(await stage.consent('lock:job')), ...checked, ...briefly];
    const deaf = await stage.release(
      'lock:job',
      ...ready,
      '--audit-copy',
      'echo no route >&2; exit 1',
    );
    expect(deaf.code).toBe(5);
    expect(deaf.stdout).toContain('the --audit-copy command failed: exit code 1: no route');
    expect(await stage.raw.get('lock:job')).toBe(token);
    const copy = `${stage.auditFile}.copy`;
    const done = await stage.release('lock:job', ...ready, '--audit-copy', `cat >> "${copy}"`);
    expect(done.code).toBe(0);
    const kept = (await readFile(stage.auditFile, 'utf8')).trimEnd().split('\n');
    expect((await readFile(copy, 'utf8')).trimEnd().split('\n')).toEqual(kept.slice(-2));
    expect((await stage.auditLines()).map(({ outcome }) => outcome)).toEqual([
      undefined,
      'refused',
      undefined,
      'released',
    ]);
  });

  test('an edited log is reported as broken, appended to and set to mode 0600', async () => {
    await stage.raw.set('lock:job', token);
    await mkdir(dirname(stage.auditFile), { recursive: true });
    await writeFile(stage.auditFile, '{"edited":true}\n{"cut');
    await chmod(stage.auditFile, 0o644);
    const consent = await stage.consent('lock:job');
    const done = await stage.release('lock:job', ...consent, ...checked, ...briefly);
    expect(done.code).toBe(0);
    expect(done.stderr).toContain('broken at line 1');
    const rows = (await readFile(stage.auditFile, 'utf8')).trimEnd().split('\n');
    expect(rows).toHaveLength(4);
    expect((await stat(stage.auditFile)).mode & 0o777).toBe(0o600);
  });
});

describe('target and account limitations', () => {
  test('names the missing permission for an account without scripts', async () => {
    await stage.raw.call(
      'ACL',
      'SETUSER',
      'reader',
      'on',
      '>pw',
      '~*',
      '&*',
      '+@read',
      '+info',
      '+role',
      '+time',
    );
    await stage.raw.set('lock:job', token);
    const expected = await stage.expect('lock:job');
    const target = stage.lab.target.replace('redis://', 'redis://reader:pw@');
    const plan = await stage.release('lock:job', '--target', target, '--expect', expected);
    expect(plan.code).toBe(5);
    expect(refusingGuards(plan.stdout)).toContain('account-may-release');
    expect(plan.stdout).toContain('grant +eval');
    expect(plan.stdout + plan.stderr).not.toContain(':pw@');
  });

  test('--fence-floor and --end-session are refused on Redis', async () => {
    await stage.raw.set('lock:job', token);
    const floor = await stage.release('lock:job', '--fence-floor', 'floor');
    expect([floor.code, floor.stdout]).toEqual([
      5,
      expect.stringMatching(/REFUSED: .*\(guard fence\)/),
    ]);
    const session = await stage.release('lock:job', '--end-session');
    expect(session.code).toBe(5);
    expect(refusingGuards(session.stdout)).toContain('account-may-release');
  });
});
