/** The table of stages, results and times. */

/** @typedef {import('./results.js').StageResult} StageResult */

/** @param {number} ms */
function duration(ms) {
  const seconds = Math.round(ms / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}

/** @param {StageResult | undefined} result */
function resultText(result) {
  if (result === undefined) return 'not run';
  if (result.problems.length > 0) return 'FAILED';
  return result.failures === 0 ? 'passed' : `passed on attempt ${result.failures + 1}`;
}

/** @param {string[]} names @param {Map<string, StageResult>} results @returns {string} */
export function toTable(names, results) {
  const ran = names.flatMap((name) => results.get(name) ?? []);
  const passed = ran.filter(({ problems }) => problems.length === 0);
  const totalMs = ran.reduce((sum, { tookMs }) => sum + tookMs, 0);
  const rows = [
    ['STAGE', 'RESULT', 'TESTS', 'MIN:SEC'],
    ...names.map((name) => {
      const result = results.get(name);
      const time = result === undefined ? '' : duration(result.tookMs);
      return [name, resultText(result), String(result?.tests ?? ''), time];
    }),
    ['total', `${passed.length} of ${names.length} passed`, '', duration(totalMs)],
  ];
  const widths = rows[0].map((_, at) => Math.max(...rows.map((row) => row[at].length)));
  const line = (row) => row.map((cell, at) => cell.padEnd(widths[at])).join('  ');
  return rows.map((row) => line(row).trimEnd()).join('\n');
}
