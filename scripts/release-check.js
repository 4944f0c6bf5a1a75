/** `npm run release-check`: runs the stages that these files have not passed yet, and prints one table. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { performance } from 'node:perf_hooks';
import { parseArgs } from 'node:util';
import { digestOf, readProject, stagesFile } from './release-check/digest.js';
import { cleanCommit, folder, loadResults, saveResults } from './release-check/results.js';
import { runStage } from './release-check/stage.js';
import { toTable } from './release-check/table.js';

const usage = 'Usage: npm run release-check -- [STAGE…] [--fresh] [--status]';

/** @param {string} line */
const say = (line) => process.stdout.write(`${line}\n`);

/** @param {string} message @returns {never} */
function refuse(message) {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}

function readArguments() {
  const flag = /** @type {const} */ ({ type: 'boolean' });
  try {
    return parseArgs({ options: { fresh: flag, status: flag }, allowPositionals: true });
  } catch {
    return refuse(usage);
  }
}

const { values: flags, positionals: chosen } = readArguments();
/** @type {import('./release-check/stage.js').Stage[]} */
const stages = JSON.parse(fs.readFileSync(stagesFile, 'utf8'));
const names = stages.map(({ name }) => name);
const unknown = chosen.find((name) => !names.includes(name));
if (unknown !== undefined) refuse(`There is no stage "${unknown}". Use: ${names.join(', ')}.`);

const commit = cleanCommit() ?? refuse('The check is for a commit. Commit or remove your changes.');
const project = readProject();
const digests = new Map(
  stages.map((stage) => [
    stage.name,
    digestOf(project, stage.tests && Object.keys(stage.tests), stage),
  ]),
);
const results = loadResults(digests);
const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort());

/** @param {import('./release-check/stage.js').Stage} stage */
async function run(stage) {
  say(`Running ${stage.name}`);
  const startedMs = performance.now();
  const { problems, tests } = await runStage(stage, `${folder}/${stage.name}`, stop.signal);
  if (stop.signal.aborted) return;
  if (cleanCommit() !== commit) {
    say(`The checkout changed during ${stage.name}, so its result does not count.`);
    stop.abort();
    return;
  }
  const failures = (results.get(stage.name)?.failures ?? 0) + Number(problems.length > 0);
  const [digest = '', tookMs] = [digests.get(stage.name), performance.now() - startedMs];
  results.set(stage.name, { digest, problems, tests, failures, tookMs });
  saveResults(results);
}

/** @param {string} name */
const hasPassed = (name) => results.get(name)?.problems.length === 0;

if (!flags.status) {
  const selected = stages.filter(({ name }) => chosen.length === 0 || chosen.includes(name));
  if (flags.fresh) for (const { name } of selected) results.delete(name);
  saveResults(results);
  // The stage `ci` installs and builds. Without it, the tests could run the build of another commit.
  if (selected.every(({ name }) => name !== 'ci' || hasPassed(name)))
    execFileSync('npm', ['run', 'build'], { stdio: 'ignore' });
  for (const stage of selected)
    if (!hasPassed(stage.name) && !stop.signal.aborted) await run(stage);
}

for (const name of names)
  for (const problem of results.get(name)?.problems ?? []) say(`${name}: ${problem}`);
say(`\nCommit ${commit}\n${toTable(names, results)}`);
process.exitCode = names.every(hasPassed) && !stop.signal.aborted ? 0 : 1;
