import { createServer } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { listenOnLoopback } from '../../../src/chaos/proxy/listen.ts';
import { expectExit, mailer, startTest } from '../../helpers/app-harness.ts';

it('passes a correct job under the faults of its file, with evidence for each trial', async () => {
  const report = await expectExit(0, mailer('', { faults: ['lose-reply', 'crash'] }));
  expect(report.trials.map(({ id }) => id.replace(/:[\da-f]{6}/g, ''))).toEqual([
    'crash:lock.0:after',
    'crash:mail',
    'crash:mail:after',
    'crash:lock',
    'crash:lock:after',
    'lose-reply:lock.0',
    'lose-reply:mail',
    'lose-reply:lock',
    'lose-reply:lock+mail',
  ]);
  expect(report.trials.filter(({ outcome }) => outcome !== 'passed')).toEqual([]);
  const mailsOfA = report.trials.map(
    ({ events }) =>
      events.filter(({ instance, channel }) => instance === 'A' && channel === 'mail').length,
  );
  expect(mailsOfA).toEqual([0, 0, 1, 1, 1, 0, 1, 1, 1]);
});

it('is inconclusive if the server gives no reply that could be lost', async () => {
  const baselineRuns = 4;
  let requests = 0;
  const server = await listenOnLoopback(
    createServer((_, response) => {
      requests += 1;
      if (requests <= baselineRuns) response.end();
      else response.destroy();
    }),
  );
  onTestFinished(() => server.close());
  const mail = { type: 'http', url: `http://127.0.0.1:${server.endpoint.port}` };
  const spec = mailer('', { env: { LEASE_MS: 10_000 }, dependencies: { mail }, invariants: [] });
  const report = await expectExit(
    3,
    spec,
    '--fault',
    'lose-reply',
    '--allow-writes',
    'mail',
    '--max-points',
    '2',
  );
  expect(report.trials[0]?.problem?.code).toBe('fault-not-proven');
});

it('lets --fault override the file, and skips a fault only for "all"', async () => {
  const plan = (faults: string) =>
    startTest(mailer('', { faults: ['pause'] }), '--dry-run', '-o', 'json', '--fault', faults)
      .ended;
  expect(JSON.parse((await plan('cut,crash')).stdout)).toMatchObject({ faults: ['crash', 'cut'] });
  expect((await plan('cut,flood')).code).toBe(2);
  expect((await plan('all')).stdout).toContain('change-leader is skipped');
  expect((await plan('change-leader')).code).toBe(2);
});
