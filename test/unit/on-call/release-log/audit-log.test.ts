import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, readFile, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { recordIntent } from '../../../../src/on-call/release/act.ts';
import { AuditLog, readChain } from '../../../../src/on-call/release-log/audit-log.ts';
import { auditLogFile } from '../../../../src/on-call/release-log/audit-log-file.ts';
import { withFileLock } from '../../../../src/base/platform/files/file-lock.ts';

let folder = '';
let file = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'fencepost-audit-'));
  file = join(folder, 'state', 'releases.jsonl');
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const outcome = (lock: string, word = 'released') =>
  ({ kind: 'outcome', lock, clusterId: 'c1', outcome: word }) as const;

describe('the release log', () => {
  test('chains lines by hash and numbers them per day', async () => {
    const log = await AuditLog.open(file);
    const places = [
      await log.append({
        kind: 'intent',
        lock: 'a',
        clusterId: 'c1',
        fence: 9_007_199_254_740_993n,
      }),
      await log.append(outcome('a')),
    ];
    expect(places.map((place) => place.number)).toEqual([1, 2]);
    const [first = '', second = ''] = (await readFile(file, 'utf8')).split('\n');
    expect(JSON.parse(second)).toMatchObject({
      previous: createHash('sha256').update(first).digest('hex'),
    });
    expect(first).toContain('"fence":"9007199254740993"');
    expect((await stat(file)).mode & 0o777).toBe(0o600);
    expect((await AuditLog.open(file)).brokenAt).toBeUndefined();
  });

  test('counts only the releases on the same server', async () => {
    const log = await AuditLog.open(file);
    await log.append(outcome('a'));
    await log.append({ ...outcome('b'), clusterId: 'c2' });
    const reopened = await AuditLog.open(file);
    expect(['c1', 'c3'].map((id) => reopened.releasesWithin(600_000, id))).toEqual([1, 0]);
  });

  test('counts a release once, although its verification adds an outcome', async () => {
    const log = await AuditLog.open(file);
    await log.append({ ...outcome('a'), intent: '2026-12-02#1' });
    await log.append({ ...outcome('a'), intent: '2026-12-02#1', outcome: 'taken-over-by' });
    expect((await AuditLog.open(file)).releasesWithin(600_000, 'c1')).toBe(1);
  });

  test('keeps the chain intact with concurrent writers', async () => {
    const logs = await Promise.all(Array.from({ length: 12 }, () => AuditLog.open(file)));
    const places = await Promise.all(
      logs.map((log, index) => log.append(outcome(`lock-${index}`))),
    );
    expect(new Set(places.map((place) => place.number)).size).toBe(12);
    expect((await AuditLog.open(file)).brokenAt).toBeUndefined();
  });

  test('keeps the chain and numbering with alternating writers', async () => {
    const [a, b] = [await AuditLog.open(file), await AuditLog.open(file)];
    const numbers = [];
    for (const log of [a, a, b, a, b]) numbers.push((await log.append(outcome('x'))).number);
    expect(numbers).toEqual([1, 2, 3, 4, 5]);
    expect((await AuditLog.open(file)).brokenAt).toBeUndefined();
  });

  test('reports where an edit broke the chain and still appends', async () => {
    const log = await AuditLog.open(file);
    for (const lock of ['a', 'b', 'c']) await log.append(outcome(lock));
    const text = await readFile(file, 'utf8');
    await writeFile(file, text.replace('"lock":"a"', '"lock":"x"'));
    const edited = await AuditLog.open(file);
    expect(edited.brokenAt).toBe(2);
    await edited.append(outcome('d'));
    expect((await AuditLog.open(file)).brokenAt).toBe(2);
  });

  test('reads lines appended after a truncated line', async () => {
    const log = await AuditLog.open(file);
    await log.append(outcome('a'));
    await writeFile(file, '{"at":"2026', { flag: 'a' });
    await log.append(outcome('b'));
    const reopened = await AuditLog.open(file);
    expect(reopened.brokenAt).toBe(2);
    expect(reopened.lastReleaseAgoMs('b', 'c1')).toBeLessThan(60_000);
  });

  test('tracks releases per lock and cluster, ignoring attempts that deleted nothing', async () => {
    const log = await AuditLog.open(file);
    await log.append(outcome('a'));
    await log.append(outcome('b', 'changed-hands'));
    await log.append(outcome('c', 'came-back'));
    const memory = await AuditLog.open(file);
    expect(memory.lastReleaseAgoMs('a', 'c1')).toBeGreaterThanOrEqual(0);
    expect(memory.lastReleaseAgoMs('a', 'c2')).toBeUndefined();
    expect(memory.lastReleaseAgoMs('b', 'c1')).toBeUndefined();
    expect(memory.lastReleaseAgoMs('c', 'c1')).toBeGreaterThanOrEqual(0);
  });

  test('reports an unwritable path on open and throws on append', async () => {
    await writeFile(join(folder, 'file'), '');
    const log = await AuditLog.open(join(folder, 'file', 'log'));
    expect(log.problem).toMatch(/file.*log: .*not a folder/);
    await expect(log.append(outcome('a'))).rejects.toThrow();
  });

  test('records a refused outcome for an intent that could not be copied', async () => {
    const facts = { lock: 'a', clusterId: 'c1' };
    await (await AuditLog.open(file)).append({ kind: 'intent', ...facts });
    const deaf = await AuditLog.open(file, { command: 'cat > /dev/null; exit 1' });
    expect(await recordIntent(deaf, facts)).toMatchObject({ outcome: 'refused' });
    const [other, own, end] = readChain(await readFile(file, 'utf8')).lines;
    expect(end).toMatchObject({ kind: 'outcome', outcome: 'refused', intent: own?.place });
    expect(own?.place).not.toBe(other?.place);
  });

  test('defaults to XDG_STATE_HOME unless it is empty', () => {
    expect(auditLogFile({ XDG_STATE_HOME: '/s' })).toBe('/s/fencepost/releases.jsonl');
    expect(auditLogFile({ XDG_STATE_HOME: '' })).toMatch(
      /\.local\/state\/fencepost\/releases\.jsonl$/,
    );
  });
});

