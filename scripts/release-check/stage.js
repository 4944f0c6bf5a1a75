/** Runs one stage: a command, or a selection of soak tests. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';

/**
 * @typedef {object} Stage
 * @property {string} name
 * @property {string[]} [command]
 * @property {Record<string, string[]>} [tests] by file in test/soak: patterns for the full titles, or none for all
 * @property {number} [filesAtOnce]
 */
/** @typedef {{ problems: string[], tests?: number }} Outcome */

const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/vitest.config.ts'];

/** @param {Stage} stage @param {string} folder for its logs @param {AbortSignal} signal @returns {Promise<Outcome>} */
export async function runStage({ command, tests = {}, filesAtOnce = 2 }, folder, signal) {
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
  if (command !== undefined) {
    const log = `${folder}/output.log`;
    const isOk = await succeeds(command, log, signal);
    return { problems: isOk ? [] : [`${command.join(' ')} failed. See ${log}`] };
  }
  const waiting = Object.entries(tests).values();
  /** @type {Required<Outcome>[]} */
  const outcomes = [];
  const work = async () => {
    for (const [file, titles] of waiting)
      if (!signal.aborted) outcomes.push(await runFile(file, titles, folder, signal));
  };
  await Promise.all(Array.from({ length: filesAtOnce }, work));
  if (outcomes.length === 0) return { problems: ['it selects no test'] };
  return {
    problems: outcomes.flatMap(({ problems }) => problems),
    tests: outcomes.reduce((sum, one) => sum + one.tests, 0),
  };
}

/**
 * Vitest succeeds if it skips every test, so each pattern must match one that passed.
 * @param {string} file @param {string[]} titles @param {string} folder @param {AbortSignal} signal
 * @returns {Promise<Required<Outcome>>}
 */
async function runFile(file, titles, folder, signal) {
  const base = `${folder}/${file.replaceAll('/', '.')}`;
  const [log, report] = [`${base}.log`, `${base}.json`];
  const patterns = titles.length === 0 ? ['.'] : titles;
  const selection = ['--project', 'soak', `test/soak/${file}.test.ts`, '-t', patterns.join('|')];
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${report}`];
  const isOk = await succeeds(
    [process.execPath, ...vitest, ...selection, ...reporters],
    log,
    signal,
  );
  const passed = passedTitles(report);
  const problems = isOk
    ? patterns
        .filter((pattern) => !passed.some((title) => new RegExp(pattern).test(title)))
        .map((pattern) => `no test of ${file} that matches /${pattern}/ has run`)
    : [`${file} failed. See ${log}`];
  return { problems, tests: passed.length };
}

/** @param {string} report the path of Vitest's JSON report @returns {string[]} */
function passedTitles(report) {
  if (!fs.existsSync(report)) return [];
  return JSON.parse(fs.readFileSync(report, 'utf8'))
    .testResults.flatMap(({ assertionResults }) => assertionResults)
    .filter(({ status }) => status === 'passed')
    .map(({ fullName }) => fullName);
}

/** @param {string[]} command @param {string} logFile @param {AbortSignal} signal @returns {Promise<boolean>} */
async function succeeds([program, ...args], logFile, signal) {
  const log = fs.openSync(logFile, 'w');
  const env = { ...process.env, NO_COLOR: '1' };
  const child = spawn(program, args, { stdio: ['ignore', log, log], detached: true, env });
  const interrupt = () => process.kill(-child.pid, 'SIGINT');
  signal.addEventListener('abort', interrupt);
  try {
    const [code] = await once(child, 'exit');
    return code === 0;
  } catch (error) {
    fs.writeSync(log, `${String(error)}\n`);
    return false;
  } finally {
    signal.removeEventListener('abort', interrupt);
    fs.closeSync(log);
  }
}
