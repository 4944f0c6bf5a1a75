/** `npm run release-check`: runs the jobs that these files have not passed yet, and prints one table. */
import { execFileSync } from 'node:child_process';
import { performance } from 'node:perf_hooks';
import { parseArgs } from 'node:util';
import { digestOf, readProject } from './release-check/digest.js';
import { runJob } from './release-check/job.js';
import {
  cleanCommit,
  folder,
  hasPassed,
  loadResults,
  saveResults,
} from './release-check/results.js';
import { runJobs } from './release-check/schedule.js';
import { readStages } from './release-check/stages.js';
import { duration, toTable } from './release-check/table.js';

/** @typedef {import('./release-check/stages.js').Job} Job */

const usage =
  'Usage: npm run release-check -- [STAGE | GROUP/FILE]… [--fresh] [--serial] [--status] [--list]';

/** @param {string} line */
const say = (line) => process.stdout.write(`${line}\n`);

/** @param {string} message @returns {never} */
function refuse(message) {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}

function readArguments() {
  const flag = /** @type {const} */ ({ type: 'boolean' });
  const options = { fresh: flag, serial: flag, status: flag, list: flag };
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch {
    return refuse(usage);
  }
}

const { values: flags, positionals: chosen } = readArguments();
const stages = readStages();
const empty = stages.find((stage) => stage.jobs.length === 0);
if (empty !== undefined) refuse(`The stage "${empty.name}" has no command and no soak file.`);

const jobs = stages.flatMap((stage) => stage.jobs);
const unknown = chosen.find((name) => ![...stages, ...jobs].some((one) => one.name === name));
if (unknown !== undefined) {
  const names = stages.map(({ name }) => name).join(', ');
  refuse(`There is no stage or soak file "${unknown}". The stages are: ${names}.`);
}
const selected = stages.flatMap((stage) =>
  stage.jobs.filter(
    ({ name }) => chosen.length === 0 || chosen.includes(stage.name) || chosen.includes(name),
  ),
);

if (flags.list) {
  say(selected.map(({ command, file }) => file ?? command.join(' ')).join('\n'));
  process.exit(0);
}

const commit = cleanCommit() ?? refuse('The check is for a commit. Commit or remove your changes.');
const project = readProject();
const digests = new Map(jobs.map(({ name, file }) => [name, digestOf(project, file)]));
const results = loadResults(digests);
const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort());

/** @param {Job} job */
async function run(job) {
  const { name } = job;
  if (job.command !== undefined) say(`Running ${name}`);
  const [startedAtMs, startedMs] = [Date.now(), performance.now()];
  const { problem, tests } = await runJob(job, folder, stop.signal);
  const tookMs = performance.now() - startedMs;
  if (stop.signal.aborted) return;
  if (cleanCommit() !== commit) {
    say(`The checkout changed during ${name}, so its result does not count.`);
    stop.abort();
    return;
  }
  const failures = (results.get(name)?.failures ?? 0) + Number(problem !== undefined);
  results.set(name, { digest: digests.get(name), problem, tests, failures, startedAtMs, tookMs });
  saveResults(results);
  say(`  ${problem === undefined ? 'passed' : 'FAILED'} ${duration(tookMs).padStart(6)}  ${name}`);
}

if (!flags.status) {
  if (flags.fresh) for (const { name } of selected) results.delete(name);
  saveResults(results);
  const due = selected.filter(({ name }) => !hasPassed(results.get(name)));
  // The stage `ci` installs and builds. Without it, the tests could run the build of another commit.
  if (!due.some(({ name }) => name === 'ci'))
    execFileSync('npm', ['run', 'servers'], { stdio: 'ignore' });
  const queue = due.map((job) => ({ ...job, isAlone: job.isAlone || flags.serial === true }));
  await runJobs(queue, run, stop.signal);
}

for (const [name, { problem, failures }] of results) {
  if (problem !== undefined) say(`${name} ${problem}`);
  else if (failures > 0) say(`${name} passed on attempt ${failures + 1}`);
}
say(`\nCommit ${commit}\n${toTable(stages, results)}`);
const isComplete = jobs.every(({ name }) => hasPassed(results.get(name)));
process.exitCode = isComplete && !stop.signal.aborted ? 0 : 1;
