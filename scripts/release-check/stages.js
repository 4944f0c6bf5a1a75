/** The stages of the check, and the jobs into which each divides. */
import fs from 'node:fs';

/**
 * @typedef {object} Job the unit that passes or fails, and is not repeated once it has passed
 * @property {string} name of its stage, or of its file, such as `live/scenarios`
 * @property {string[]} [command]
 * @property {string} [file] the path of a soak test
 */
/** @typedef {{ name: string, jobs: Job[], filesAtOnce: number }} Stage */

export const stagesFile = 'test/soak/release-stages.json';

const suffix = '.test.ts';

/** A stage without a command is the soak group of that name. @returns {Stage[]} */
export function readStages() {
  /** @type {{ name: string, command?: string[], filesAtOnce?: number }[]} */
  const entries = JSON.parse(fs.readFileSync(stagesFile, 'utf8'));
  return entries.map(({ name, command, filesAtOnce = 2 }) => ({
    name,
    jobs: command === undefined ? jobsOfGroup(name) : [{ name, command }],
    filesAtOnce,
  }));
}

/** @param {string} group @returns {Job[]} */
function jobsOfGroup(group) {
  const folder = `test/soak/${group}`;
  const files = fs.existsSync(folder) ? fs.readdirSync(folder, { recursive: true }) : [];
  return files
    .filter((file) => file.endsWith(suffix))
    .sort()
    .map((file) => ({
      name: `${group}/${file.slice(0, -suffix.length)}`,
      file: `${folder}/${file}`,
    }));
}
