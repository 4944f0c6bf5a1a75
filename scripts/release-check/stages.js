/** The stages of the check, and the jobs into which each divides. */
import fs from 'node:fs';

/**
 * @typedef {object} Job the unit that passes or fails, and is not repeated once it has passed
 * @property {string} name of its stage, or of its file, such as `live/scenarios`
 * @property {boolean} isAlone nothing may run beside it
 * @property {string[]} [command]
 * @property {string} [file] the path of a soak test
 */
/** @typedef {{ name: string, jobs: Job[] }} Stage */

export const stagesFile = 'test/soak/release-stages.json';

const suffix = '.test.ts';

/** A stage without a command is the soak group of that name. @returns {Stage[]} */
export function readStages() {
  /** @type {{ name: string, command?: string[], isAlone?: boolean }[]} */
  const entries = JSON.parse(fs.readFileSync(stagesFile, 'utf8'));
  return entries.map(({ name, command, isAlone = false }) => ({
    name,
    jobs: command === undefined ? jobsOfGroup(name, isAlone) : [{ name, command, isAlone: true }],
  }));
}

/** @param {string} group @param {boolean} isAlone @returns {Job[]} */
function jobsOfGroup(group, isAlone) {
  const folder = `test/soak/${group}`;
  const files = fs.existsSync(folder) ? fs.readdirSync(folder, { recursive: true }) : [];
  return files
    .filter((file) => file.endsWith(suffix))
    .sort()
    .map((file) => ({
      name: `${group}/${file.slice(0, -suffix.length)}`,
      file: `${folder}/${file}`,
      isAlone,
    }));
}
