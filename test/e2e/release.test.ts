import { createHash } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { fencedKeys } from '../../src/systems/redis/conventions/fenced-layout.ts';
import { acquire as acquireFenced } from '../../src/systems/redis/protocols/fenced-scripts.ts';
import { rawRedis } from '../contract/systems/redis/redis-seeder.ts';
import { until } from '../helpers/until.ts';
import { briefly, checked, nextToken, token, unwatched, useReleaseStage } from './release-stage.ts';
import { refusingGuards } from '../helpers/refusals.ts';

const stage = useReleaseStage();

describe('a release plan', () => {
  test('shows the action and refusal reasons, exits 5 and changes nothing', async () => {
    await stage.raw.set('lock:job', token);
    const plan = await stage.release('lock:job', '--expect', await stage.expect('lock:job'));
    expect(plan.code).toBe(5);
    expect(plan.stdout).toContain('Nothing was changed.');
    expect(refusingGuards(plan.stdout)).toEqual(['owner-connection']);
    expect(plan.stdout).toContain('--holder-stopped "…"');
    const { stdout: verbose } = await stage.release('lock:job', '--verbose');
    expect(verbose).toContain(`its value is still ${token}`);
    expect(verbose).toContain('does not stop it');
    expect(await stage.raw.get('lock:job')).toBe(token);
    expect(await stage.auditLines()).toEqual([]);
  });

  test('exits 0 when every guard is satisfied or overridden, and prints the command that executes it', async () => {
    await stage.raw.set('lock:job', token);
    const expected = await stage.expect('lock:job');
    const plan = await stage.release('lock:job', '--expect', expected, ...checked);
    expect(plan.code).toBe(0);
    expect(plan.stdout).toContain('Ready to execute');
    expect(plan.stdout).toContain(`--expect ${expected.split('@')[0] ?? ''}`);
    expect(plan.stdout).toContain('--execute --confirm lock:job');
    expect(await stage.raw.get('lock:job')).toBe(token);
  });

  test('as JSON has every guard, the liveness and a schema version', async () => {
    await stage.raw.set('lock:job', token);
    const plan = await stage.release('lock:job', '-o', 'json');
    expect(plan.code).toBe(5);
    expect(JSON.parse(plan.stdout)).toMatchObject({
      schemaVersion: 1,
      lock: 'lock:job',
      executed: false,
      liveness: { verdict: 'undecided' },
      refusedBy: ['same-grant', 'owner-connection'],
    });
  });

  test('refuses while the owner renews its lease', async () => {
    await stage.raw.set('lock:job', token, 'PX', 60_000);
    const renewal = setInterval(() => void stage.raw.pexpire('lock:job', 60_000), 100);
    const plan = await stage.release('lock:job', '--observe', '1500ms');
    clearInterval(renewal);
    expect(plan.code).toBe(5);
    expect(plan.stdout).toMatch(
      /REFUSED: the holder or a waiter extends the lease: renewed.*\(guards no-renewal, owner-connection\)/,
    );
    // The suggested command overrides no-renewal, so it need not observe again.
    expect(plan.stdout).toContain('--override no-renewal="…"');
    expect(plan.stdout).not.toContain('--observe');
  });

  test('suggests waiting for a lease that expires soon', async () => {
    await stage.raw.set('lock:job', token, 'PX', 9_000);
    // Keep the TTL constant regardless of startup time.
    const refill = setInterval(() => void stage.raw.pexpire('lock:job', 9_000), 100);
    const plan = await stage.release('lock:job', ...unwatched);
    clearInterval(refill);
    expect(plan.code).toBe(5);
    expect(plan.stdout).toMatch(
      /REFUSED: the lock expires in \S+ unless it is renewed.*\(guard expires-soon\)/,
    );
    expect(plan.stdout).toContain('--wait-expiry');
  });

  test('refuses a shared owner value and a record that is not a lock', async () => {
    await stage.raw.set('lock:import', 'worker');
    const shared = await stage.release('lock:import');
    expect(shared.code).toBe(5);
    expect(refusingGuards(shared.stdout)).toContain('owner-distinct');
    await stage.raw.rpush('queue:mail', 'a', 'b');
    const noLock = await stage.release('queue:mail', '--override', 'format-recognised=it is one');
    expect(noLock.code).toBe(2);
    expect(noLock.stderr).toContain('"format-recognised" cannot be overridden here');
    expect(await stage.raw.llen('queue:mail')).toBe(2);
  });
});

