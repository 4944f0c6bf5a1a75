/** Users run the examples as they are, so each fixed one gets every point of its default faults. */
import { describe, expect, it } from 'vitest';
import { example, exampleViolations, expectExit } from '../../helpers/app-harness.ts';
import { fewPairs } from '../size.ts';

describe.each(Object.entries(exampleViolations))('%s', (name, invariants) => {
  it('fails, and its fixed version passes', async () => {
    const faulty = await expectExit(1, example(`${name}/faulty`), '--fail-fast');
    expect(faulty.findings.map(({ invariant }) => invariant)).toEqual(invariants);
    await expectExit(0, example(`${name}/fixed`), ...fewPairs);
  });
});

describe.each([
  ['deposit-job', 'crash', 'deposit-credited'],
  ['charge-job', 'lose-reply', 'charged-once'],
  ['ticket-job', 'cut', 'not-oversold'],
])('%s under %s', (name, fault, invariant) => {
  it('fails, and its fixed version passes', async () => {
    const faulty = await expectExit(1, example(`${name}/faulty`), '--fail-fast');
    expect(faulty.findings).toMatchObject([{ fault, invariant, confirmed: true }]);
    await expectExit(0, example(`${name}/fixed`), ...fewPairs);
  });
});
