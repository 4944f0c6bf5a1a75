/** The commit of a write outside a transaction is a point. The soak group `known-verdicts` has more programs. */
import { expect, it } from 'vitest';
import { expectExit } from '../../helpers/app-harness.ts';
import { claim, program } from './claims.ts';

it('finds a claim that two statements make at once, and replays it by its ID', async () => {
  const { trials } = await expectExit(1, program(claim()));
  const violated = trials.filter(({ outcome }) => outcome === 'violated');
  expect(violated).toMatchObject([{ point: { isCommit: true } }]);
  const { id = '', violations = [] } = violated[0] ?? {};
  expect(violations[0]?.anomaly).toMatchObject({ code: 'check-then-act', form: 'statement' });
  expect((await expectExit(1, program(claim()), '--only', id)).trials).toMatchObject([{ id }]);
});
