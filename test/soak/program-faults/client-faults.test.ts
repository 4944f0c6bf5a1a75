import { expect, it } from 'vitest';
import { trialId } from '../../../src/chaos/model/trial-names.ts';
import { expectExit, fixture, mailer } from '../../helpers/app-harness.ts';

it('finds the commands that a client repeats after a lost reply', async () => {
  const command = [process.execPath, fixture('retrying.js')];
  const spec = mailer('', {
    app: { command, env: { LOCK_URL: '${lock.url}', DATA_URL: '${data.url}' } },
    dependencies: { data: { type: 'redis' } },
    invariants: [{ command: { name: 'counted-once', run: [...command, 'check'] } }],
  });
  const { findings, trials } = await expectExit(1, spec, '--fault', 'lose-reply');
  expect(findings).toMatchObject([
    { fault: 'lose-reply', invariant: 'counted-once' },
    { fault: 'lose-reply', invariant: 'no-foreign-release' },
  ]);
  expect(trials[0]).toMatchObject({ outcome: 'passed', expiry: 'shortened' });
  expect(trials[0]?.events).toContainEqual(
    expect.objectContaining({ kind: 'blocked', text: 'its own lock' }),
  );
});

it('runs listed trials, and delivers a release after the cut has healed', async () => {
  const spec = mailer('blind-release');
  const { planned, points, stdout } = await expectExit(0, spec, '--fault', 'cut', '--list');
  const [single = ''] = planned.map(trialId);
  expect(stdout).toContain(single);
  const { trials } = await expectExit(
    1,
    spec,
    '--only',
    `${single},${single}+${points[0]?.id ?? ''}`,
  );
  expect(trials).toMatchObject([
    { fault: 'cut', outcome: 'passed', expiry: 'natural', takeover: true },
    { fault: 'cut', violations: [{ invariant: 'no-foreign-release' }] },
  ]);
});

it('is inconclusive if a process survives the crash', async () => {
  // The worker leaves the process group and drops its tag. It exits when its connections close.
  const launcher = `require('child_process').spawn(process.execPath, [process.argv[1]], {
    detached: true, stdio: 'inherit', env: { ...process.env, FENCEPOST_PROCESS_TAG: '' } })`;
  const app = { command: [process.execPath, '-e', launcher, fixture('mailer.js')] };
  const report = await expectExit(3, mailer('', { app }), '--fault', 'crash', '--max-points', '1');
  expect(report.codes).toEqual(['fault-not-proven']);
});
