/** The fault `waiter`, the two answers of a report, and long delays. */
import { expect, it } from 'vitest';
import { expectExit, fixture, mailer, pointId, service } from '../../helpers/app-harness.ts';

function waiter(system: string, variants = '') {
  return {
    version: 1,
    name: 'waiter',
    app: {
      command: [process.execPath, fixture('waiter.js'), ...variants.split(' ')],
      env: { LOCK_URL: '${lock.url}', DATA_URL: '${data.url}' },
      timeout: '6s',
    },
    lock: { system },
    dependencies: { data: { type: 'redis' } },
    invariants: [{ serial: { name: 'same-as-serial', under: ['overlap', 'pause'] } }],
    tolerate: [{ invariant: 'same-as-serial', fault: 'pause', reason: 'It has no fence.' }],
  };
}

const atWrite = (variant: string) => [
  '--only',
  `waiter:${pointId('SET balance', 'data')}:${variant}`,
];
const noPairs = ['--max-pairs', '0'];
const waiters = ['--fault', 'waiter'];

it.each([
  ['etcd', ['session-ends', 'rival-leaves', 'disconnected']],
  ['redis', ['disconnected', 'early-release', 'long-wait']],
])('passes a sound client on %s, whose writes are not fenced', async (system, variants) => {
  const { trials, answers } = await expectExit(0, waiter(system), ...noPairs);
  const passed = trials.filter(({ fault, outcome }) => fault === 'waiter' && outcome === 'passed');
  expect(passed.map(({ variant }) => variant)).toEqual(variants);
  expect(answers).toMatchObject({
    client: { verdict: 'held' },
    lostLease: { verdict: 'violated' },
  });
});

it.each([
  ['etcd', 'no-owner-check', 'no-effect-without-grant', 'wait-ended-without-grant', noPairs],
  [
    'etcd',
    'one-predecessor',
    'same-as-serial',
    'wait-ended-without-grant',
    atWrite('rival-leaves'),
  ],
  [
    'redis',
    'open-after-error',
    'same-as-serial',
    'wait-ended-without-grant',
    atWrite('disconnected'),
  ],
  ['redis', 'sleeps-after-error', 'progress', 'missed-wakeup', atWrite('disconnected')],
  ['redis', 'subscribes-late', 'progress', 'missed-wakeup', atWrite('early-release')],
])('on %s, finds %s', async (system, variant, invariant, code, args) => {
  const { findings, answers } = await expectExit(1, waiter(system, variant), ...args);
  const finding = findings.find((one) => one.invariant === invariant);
  expect(finding).toMatchObject({ fault: 'waiter', need: 'wait', cause: { code } });
  // Without its check, that client also misses that its entry was never written.
  const codes = variant === 'no-owner-check' ? [code, 'continued-after-error'] : [code];
  expect(answers?.client.verdict).toBe('violated');
  expect(answers?.client.causes.map((cause) => cause.code)).toEqual(codes);
});

it('cannot tell why a client fails after a long wait', async () => {
  const { problems } = await expectExit(3, waiter('redis', 'stale-deadline'), '--fault', 'waiter');
  expect(problems.map(({ hint }) => hint).join()).toContain('invariant: progress, fault: waiter');
});

it.each([
  ['leads', 0],
  ['leads one-predecessor', 1],
])(
  'tests an election in which the second of three candidates leaves: %s',
  async (variants, code) => {
    const spec = waiter('etcd', variants);
    const app = { ...spec.app, mode: 'service' };
    const lock = { system: 'etcd', name: '/locks/account' };
    const { trials } = await expectExit(code, { ...spec, app, lock }, '--fault', 'waiter');
    expect(trials.find(({ variant }) => variant === 'rival-leaves')?.outcome).toBe(
      code === 0 ? 'passed' : 'violated',
    );
  },
);

it('only warns about a faulty client if the program is correct without its lock', async () => {
  const { answers, trials } = await expectExit(
    0,
    waiter('etcd', 'no-owner-check atomic'),
    ...noPairs,
  );
  expect(answers).toMatchObject({
    client: { verdict: 'violated' },
    lostLease: { verdict: 'held' },
  });
  const warnings = [expect.stringContaining('without holding') as unknown];
  expect(trials.filter(({ breaches }) => breaches)).toMatchObject([
    { variant: 'session-ends', warnings },
    { variant: 'holder-error', warnings },
  ]);
});

it('leaves the fault out for a program that never waits, and does not pass it by name', async () => {
  const spec = waiter('redis', 'atomic try-once exits-slowly');
  const report = await expectExit(0, spec, ...noPairs);
  expect(report).toMatchObject({
    faults: ['overlap', 'pause', 'lock-request', 'slow-holder'],
    skippedFaults: [{ fault: 'lose-replica' }, { fault: 'lose-primary' }],
  });
  expect(report.trials.map(({ fault }) => fault)).not.toContain('waiter');
  expect((await expectExit(3, spec, '--fault', 'waiter')).codes).toEqual(['point-not-reached']);
});

it('reports a client that waits behind its own entry, with the queue', async () => {
  const app = {
    command: [process.execPath, fixture('zookeeper-queue.js'), 'starts-over'],
    timeout: '6s',
  };
  const spec = mailer('', { app, lock: { system: 'zookeeper' } });
  const { findings } = await expectExit(
    1,
    spec,
    '--only',
    `lose-reply:${pointId('getChildren /jobs/mail')}`,
  );
  expect(findings).toMatchObject([
    { invariant: 'no-deadlock', cause: { code: 'waits-for-itself' } },
  ]);
  expect(findings[0]?.detail).toContain('[A (holder), A (waiter)]');
});

it('has the delay in the ID of a trial that waits for the timer of a queue', async () => {
  const spec = service('queue-worker.js', 'late-lock', {
    app: { timeout: '6s', takeover: '6s' },
    env: { RECOVERY_MS: 1000 },
  });
  const { planned } = await expectExit(0, spec, '--fault', 'overlap', '--list');
  const { point, delayMs } = planned.find((one) => one.point.lockEffect === 'acquire') ?? {};
  expect(delayMs).toBe(6000);
  const trial = `overlap:${point?.id ?? ''}:6000ms+${pointId('POST /send', 'mail')}`;
  const { findings } = await expectExit(1, spec, '--only', trial);
  expect(findings).toMatchObject([
    { trial, invariant: 'no-foreign-release', heldMs: expect.any(Number) as number },
  ]);
});

it.each([
  ['redis', 'times-out', 0],
  ['etcd', 'times-out', 0],
  ['redis', 'atomic', 1],
  ['etcd', 'atomic', 1],
  ['redis', 'atomic try-once', 1],
])('checks lock.waitTimeout on %s: %s exits %i', async (system, variants, code) => {
  const spec = { ...waiter(system, variants), lock: { system, waitTimeout: '3s' } };
  const { trials, findings } = await expectExit(code, spec, ...waiters);
  const timed = trials.filter(({ variant }) => variant === 'wait-timeout');
  expect(timed).toMatchObject([{ outcome: code === 0 ? 'passed' : 'violated' }]);
  expect(findings.filter(({ cause }) => cause?.code === 'wrong-wait-timeout')).toHaveLength(code);
});
