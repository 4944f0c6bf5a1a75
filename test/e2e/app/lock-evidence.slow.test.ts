/** A built-in invariant holds only with evidence. */
import { expect, it } from 'vitest';
import { expectExit, fixture, mailer, pointId } from '../../helpers/app-harness.ts';
import { claimer } from './sql-apps.ts';

const verdictOf = ({ verdicts }: Awaited<ReturnType<typeof expectExit>>, name: string) =>
  verdicts.find(({ invariant }) => invariant === name)?.verdict;

it('does not exercise lock-expires if B never asks for a lock without expiry', async () => {
  const spec = mailer('no-ttl flag check-first blind-release', {
    faults: ['error', 'stop', 'lose-reply'],
  });
  const sent = pointId('SET sent');
  const trials = [`error:${pointId('DEL busy:*')}`, `stop:${sent}`, `lose-reply:${sent}`];
  const report = await expectExit(0, spec, '--only', trials.join());
  expect(report.trials).toMatchObject(trials.map((id) => ({ id, outcome: 'passed' })));
  expect(verdictOf(report, 'lock-expires')).toBe('not-exercised');
});

it('does not exercise lock-released if A leaves a lease of unknown length', async () => {
  const spec = { ...claimer('postgres', 'start-only'), faults: ['error'] };
  const trial = `error:${pointId('UPDATE bill SET paid = paid + ?')}`;
  const report = await expectExit(0, spec, '--only', trial);
  expect(report.trials).toMatchObject([{ outcome: 'passed', expiry: 'shortened' }]);
  expect(verdictOf(report, 'lock-released')).toBe('not-exercised');
});

it('refuses a request beyond the size limit, without waiting for the timeout', async () => {
  const app = { command: [process.execPath, fixture('bulk-job.js'), 'redis', '130'] };
  const { codes, problems } = await expectExit(3, mailer('', { app }));
  expect(codes).toEqual(['not-finished']);
  expect(problems[0]?.message).toContain('128 MiB');
});
