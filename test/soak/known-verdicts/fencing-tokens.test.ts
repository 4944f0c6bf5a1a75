/** `serial` accepts another fencing token without an entry in `ignore`, but no other counter. */
import { expect, it } from 'vitest';
import { sqlJob } from '../../e2e/app/ordering-jobs.ts';
import { expectExit } from '../../helpers/app-harness.ts';

const pause = ['--fault', 'pause', '--max-pairs', '0'];

function deposit(source: string) {
  const job = sqlJob('drawn-token', 2000);
  return {
    ...job,
    app: { ...job.app, env: { ...job.app.env, SOURCE: source } },
    invariants: [
      {
        sql: { name: 'both-deposited', on: 'db', query: 'SELECT balance FROM account', value: 20 },
      },
      { serial: { name: 'same-as-serial' } },
    ],
  };
}

it.each(['sequence', 'incr', 'acquire'])('passes a token from %s', async (source) => {
  const { gapTexts } = await expectExit(0, deposit(source), ...pause);
  expect(gapTexts.join('\n')).toMatch(/ignores account\.fence.* \(a fencing token\)/);
});

it.each(['beside-seat', 'seat'])('does not pass the lost reservation of %s', async (source) => {
  const { problems } = await expectExit(3, deposit(source), ...pause);
  expect(JSON.stringify(problems)).toContain('seats');
});
