/** The faults `lock-request` and `slow-holder`, and trials that leave their plan. */
import { expect, it } from 'vitest';
import { expectExit, pointId, renewingClient } from '../../helpers/app-harness.ts';

const noPairs = ['--max-pairs', '0'];
const atWrite = `lock-request:${pointId('SET balance', 'data')}`;

it.each([false, true])('passes a sound client (service: %s)', async (isService) => {
  const faults = ['--fault', 'pause,lock-request,slow-holder'];
  const { trials, answers } = await expectExit(
    0,
    renewingClient('', isService),
    ...faults,
    ...noPairs,
  );
  const targeted = trials
    .filter(({ target, outcome }) => target && outcome === 'passed')
    .map(({ variant, target }) => [variant, target?.lockEffect].join(' ').trim());
  expect(targeted).toEqual([
    ...['holder-error acquire', 'holder-lost-reply acquire'],
    ...['holder-error release', 'holder-lost-reply release'],
    ...['waiter-delay', 'waiter-error', 'waiter-lost-reply'],
    ...['holder-delay renew', 'holder-error renew', 'holder-lost-reply renew'],
  ]);
  expect(answers).toMatchObject({ client: { verdict: 'held' }, renewal: 'renews' });
});

it.each([
  ['open-after-error', false, 'continued-after-error'],
  ['open-after-error checks', false, 'continued-after-error'],
  ['releases-after-error', false, 'renewal-deletes-lock'],
  ['renews-after-release', true, 'unused-lock'],
])('finds %s', async (variant, isService, code) => {
  const spec = renewingClient(variant, isService);
  const { answers } = await expectExit(1, spec, '--fault', 'lock-request', '--fail-fast');
  expect(answers?.client).toMatchObject({ verdict: 'violated', causes: [{ code }] });
});

it('delays a subscription until the release', async () => {
  const trial = `${atWrite}:waiter-delay+${pointId('SUBSCRIBE')}`;
  const { findings } = await expectExit(1, renewingClient('subscribes-late'), '--only', trial);
  expect(findings).toMatchObject([
    { trial, invariant: 'progress', cause: { code: 'missed-wakeup' } },
  ]);
});

it('does not take a slow exit after a subscription for a missed release', async () => {
  const spec = renewingClient('exits-slowly');
  const { trials } = await expectExit(0, spec, '--only', atWrite);
  expect(trials).toMatchObject([{ outcome: 'passed' }]);
});

it('only warns about a faulty client if the program is correct without its lock', async () => {
  const { answers } = await expectExit(0, renewingClient('open-after-error atomic'), ...noPairs);
  expect(answers?.client.verdict).toBe('violated');
});

it('accepts the lost write of a slow holder, and its late release, with a tolerated pause', async () => {
  const spec = renewingClient('no-renewal throws-late');
  const { answers, findings } = await expectExit(0, spec, '--fault', 'slow-holder');
  expect(answers?.renewal).toBe('none');
  expect(findings).toMatchObject([{ tolerated: 'It has no fence.', expiry: 'natural' }]);
  const { stdout } = await expectExit(1, { ...spec, tolerate: [] }, '--fault', 'slow-holder');
  expect(stdout).toContain(
    'tolerate: [{ invariant: same-as-serial, fault: lost-lock, reason: WHY }]',
  );
});

it('does not cut a delay short at the end of the lease', async () => {
  const trial = `overlap:${pointId('SET balance', 'data')}:5000ms`;
  const { findings } = await expectExit(1, renewingClient('no-renewal'), '--only', trial);
  expect(findings).toMatchObject([{ need: 'lost-lease' }]);
});

it.each([
  ['never-releases atomic', 0],
  ['never-releases', 1],
  // It runs once per lease, so the work of B is a duplicate.
  ['never-releases atomic throws-when-busy', 1],
])(
  'counts both serial runs of a job only if it waits for a left lock: %s',
  async (variant, exitCode) => {
    const spec = { ...renewingClient(variant), tolerate: [] };
    const { findings } = await expectExit(exitCode, spec, '--fault', 'overlap,pause', ...noPairs);
    expect([...new Set(findings.map(({ invariant }) => invariant))]).toEqual(
      exitCode === 0 ? [] : ['same-as-serial'],
    );
  },
);

