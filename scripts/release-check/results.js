/** The saved results of the stages. They are valid only for one commit with no changes on top. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';

/**
 * @typedef {object} StageResult
 * @property {string[]} problems empty if the stage passed
 * @property {number} [tests] how many passed
 * @property {number} failures how often the stage has failed on this commit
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

/** @param {string} commit @returns {Map<string, StageResult>} */
export function loadResults(commit) {
  const saved = fs.existsSync(resultsFile) ? JSON.parse(fs.readFileSync(resultsFile, 'utf8')) : {};
  return new Map(saved.commit === commit ? saved.results : []);
}

/** @param {string} commit @param {Map<string, StageResult>} results */
export function saveResults(commit, results) {
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(`${resultsFile}.new`, JSON.stringify({ commit, results: [...results] }));
  fs.renameSync(`${resultsFile}.new`, resultsFile);
}