describe('a lock file', () => {
  const lockFile = (): string => join(folder, 'some.lock');

  test('is released when the callback fails', async () => {
    const failing = withFileLock(lockFile(), () => Promise.reject(new Error('no')));
    await expect(failing).rejects.toThrow('no');
    await expect(withFileLock(lockFile(), () => Promise.resolve(7))).resolves.toBe(7);
  });

  test('of a dead process is taken over immediately', async () => {
    const dead = spawn(process.execPath, ['-e', '']);
    await new Promise((resolve) => dead.once('close', resolve));
    await writeFile(lockFile(), `${hostname()} ${dead.pid ?? 0}`);
    const timeoutMs = 0;
    await expect(withFileLock(lockFile(), () => Promise.resolve(7), { timeoutMs })).resolves.toBe(
      7,
    );
  });

  test('of a live process causes an error after the timeout', async () => {
    await writeFile(lockFile(), `${hostname()} ${process.ppid}`);
    const waiting = withFileLock(lockFile(), () => Promise.resolve(), { timeoutMs: 100 });
    await expect(waiting).rejects.toThrow(/another process has locked .+\.lock/);
  });

  test('of another program is never taken over', async () => {
    await writeFile(lockFile(), '# yarn lockfile v1\n');
    await utimes(lockFile(), new Date(0), new Date(0));
    const waiting = withFileLock(lockFile(), () => Promise.resolve(), { timeoutMs: 0 });
    await expect(waiting).rejects.toMatchObject({ code: 'EBUSY' });
    expect(await readFile(lockFile(), 'utf8')).toBe('# yarn lockfile v1\n');
  });

  test('without an owner is taken over only when it is old', async () => {
    await mkdir(folder, { recursive: true });
    await writeFile(lockFile(), '');
    await expect(
      withFileLock(lockFile(), () => Promise.resolve(), { timeoutMs: 100 }),
    ).rejects.toThrow(/another process has locked .+\.lock/);
    await utimes(lockFile(), new Date(0), new Date(0));
    await withFileLock(lockFile(), () => Promise.resolve());
  });
});
