/** Measures the lock libraries. `npm run libraries` also writes the page. */
import { readFileSync, writeFileSync } from 'node:fs';
import pLimit from 'p-limit';
import { expect, it } from 'vitest';
import { installNpmLibraries, libraries, titleOf } from '../libraries/libraries.ts';
import { measure } from '../libraries/measure.ts';
import { renderPage } from '../libraries/page.ts';

const file = new URL('../../docs/lock-libraries.md', import.meta.url);
const tableRows = (page: string) =>
  page
    .split('\n')
    .filter((line) => /^\| [^-]/.test(line))
    .map((line) => line.split('|').map((cell) => cell.trim()));
/** The page makes no claim in a cell that is unknown. */
const claims = (page: string) =>
  tableRows(page).map((row) =>
    row.map((cell): unknown => (cell === 'unknown' ? expect.any(String) : cell)),
  );

it('measurements match the lock library comparison page', async () => {
  installNpmLibraries();
  // Reports a missing package before the first trial.
  libraries.forEach(titleOf);
  // Most of a trial is the wait for a lease.
  const measurements = await pLimit(4).map(libraries, async (library) => ({
    library,
    trials: await measure(library),
  }));
  const page = await renderPage(measurements);
  if (process.env.WRITE_PAGE === '1') writeFileSync(file, page);
  else expect(tableRows(page)).toEqual(claims(readFileSync(file, 'utf8')));
  const problems = measurements.flatMap(({ library, trials }) =>
    trials.flatMap(({ id, problem }) => (problem ? `${library.id} ${id}: ${problem.message}` : [])),
  );
  expect(problems).toEqual([]);
});
