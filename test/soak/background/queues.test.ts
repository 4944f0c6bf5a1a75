/** `test` gives the known verdict and cause for workers of BullMQ, Dramatiq, Huey, pg-boss, PGQueuer, RQ, a table and a Redis list. */
import { describe, expect, it } from 'vitest';
import { fewTrialsOf } from '../size.ts';
import { run } from './run.ts';

describe('a worker', { timeout: 30 * 60_000 }, () => {
  it.each([
    ['ack-with-credit/faulty', [], 'same-as-serial', 'write-after-lease'],
    ['bonus/faulty', [], 'granted-once', 'read-before-acquire'],
    ['busy-account/faulty', [], 'both-booked', 'task-dropped'],
    ['busy-account/faulty', ['--fault', 'overlap'], 'both-booked', 'task-dropped'],
    ['concurrency/faulty', [], 'credited-once', 'shared-owner'],
    ['follow-up/faulty', [], 'one-receipt', 'write-after-lease'],
    ['payouts/faulty', [], 'credited-once', 'write-after-lease'],
    ['menus/faulty', [], 'announced-once', 'write-after-lease'],
    ['menus/faulty-two-tasks', ['--fault', 'overlap'], 'announced-once', 'read-before-acquire'],
    ['menus/faulty-prefetch', [], 'announced-once', 'write-after-lease'],
    ['later-follow-up/faulty', [], 'same-as-serial', 'write-after-lease'],
    ['later-follow-up/faulty-no-delay', [], 'one-mail', 'write-after-lease'],
    ['status-column/faulty', [], 'same-as-serial', 'task-redelivered'],
    ['status-column/faulty-own-rule', [], 'paid-is-paid', 'task-redelivered'],
    ['refunds/faulty-two-tasks', [], 'refunded-once', 'task-redelivered'],
    ['reminders/faulty-once', [], 'reminded-once', 'write-after-lease'],
  ])('%s %j violates %s, because of %s', async (program, options, invariant, code) => {
    const { findings, stdout, trials } = await run(1, program, ...options, '--fail-fast');
    expect(
      findings.find((one) => one.invariant === invariant),
      stdout,
    ).toMatchObject({ cause: { code } });
    // The script comes first, and is enough.
    expect(trials.filter(({ variant }) => variant === 'real-pause')).toEqual([]);
  });

  it('reminders/faulty-named is tested as the leader of its scheduler, which enqueues twice', async () => {
    const { findings } = await run(1, 'reminders/faulty-named', '--only', 'pause:lock:9c7808');
    expect(findings.map(({ invariant }) => invariant)).toContain('reminded-once');
  });

  it('bonus/fixed passes every ordering', async () => {
    expect((await run(0, 'bonus/fixed')).findings).toEqual([]);
  });

  it.each([
    ['busy-account/fixed', 'overlap'],
    ['concurrency/fixed', 'overlap'],
    ['follow-up/fixed', 'pause'],
    ['payouts/fixed', 'pause'],
    ['menus/fixed', 'overlap,pause'],
    ['menus/fixed-prefetch', 'pause'],
    ['later-follow-up/fixed', 'pause'],
    ['status-column/fixed', 'overlap'],
    ['refunds/fixed-two-tasks', 'overlap'],
  ])('%s passes %s', async (program, faults) => {
    const { findings } = await run(0, program, ...fewTrialsOf(faults));
    expect(findings).toEqual([]);
  });
});
