/** Renewals that only `slow-holder` sees, because the usual work ends before the first one. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { expectExit, pointId, renewingClient } from '../../helpers/app-harness.ts';

const slowHolder = ['--fault', 'slow-holder', '--fail-fast'];
const firstTrial = ['--only', `slow-holder:${pointId('GET balance', 'data')}`];

it.each([
  ['renews-with-set', false],
  ['renews-with-xx', false],
  ['renews-unchecked', false],
  ['renews-unchecked', true],
])('finds a late renewal of the lock of B: %s (service: %s)', async (variant, isService) => {
  const { findings } = await expectExit(1, renewingClient(variant, isService), ...slowHolder);
  expect(findings).toMatchObject([{ confirmed: true, cause: { code: 'unchecked-renewal' } }]);
  expect(findings[0]?.trial).toContain(':holder-delay+');
});

it.each([false, true])(
  'passes a renewal that checks the owner (service: %s)',
  async (isService) => {
    const spec = { ...renewingClient('', isService), tolerate: [] };
    const { trials } = await expectExit(0, spec, ...slowHolder);
    expect(trials.map(({ outcome }) => outcome)).toEqual(Array(4).fill('passed'));
    expect(trials.find(({ variant }) => variant === 'holder-delay')?.exercised).toContain(
      'no-foreign-renewal',
    );
  },
);

it.each([
  ['renews-rarely', 'renews', 0],
  ['renews-rarely renews-once', 'ineffective', 1],
])('waits for the second renewal: %s', async (variant, renewal, exitCode) => {
  const { answers } = await expectExit(exitCode, renewingClient(variant), ...firstTrial);
  expect(answers?.renewal).toBe(renewal);
});

it('does not take the release after a timeout for a failed renewal', async () => {
  const { trials } = await expectExit(3, renewingClient('times-out'), ...firstTrial);
  expect(trials).toMatchObject([{ outcome: 'not-reached', renewal: 'renews' }]);
});

describe('a lease that is too long to wait for in every trial', () => {
  async function testByDefault(variant: string, limit: string, setup: object[] = []) {
    vi.stubEnv('FENCEPOST_MAX_RENEWAL_LEASE', limit);
    onTestFinished(() => void vi.unstubAllEnvs());
    const spec = { ...renewingClient(`atomic ${variant}`), setup };
    Object.assign(spec.app.env, { LEASE_MS: '12000' });
    const { trials, answers } = await expectExit(0, spec, '--max-points', '1', '--max-pairs', '0');
    const waited = trials.filter(
      ({ fault, instances }) => fault === 'slow-holder' && instances.length > 0,
    );
    return { renewal: answers?.renewal, waited };
  }

  it.each([
    ['', 'renews'],
    ['no-renewal', 'none'],
  ])('is waited out once, beside the other trials: %s', async (variant, renewal) => {
    expect(await testByDefault(variant, '')).toMatchObject({ renewal, waited: [{ shared: true }] });
  });

  it('is waited out alone if the trials could share a file', async () => {
    const { renewal, waited } = await testByDefault('', '', [{ command: 'rm -f ledger.txt' }]);
    expect(renewal).toBe('renews');
    expect(waited.map(({ shared }) => shared)).toEqual([undefined]);
  });

  it('is not waited out above the limit', async () => {
    expect(await testByDefault('', '11s')).toEqual({ renewal: undefined, waited: [] });
  });
});