describe('an executed release', () => {
  test('deletes exactly the grant, verifies it, and records intent and outcome in a chained private log', async () => {
    await stage.raw.set('lock:job', token);
    const consent = await stage.consent('lock:job');
    const done = await stage.release('lock:job', ...consent, ...checked, ...briefly);
    expect(done).toMatchObject({ code: 0, stderr: '' });
    expect(done.stdout).toMatch(
      new RegExp(`^released   lock:job   was ${token}   log [0-9-]{10}#2`),
    );
    expect(done.stdout).toContain('free; the old owner did not come back');
    expect(done.stdout).toContain('the holder was not notified');
    expect(await stage.raw.exists('lock:job')).toBe(0);
    const lines = await stage.auditLines();
    expect(lines.map(({ kind, outcome }) => [kind, outcome])).toEqual([
      ['intent', undefined],
      ['outcome', 'released'],
    ]);
    expect(lines[0]).toMatchObject({
      overrides: { 'owner-connection': 'the pod is gone' },
      expect: consent[2]?.split('@')[0],
    });
    expect((await stat(stage.auditFile)).mode & 0o777).toBe(0o600);
    const [first = ''] = (await readFile(stage.auditFile, 'utf8')).split('\n');
    expect(lines[1]?.previous).toBe(createHash('sha256').update(first).digest('hex'));
  });

  test('skips observation if no-renewal is overridden, and logs that', async () => {
    await stage.raw.set('lock:job', token, 'PX', 900_000);
    const consent = await stage.consent('lock:job');
    const gone = ['--override', 'no-renewal=the pod is gone', ...checked];
    // An observation would be reported on stderr.
    expect(await stage.release('lock:job', ...consent, ...gone, ...briefly)).toMatchObject({
      code: 0,
      stderr: '',
    });
    const [intent] = await stage.auditLines();
    expect(intent).toMatchObject({
      overrides: { 'no-renewal': 'the pod is gone' },
      guards: expect.arrayContaining([
        expect.objectContaining({
          name: 'no-renewal',
          text: 'the lease was not watched for renewals',
        }),
      ]) as unknown,
    });
  });

  test('increments the fencing token and notes that the resource must enforce it', async () => {
    const { lock, fence, history } = fencedKeys('job');
    await stage.raw.eval(acquireFenced, 3, lock, fence, history, token, 60_000);
    const done = await stage.release(
      'job',
      ...(await stage.consent('job')),
      ...checked,
      ...unwatched,
      ...briefly,
    );
    expect(done.code).toBe(0);
    expect(done.stdout).toContain(
      'raised to 2; this has no effect unless the resource rejects smaller',
    );
    expect(await stage.raw.get(fence)).toBe('2');
  });

  test('notifies the resource of the floor first, and deletes nothing if that fails', async () => {
    const { lock, fence, history } = fencedKeys('job');
    await stage.raw.eval(acquireFenced, 3, lock, fence, history, token, 60_000);
    const ready = [...(await stage.consent('job')), ...checked, ...unwatched, ...briefly];
    const heard = `${stage.auditFile}.heard`;
    const deaf = `cat > ${heard}; echo the shop is closed >&2; exit 1`;
    const refused = await stage.release('job', ...ready, '--notify', deaf);
    expect(refused.code).toBe(5);
    expect(refused.stdout).toContain(
      'the --notify command failed: exit code 1: the shop is closed',
    );
    expect(await stage.raw.exists(lock)).toBe(1);
    expect(JSON.parse(await readFile(heard, 'utf8'))).toMatchObject({
      schemaVersion: 1,
      oldToken: '1',
      floor: '2',
      owners: [token],
    });
    const done = await stage.release('job', ...ready, '--notify', 'cat > /dev/null');
    expect(done.code).toBe(0);
    expect(done.stdout).toContain('notify     the resource accepted 2');
    const told = (await stage.auditLines()).map(({ outcome, notified }) => [outcome, notified]);
    expect(told).toMatchObject([
      [undefined, undefined],
      ['refused', { told: false, reason: 'exit code 1: the shop is closed' }],
      [undefined, undefined],
      ['released', { told: true, floor: '2' }],
    ]);
  });

  test('names the new holder after a takeover', async () => {
    await stage.raw.set('lock:job', token);
    const consent = await stage.consent('lock:job');
    const running = stage.release(
      'lock:job',
      ...consent,
      ...checked,
      '--verify',
      '2s',
      '-o',
      'json',
    );
    await until('the lock is free', async () => {
      return (await stage.raw.set('lock:job', nextToken, 'NX')) === 'OK';
    });
    const done = await running;
    expect(done.code).toBe(0);
    expect(JSON.parse(done.stdout)).toMatchObject({
      executed: true,
      outcome: 'taken-over-by',
      verification: { outcome: 'taken-over', owner: nextToken, higherFence: 'unknown' },
    });
    expect(await stage.raw.get('lock:job')).toBe(nextToken);
  });

  test('exits 3 when a renewal brings the old owner back', async () => {
    await stage.raw.set('lock:job', token);
    const consent = await stage.consent('lock:job');
    const running = stage.release('lock:job', ...consent, ...checked, '--verify', '5s');
    // Simulate a watchdog that recreates its missing key.
    await until('the lock is free', async () => {
      return (await stage.raw.set('lock:job', token, 'NX')) === 'OK';
    });
    const done = await running;
    expect(done.code).toBe(3);
    expect(done.stdout).toMatch(/^came-back/);
    expect(done.stdout).toContain(`${token} holds it again`);
    expect((await stage.auditLines()).at(-1)?.outcome).toBe('came-back');
  });

  test('with --hold replaces the owner with the operator', async () => {
    await stage.raw.set('lock:job', token);
    const consent = await stage.consent('lock:job');
    const done = await stage.release(
      'lock:job',
      ...consent,
      ...checked,
      ...briefly,
      '--hold',
      '10m',
    );
    expect(done.code).toBe(0);
    expect(done.stdout).toContain('held by you');
    expect(await stage.raw.get('lock:job')).toMatch(/^fencepost-hold:/);
    expect(await stage.raw.pttl('lock:job')).toBeGreaterThan(590_000);
  });

  test('is refused by not-again if repeated within ten minutes', async () => {
    for (const [owner, code] of [
      [token, 0],
      [nextToken, 5],
    ] as const) {
      await stage.raw.set('lock:job', owner);
      const consent = await stage.consent('lock:job');
      const done = await stage.release('lock:job', ...consent, ...checked, ...briefly);
      expect(done.code).toBe(code);
      if (code === 5) expect(refusingGuards(done.stdout)).toContain('not-again');
    }
  });

  test('accepts an escaped name and prints no raw control characters', async () => {
    const name = 'lock:\n\u001b[31mred';
    await stage.raw.set(name, token);
    const escaped = 'lock:\\n\\x1b[31mred';
    const done = await stage.release(
      escaped,
      ...(await stage.consent(escaped)),
      ...checked,
      ...briefly,
    );
    expect(done.code).toBe(0);
    expect(done.stdout).toContain(`released   ${escaped}`);
    expect(done.stdout).not.toContain('\u001b');
    expect(await stage.raw.exists(name)).toBe(0);
  });
});

