/** Faulty scheduled jobs whose work a guess could hide: a metered balance, a rare job and an hourly one. */
import { describe, expect, it } from 'vitest';
import { fewTrialsOf } from '../size.ts';
import { run } from './run.ts';

describe('a scheduled job', { timeout: 30 * 60_000 }, () => {
  it.each([
    ['meter/faulty-own-rule', 'topped-up-once'],
    ['meter/faulty-once', 'same-as-serial'],
    ['hourly/faulty-tick', 'charged-once'],
  ])('%s violates %s', async (program, invariant) => {
    const { findings } = await run(1, program, '--fail-fast');
    expect(findings.map((one) => one.invariant)).toContain(invariant);
  });

  it.each([
    ['meter/faulty', 'account.credits'],
    ['slow-job/faulty', 'paid-once'],
    ['hourly/faulty', 'schedule'],
  ])('%s is inconclusive, and the report mentions %s', async (program, word) => {
    const { problems } = await run(3, program, '--fail-fast', ...fewTrialsOf('pause'));
    expect(JSON.stringify(problems)).toContain(word);
  });

  it('hourly/fixed-tick passes', async () => {
    const { findings } = await run(0, 'hourly/fixed-tick', ...fewTrialsOf('pause'));
    expect(findings).toEqual([]);
  });
});
