/** A sample of test/soak/statements/programs.test.ts. `STATEMENT_SEED` selects another. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  compareWithProgram,
  statementCases,
} from '../../programs/statements/compare-with-program.ts';

const seed = Number(process.env['STATEMENT_SEED'] ?? 1);

/** The cheapest kinds, which need no lock server: a faulty lease in a table, and correct work without a lease. */
const sample = [/(?:jobs?|function)-bad/, /(?:batch|updown)-fixed/].flatMap((kind) =>
  fc.sample(fc.constantFrom(...statementCases().filter((name) => kind.test(name))), {
    seed,
    numRuns: 1,
  }),
);

it.each(sample)('%s gives the same table as a program', async (name) => {
  const { ofStatements, ofProgram, folder } = await compareWithProgram(name, 'pause');
  expect(ofProgram, folder).toEqual(ofStatements);
  expect(Object.values(ofProgram)).toEqual([name.includes('-bad') ? 'violated' : 'held']);
});