describe('a Redisson lock with a hold count of two', () => {
  test('requires an override, then deletes the record and publishes 0 to the waiter', async () => {
    await stage.raw.hset('invoice:close', '7d1b-uuid:31', 2);
    await stage.raw.pexpire('invoice:close', 120_000);
    const waiter = rawRedis(stage.lab.target);
    const heard: string[] = [];
    await waiter.subscribe('redisson_lock__channel:{invoice:close}');
    waiter.on('message', (_channel, message) => heard.push(message));
    const consent = await stage.consent('invoice:close');
    const ready = [...consent, ...checked, ...unwatched, ...briefly];
    const refused = await stage.release('invoice:close', ...ready);
    expect(refused.code).toBe(5);
    expect(refused.stdout).toMatch(
      /REFUSED: the holder acquired it 2 times.*\(guard single-hold\)/,
    );
    expect(await stage.raw.hget('invoice:close', '7d1b-uuid:31')).toBe('2');
    expect(heard).toEqual([]);
    const done = await stage.release('invoice:close', ...ready, '--override', 'single-hold=dead');
    expect(done.code).toBe(0);
    expect(done.stdout).toContain('free; the old owner did not come back');
    expect(await stage.raw.exists('invoice:close')).toBe(0);
    await until('the waiter hears it', () => heard.length > 0);
    expect(heard).toEqual(['0']);
    waiter.disconnect();
  });
});

