/**
 * Measures the lock libraries, or those whose IDs are listed in LIBRARIES. `--write` also
 * writes the page.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import pLimit from 'p-limit';
import { expect, it } from 'vitest';
import { isConclusive } from '../../programs/libraries/answers.ts';
import { libraries, type Library } from '../../programs/libraries/libraries.ts';
import { measure } from '../../programs/libraries/measure.ts';
import { renderPage, tableRows } from '../../programs/libraries/page.ts';
import { sources } from '../../programs/libraries/sources.ts';

const file = new URL('../../../docs/results/lock-libraries.md', import.meta.url);

it('measurements match the lock library comparison page', async () => {
  const ids = libraries.map(({ id }) => id);
  const chosenIds = process.env.LIBRARIES?.split(',') ?? ids;
  expect(ids).toEqual(expect.arrayContaining(chosenIds));
  const chosen = libraries.filter(({ id }) => chosenIds.includes(id));
  const previous = readFileSync(file, 'utf8');
  // Reports a missing package or row before the first trial.
  await renderPage(
    libraries.map((library) => ({ library, trials: chosen.includes(library) ? [] : undefined })),
    previous,
  );
  const programs = new Map<Library['source'], readonly string[]>();
  for (const source of new Set(chosen.map((library) => library.source)))
    programs.set(source, await sources[source].prepare());
  const trialsOf = new Map<Library, Awaited<ReturnType<typeof measure>>>();
  const run = async (library: Library) => {
    trialsOf.set(library, await measure(library, programs.get(library.source) ?? []));
  };
  // Most of a trial is the wait for a lease. But a JVM that starts would delay the others.
  const isJvm = ({ source }: Library) => source === 'Maven';
  await pLimit(4).map(
    chosen.filter((library) => !isJvm(library)),
    run,
  );
  await pLimit(1).map(chosen.filter(isJvm), run);
  const measurements = libraries.map((library) => ({ library, trials: trialsOf.get(library) }));
  const page = await renderPage(measurements, previous);
  if (process.env.WRITE_PAGE === '1') writeFileSync(file, page);
  else expect(tableRows(page)).toEqual(tableRows(previous));
  const problems = [...trialsOf].flatMap(([library, trials]) =>
    trials
      .filter((trial) => trial.problem !== undefined && !isConclusive(trial))
      .map(({ id, problem }) => `${library.id} ${id}: ${problem?.message}`),
  );
  expect(problems).toEqual([]);
}, 3_600_000);
