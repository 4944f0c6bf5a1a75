/** The table of stages, results and times. */
import { hasPassed } from './results.js';

/** @typedef {import('./results.js').JobResult} JobResult */

/** @param {number} ms */
export function duration(ms) {
  const seconds = Math.round(ms / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}

/** The time during which any of these jobs ran. @param {JobResult[]} results */
function elapsedMs(results) {
  let [totalMs, countedUntilMs] = [0, 0];
  for (const { startedAtMs, tookMs } of results.toSorted((a, b) => a.startedAtMs - b.startedAtMs)) {
    const endMs = Math.max(countedUntilMs, startedAtMs + tookMs);
    totalMs += endMs - Math.max(countedUntilMs, startedAtMs);
    countedUntilMs = endMs;
  }
  return totalMs;
}

/** @param {JobResult[]} ran @param {number} jobs how many the stage has */
function resultText(ran, jobs) {
  if (ran.length === 0) return 'not run';
  if (!ran.every(hasPassed)) return 'FAILED';
  if (ran.length < jobs) return `${ran.length} of ${jobs} files run`;
  const failures = Math.max(...ran.map((result) => result.failures));
  return failures === 0 ? 'passed' : `passed on attempt ${failures + 1}`;
}

/** @param {JobResult[]} ran */
function testsText(ran) {
  const tests = ran.reduce((sum, result) => sum + (result.tests ?? 0), 0);
  return tests === 0 ? '' : String(tests);
}

/** @param {import('./stages.js').Stage[]} stages @param {Map<string, JobResult>} results @returns {string} */
export function toTable(stages, results) {
  const passed = stages.filter(({ jobs }) =>
    jobs.every(({ name }) => hasPassed(results.get(name))),
  );
  const totalMs = elapsedMs([...results.values()]);
  const rows = [
    ['STAGE', 'RESULT', 'TESTS', 'MIN:SEC'],
    ...stages.map(({ name, jobs }) => {
      const ran = jobs.flatMap((job) => results.get(job.name) ?? []);
      const time = ran.length === 0 ? '' : duration(elapsedMs(ran));
      return [name, resultText(ran, jobs.length), testsText(ran), time];
    }),
    ['total', `${passed.length} of ${stages.length} passed`, '', duration(totalMs)],
  ];
  const widths = rows[0].map((_, at) => Math.max(...rows.map((row) => row[at].length)));
  const line = (row) => row.map((cell, at) => cell.padEnd(widths[at])).join('  ');
  return rows.map((row) => line(row).trimEnd()).join('\n');
}
