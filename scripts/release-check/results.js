/** The saved results of the jobs. Each counts only for the files that its job has tested. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';

/**
 * @typedef {object} JobResult
 * @property {string} digest of those files
 * @property {string} [problem] undefined if the job passed
 * @property {number} [tests] how many passed
 * @property {number} failures how often the job has failed on them
 * @property {number} startedAtMs since the epoch
 * @property {number} tookMs
 */

export const folder = 'build/release-check';
const resultsFile = `${folder}/results.json`;

/** @param {string[]} args */
const git = (...args) => execFileSync('git', args, { encoding: 'utf8' }).trim();

/** @returns {string | undefined} undefined if a file is changed or untracked */
export function cleanCommit() {
  const isClean = git('status', '--porcelain', '--untracked-files=normal') === '';
  return isClean ? git('rev-parse', 'HEAD') : undefined;
}

/** @param {Map<string, string>} digests by job @returns {Map<string, JobResult>} */
export function loadResults(digests) {
  const saved = fs.existsSync(resultsFile) ? JSON.parse(fs.readFileSync(resultsFile, 'utf8')) : {};
  /** @type {[string, JobResult][]} */
  const results = saved.jobs ?? [];
  return new Map(
    results.filter(([name, { digest }]) => digests.has(name) && digests.get(name) === digest),
  );
}

/** @param {JobResult | undefined} result */
export function hasPassed(result) {
  return result !== undefined && result.problem === undefined;
}

/** @param {Map<string, JobResult>} results */
export function saveResults(results) {
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(`${resultsFile}.new`, JSON.stringify({ jobs: [...results] }));
  fs.renameSync(`${resultsFile}.new`, resultsFile);
}
