import { expect, it } from 'vitest';
import { expectExit, mailer } from '../../helpers/app-harness.ts';

const idle = (IDLE_MS: number, app = {}) => mailer('metrics-port', { env: { IDLE_MS }, app });

it('tests a job that listens on a port and idles before its lock', async () => {
  const report = await expectExit(0, idle(5000), '--list');
  expect(report.lock.names).toEqual(['busy:42']);
});

it('gives the remedy at the timeout if the job only listens', async () => {
  const { problems } = await expectExit(3, idle(600_000, { timeout: '8s' }));
  expect(problems).toMatchObject([{ code: 'lock-not-taken' }]);
  expect(problems[0]?.hint).toContain('mode: service');
});
