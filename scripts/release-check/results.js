/** The saved results of the stages. Each counts only for the files that its stage has tested. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';

/**
 * @typedef {object} StageResult
 * @property {string} digest of those files
 * @property {string[]} problems empty if the stage passed
 * @property {number} [tests] how many passed
 * @property {number} failures how often the stage has failed on them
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

/** @param {Map<string, string>} digests by stage @returns {Map<string, StageResult>} */
export function loadResults(digests) {
  const saved = fs.existsSync(resultsFile) ? JSON.parse(fs.readFileSync(resultsFile, 'utf8')) : {};
  /** @type {[string, StageResult][]} */
  const results = saved.results ?? [];
  return new Map(
    results.filter(([name, { digest }]) => digests.has(name) && digests.get(name) === digest),
  );
}

/** @param {Map<string, StageResult>} results */
export function saveResults(results) {
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(`${resultsFile}.new`, JSON.stringify({ results: [...results] }));
  fs.renameSync(`${resultsFile}.new`, resultsFile);
}
