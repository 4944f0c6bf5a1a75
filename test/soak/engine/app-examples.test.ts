import { describe, expect, it } from 'vitest';
import { example, exampleViolations, expectExit } from '../../e2e/app/harness.ts';

const rounds = Array.from({ length: 10 }, (_, index) => index + 1);

describe.each(Object.entries(exampleViolations))('%s', (name, invariants) => {
  it.each(rounds)('fails, and its fixed version passes: round %i', async () => {
    const faulty = await expectExit(1, example(`${name}/faulty`));
    expect(faulty.findings.map(({ invariant }) => invariant)).toEqual(invariants);
    await expectExit(0, example(`${name}/fixed`));
  });
});

describe.each([
  ['deposit-job', 'crash', 'deposit-credited'],
  ['charge-job', 'lose-reply', 'charged-once'],
  ['ticket-job', 'cut', 'not-oversold'],
])('%s under %s', (name, fault, invariant) => {
  it.each(rounds.slice(0, 5))('fails, and its fixed version passes: round %i', async () => {
    const faulty = await expectExit(1, example(`${name}/faulty`), '--fail-fast');
    expect(faulty.findings).toMatchObject([{ fault, invariant, confirmed: true }]);
    await expectExit(0, example(`${name}/fixed`));
  });
});