describe('a Redisson lock that two readers share', () => {
  const [first, second] = ['r1-uuid:5', 'r2-uuid:9'] as const;

  test('is released only for the named reader', async () => {
    await stage.raw.hset('catalog', { mode: 'read', [first]: 1, [second]: 1 });
    await stage.raw.pexpire('catalog', 600_000);
    for (const reader of [first, second]) {
      await stage.raw.set(`{catalog}:${reader}:rwlock_timeout:1`, '1', 'PX', 600_000);
    }
    const unnamed = await stage.release('catalog', ...unwatched);
    expect(unnamed.code).toBe(5);
    expect(unnamed.stdout).toContain(`choose one: --holder ${first} or ${second}`);
    const named = ['--holder', second, ...unwatched, ...checked];
    const plan = await stage.release('catalog', ...named, '-o', 'json');
    const grant = /"expectGrant": "([^"]+)"/.exec(plan.stdout)?.[1] ?? '';
    const consent = ['--execute', '--confirm', 'catalog', '--expect', grant];
    const done = await stage.release('catalog', ...named, ...consent, ...briefly);
    expect(done.stdout).toMatch(/^released +catalog +was r2-uuid:9/);
    expect(done.stdout).toContain(`${first} holds it as before`);
    expect(done.code).toBe(0);
    expect(await stage.raw.hgetall('catalog')).toEqual({ mode: 'read', [first]: '1' });
    const again = await stage.release('catalog', ...named, ...consent);
    expect(again.code).toBe(6);
    expect(again.stderr).toContain(`${second} does not hold it`);
  });
});

describe('--wait-expiry', () => {
  test('exits 0 when the lease expires, and deletes nothing', async () => {
    await stage.raw.set('lock:job', token, 'PX', 6_000);
    const refill = setInterval(() => void stage.raw.pexpire('lock:job', 6_000), 100);
    const waiting = stage.release('lock:job', '--wait-expiry');
    await until('it looks at the lock', async () =>
      String(await stage.raw.client('LIST')).includes('name=fencepost-'),
    );
    clearInterval(refill);
    const waited = await waiting;
    expect(waited.code).toBe(0);
    expect(waited.stdout).toContain('ended by itself');
    expect(waited.stdout).toContain('nothing was deleted');
  });

  test('does not advise releasing a lock that is being renewed', async () => {
    const renew = () => stage.raw.set('lock:job', token, 'PX', 3_000);
    await renew();
    const refill = setInterval(() => void renew(), 100);
    const waited = await stage.release('lock:job', '--wait-expiry');
    clearInterval(refill);
    expect(waited.code).toBe(5);
    expect(waited.stderr).toContain('let it finish');
    expect(waited.stderr).not.toContain('release');
  });

  test('exits 5 for a lock without a TTL', async () => {
    await stage.raw.set('lock:job', token);
    const waited = await stage.release('lock:job', '--wait-expiry');
    expect(waited.code).toBe(5);
    expect(waited.stderr).toContain('will not free itself');
  });
});
