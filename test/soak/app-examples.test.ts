import { describe, expect, it } from 'vitest';
import { example, exampleViolations, expectExit } from '../e2e/app/harness.ts';

const rounds = Array.from({ length: 10 }, (_, index) => index + 1);

describe.each(Object.entries(exampleViolations))('%s', (name, invariants) => {
  it.each(rounds)('fails, and its fixed version passes: round %i', async () => {
    const faulty = await expectExit(1, example(`${name}/faulty`));
    expect(faulty.findings.map(({ invariant }) => invariant)).toEqual(invariants);
    await expectExit(0, example(`${name}/fixed`));
  });
});
