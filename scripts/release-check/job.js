/** Runs one job: a command, or a soak file. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { dirname } from 'node:path';

/** @typedef {{ problem?: string, tests?: number }} Outcome */

const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/vitest.config.ts'];

/**
 * @param {import('./stages.js').Job} job
 * @param {string} folder for the logs
 * @param {AbortSignal} signal
 * @returns {Promise<Outcome>}
 */
export async function runJob({ name, command, file }, folder, signal) {
  const [log, report] = [`${folder}/${name}.log`, `${folder}/${name}.json`];
  fs.mkdirSync(dirname(log), { recursive: true });
  const failure = { problem: `failed. See ${log}` };
  if (command !== undefined) return (await succeeds(command, log, signal)) ? {} : failure;

  fs.rmSync(report, { force: true });
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${report}`];
  const soak = [process.execPath, ...vitest, '--project', 'soak', file, ...reporters];
  if (!(await succeeds(soak, log, signal))) return failure;
  // Vitest also succeeds if it skips tests.
  const { numPassedTests, numTotalTests } = JSON.parse(fs.readFileSync(report, 'utf8'));
  if (numPassedTests > 0 && numPassedTests === numTotalTests) return { tests: numPassedTests };
  return { problem: `ran only ${numPassedTests} of ${numTotalTests} tests. See ${log}` };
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
