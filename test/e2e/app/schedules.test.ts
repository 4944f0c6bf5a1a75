/** One case of each kind. The soak tests run every variant, and programs with real libraries. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fencepost } from '../../helpers/fencepost.ts';
import { expectExit, racer } from '../../helpers/app-harness.ts';

const overlap = ['--fault', 'overlap', '--fail-fast'];

it('passes overlap by default, and reports an accepted risk of a pause with its reason', async () => {
  const tolerate = [
    { invariant: 'one-mail', fault: 'pause', reason: 'a <second> mail is harmless' },
  ];
  const report = await expectExit(0, racer('', { tolerate }), '--max-pairs', '1');
  expect(report.faults).toEqual(['overlap', 'pause', 'lock-request']);
  expect(report.findings).toMatchObject([
    { need: 'lost-lease', cause: { code: 'write-after-lease' }, tolerated: tolerate[0]?.reason },
  ]);
  expect(report.confirmations).toEqual([]);
  expect(Object.fromEntries(report.verdicts.map((one) => [one.invariant, one.verdict]))).toEqual({
    'one-mail': 'violated',
    'no-foreign-release': 'held',
    'no-foreign-renewal': 'not-exercised',
    'lock-expires': 'held',
    'no-deadlock': 'held',
    'lock-released': 'not-exercised',
    'no-effect-without-grant': 'held',
    'no-work-after-known-loss': 'not-exercised',
    progress: 'held',
  });
  const stored = (name = '') => readFileSync(join(report.out, 'latest', name), 'utf8');
  expect(stored('junit.xml')).toContain('failures="0" errors="0"');
  expect(stored('report.html')).toContain('a &lt;second&gt; mail');
  const record = JSON.parse(stored(report.trials[1]?.record)) as Record<string, unknown[]>;
  expect(record.schedule).toContainEqual({ type: 'wait', instance: 'B', until: 'turn' });
  expect(record.requests).toContainEqual(
    expect.objectContaining({ instance: 'B', busyLock: 'lock:mail' }),
  );
});

it('finds a read before the acquire, shows its steps in every format, and replays it', async () => {
  const report = await expectExit(1, racer('stale-read'), ...overlap);
  const [finding] = report.findings;
  expect(finding).toMatchObject({ need: 'no-fault', cause: { code: 'read-before-acquire' } });
  const marked = finding?.steps.filter(({ conflict }) => conflict) ?? [];
  expect(marked.map(({ instance, text }) => `${instance} ${text}`)).toEqual([
    'A lock server: GET sent (nil)',
    'B mail: POST /send (status 200)',
    'B lock server: SET sent',
    'A acquired lock:mail',
    'A mail: POST /send (status 200)',
    'A lock server: SET sent',
  ]);
  for (const format of ['md', 'html']) {
    const { stdout } = await fencepost(['report', '--out', report.out, '-o', format]);
    expect(stdout.match(/\d \\?!/g)).toHaveLength(marked.length);
  }
  const replay = await expectExit(1, racer('stale-read'), '--only', finding?.trial ?? '');
  expect(replay.findings[0]?.steps).toEqual(finding?.steps);
});

it('finds a race without a lock section, and skips the pause', async () => {
  const spec = racer('no-lock', {
    env: { LOCK_URL: '${data.url}', LOCK_HOSTS: '' },
    lock: {},
    dependencies: { mail: { type: 'http' }, data: { type: 'redis' } },
  });
  const report = await expectExit(1, spec, '--fail-fast');
  expect(report.findings).toMatchObject([{ cause: { code: 'no-lock' } }]);
  expect(report.skippedFaults).toMatchObject([{ fault: 'pause' }]);
});

it('finds a lock that an error leaves behind, and a lease beyond maxLease', async () => {
  const lock = { system: 'redis', maxLease: '1m' };
  const spec = racer('leak key', { env: { LEASE_MS: 600_000 }, lock });
  const { findings } = await expectExit(1, spec, '--fault', 'error');
  expect(findings.map(({ invariant, cause }) => `${invariant} ${cause?.code ?? ''}`)).toEqual([
    'lock-expires lease-too-long',
    'lock-released release-skipped',
  ]);
});
