import { describe, expect, it } from 'vitest';
import { example, expectExit } from '../../helpers/app-harness.ts';
import { claimer, payer } from '../../e2e/app/sql-apps.ts';
import { fewTrials } from '../size.ts';

it.each([
  ['a PostgreSQL lease row', payer('postgres'), payer('postgres', 'fixed'), 'paid-once'],
  ['a MySQL lease row', example('billing-job/faulty'), example('billing-job/fixed'), 'billed-once'],
  ['a MySQL dependency', payer('mysql', 'redis'), payer('mysql', 'redis', 'fixed'), 'paid-once'],
])('with %s, only the fixed program passes', async (_, faulty, fixed, invariant) => {
  const { findings } = await expectExit(1, faulty, '--fail-fast');
  expect(findings).toMatchObject([{ invariant, confirmed: true }]);
  await expectExit(0, fixed, ...fewTrials);
});

it('finds a release that does not check the owner', async () => {
  const { findings } = await expectExit(1, payer('postgres', 'fixed', 'any-owner'), '--fail-fast');
  expect(findings).toMatchObject([{ invariant: 'no-foreign-release', confirmed: true }]);
});

it('passes a correct program under the other faults', async () => {
  await expectExit(0, payer('postgres', 'fixed'), '--fault', 'crash,lose-reply,cut', ...fewTrials);
});

describe.each(['postgres', 'mysql'])('every kind of lease in %s', (system) => {
  it('backdates a start, and confirms with the declared duration', async () => {
    const spec = claimer(system, 'start-only', { lease: '3s' });
    const { findings, trials, lock } = await expectExit(1, spec, '--fail-fast');
    expect(lock.leaseMs).toBe(3000);
    expect(trials.at(-1)).toMatchObject({ takeover: true });
    expect(findings).toMatchObject([{ invariant: 'paid-once', expiry: 'natural' }]);
    await expectExit(0, claimer(system, 'start-only fixed', { lease: '3s' }), ...fewTrials);
  });

  it('tests a heartbeat whose timeout is set in the program', async () => {
    const spec = claimer(system, 'start-only', {}, { acquired: undefined, heartbeat: 'locked_at' });
    const { findings } = await expectExit(1, spec, '--fail-fast');
    expect(findings).toMatchObject([{ confirmed: true, unrepeated: 'unknown-lease' }]);
  });

  it('reports a flag that B could not get', async () => {
    const spec = claimer(system, 'flag', {}, { acquired: undefined });
    const { findings, trials } = await expectExit(1, spec, '--fail-fast');
    expect(findings).toMatchObject([{ invariant: 'lock-expires' }]);
    expect(trials[0]?.instances).toHaveLength(2);
  });

  it('fails a session lock only if the data has another connection', async () => {
    const faults = ['--fault', 'overlap,pause,crash', ...fewTrials];
    const { trials } = await expectExit(0, payer(system, 'session-lock'), ...faults);
    expect(trials).toContainEqual(expect.objectContaining({ expiry: 'session', takeover: true }));
    const { findings } = await expectExit(1, payer(system, 'own-session'), '--fail-fast');
    expect(findings).toMatchObject([{ invariant: 'paid-once', expiry: 'session' }]);
  });

  it('suggests a convention for an unknown table', async () => {
    const { problems } = await expectExit(3, payer(system, 'start-only'));
    expect(problems[0]?.hint).toContain(
      '{ table: claim, columns: { name: id, acquired: locked_at, owner: locked_by }, lease: DURATION }',
    );
  });
});
