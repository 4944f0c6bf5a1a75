/** Each case of statements gives the same table from `run core` as a program that sends those statements. */
import { expect, test } from 'vitest';
import {
  compareWithProgram,
  statementCases,
} from '../../programs/statements/compare-with-program.ts';
import { sampleOf } from '../size.ts';

const situations = process.env['STATEMENT_SITUATIONS'] === 'pause' ? 'pause' : 'all';
/** A case with two operations becomes several programs, with some hundred trials each. */
const perCaseMs = 40 * 60_000;

test.each(sampleOf(statementCases(), 36))(
  '%s',
  async (name) => {
    const { ofStatements, ofProgram, folder } = await compareWithProgram(name, situations);
    expect(ofProgram, folder).toEqual(ofStatements);
  },
  perCaseMs,
);