it.each([
  ['never-releases', 3],
  ['never-releases atomic', 0],
])(
  'reports the wait for the lock of a job that has exited: %s exits %i',
  async (variant, exitCode) => {
    const { trials } = await expectExit(exitCode, renewingClient(variant), ...noPairs);
    const remarks = trials.flatMap(({ warnings = [], problem }) => [...warnings, problem?.message]);
    expect(remarks.join()).toContain('only when its lease ended');
  },
);

it.each([
  ['', 0, []],
  ['open-after-error', 1, [{ code: 'continued-after-error' }]],
])('fails the acquire of a job that keeps its lock: %s', async (variant, exitCode, causes) => {
  const spec = renewingClient(`never-releases throws-when-busy ${variant}`);
  const { trials, answers, findings } = await expectExit(exitCode, spec, ...noPairs);
  const ofFault = findings.filter(({ fault }) => fault === 'lock-request');
  expect(ofFault.map(({ cause }) => cause?.code)).not.toContain('never-released');
  expect(trials.map(({ variant }) => variant)).toContain('holder-error');
  expect(answers?.client.causes).toMatchObject(causes);
});

it('does not convict a job that logs its failed acquire, and passes it with the printed line', async () => {
  const ignoring = (ignore?: string[]) => ({
    ...renewingClient('logs'),
    invariants: [{ serial: { name: 'same-as-serial', under: ['all'], ignore } }],
  });
  const { stdout } = await expectExit(3, ignoring(), '--fault', 'lock-request');
  expect(stdout).toContain('ignore: [runs]');
  await expectExit(0, ignoring(['runs']), '--fault', 'lock-request');
});

it('names the missing release of a service as the cause', async () => {
  const spec = { ...renewingClient('never-releases atomic', true), tolerate: [] };
  const { findings } = await expectExit(1, spec, '--fault', 'pause', ...noPairs);
  // The service has no fence either.
  expect(findings.map(({ cause }) => cause?.code)).toEqual(['never-released', 'write-after-lease']);
});

it.each([
  ['checks', 0, []],
  ['checks trusts-failed-check', 1, [{ code: 'ignored-failed-renewal' }]],
])('fails the renewal that would tell of a lost lease: %s', async (variant, exitCode, causes) => {
  const spec = renewingClient(`no-renewal ${variant}`);
  const { trials, answers } = await expectExit(exitCode, spec, '--fault', 'slow-holder');
  expect(trials.at(-1)).toMatchObject({
    variant: 'holder-error',
    outcome: exitCode === 0 ? 'passed' : 'violated',
  });
  expect(answers?.client.causes).toMatchObject(causes);
});

it.each([
  ['throws-when-busy', 0, []],
  ['crashes-when-busy', 1, ['calm']],
])('tells a busy lock from a programming error: %s', async (variant, exitCode, violated) => {
  const spec = {
    ...renewingClient(variant),
    tolerate: [],
    invariants: [{ 'no-errors': { name: 'calm' } }],
  };
  const { findings } = await expectExit(exitCode, spec, '--fault', 'overlap', ...noPairs);
  expect(findings.map(({ invariant }) => invariant)).toEqual(violated);
});

it('takes SET XX for a renewal, and not for an acquire', async () => {
  const spec = renewingClient('no-renewal checks renews-with-xx');
  const trial = `pause:${pointId('GET balance', 'data')}+${pointId('SET balance', 'data')}`;
  const { answers } = await expectExit(1, spec, '--only', trial);
  expect(answers?.client.causes).toContainEqual(
    expect.objectContaining({ code: 'unchecked-renewal' }),
  );
});

it('finds a renewal that takes a lost lock again with the command of the acquire', async () => {
  const spec = renewingClient('no-renewal checks renews-by-acquire');
  const { answers } = await expectExit(1, spec, '--fault', 'slow-holder');
  expect(answers?.client.causes).toMatchObject([{ code: 'renewal-retakes-lock' }]);
});
