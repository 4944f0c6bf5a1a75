/**
 * Measures how many mutants of lock libraries `test` finds, and appends each result to
 * `build/mutants/results.tsv`. MUTANTS is a pattern for `HALF LIBRARY EDIT`, and PROGRAM selects the
 * `bin/fencepost.js` of another build.
 */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import pLimit from 'p-limit';
import { expect, it } from 'vitest';
import { isFailure } from '../../../src/chaos/model/app-verdicts.ts';
import { program } from '../../helpers/fencepost.ts';
import {
  mutantsOf,
  scores,
  testMutant,
  type Mutant,
} from '../../programs/libraries/mutants/mutants.ts';
import { folderOf, subjects, type Subject } from '../../programs/libraries/mutants/subjects.ts';

const selection = new RegExp(process.env.MUTANTS ?? '');
/** Most of a test is the wait for a lease. */
const sideBySide = pLimit(4);

/** Installing a library and building its mutants can take minutes. */
function isSelected({ half, name }: Subject) {
  const scored = scores.filter((fields) => fields[1] === name).map((fields) => fields[2]);
  return ['unchanged', ...scored].some((edit) => selection.test([half, name, edit].join(' ')));
}

async function exitCodeOf(subject: Subject, mutant: Mutant) {
  const report = await testMutant(subject, mutant, process.env.PROGRAM ?? program);
  const { tool, exitCode, findings, problems } = report;
  const reasons = [
    ...findings.filter(isFailure).map(({ fault, invariant }) => `${fault}/${invariant}`),
    ...problems.map(({ code }) => code),
  ];
  const row = [tool, subject.name, mutant.id, exitCode, reasons.join()];
  appendFileSync(join(folderOf(subject), '../results.tsv'), `${row.join('\t')}\n`);
  return exitCode;
}

it('passes each unchanged library, and finds the mutants that it found before', async () => {
  const results = [];
  for (const subject of subjects.filter(isSelected)) {
    for (const mutant of await mutantsOf(subject)) {
      const name = [subject.half, subject.name, mutant.id].join(' ');
      if (selection.test(name))
        results.push(sideBySide(async () => ({ name, code: await exitCodeOf(subject, mutant) })));
    }
  }
  expect(results.length).toBeGreaterThan(0);
  const classOf = new Map(scores.map((fields) => [fields.slice(0, 3).join(' '), fields[5]]));
  const expected: Record<string, readonly number[]> = { found: [1], undecided: [1, 3] };
  const wrong = (await Promise.all(results)).filter(({ name, code }) =>
    name.endsWith('unchanged')
      ? code !== 0
      : expected[classOf.get(name) ?? '']?.includes(code) === false,
  );
  expect(wrong).toEqual([]);
}, 7_200_000);
