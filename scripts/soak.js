/** `npm run soak:all`: runs the soak files that have no result yet, and saves each result as it ends. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { parseArgs } from 'node:util';
import pLimit from 'p-limit';
import { digestOf, readProject } from './release-check/digest.js';

const flag = { type: 'boolean' };
const { values: flags, positionals: filters } = parseArgs({
  options: { fresh: flag, failed: flag, status: flag, jobs: { type: 'string', default: '2' } },
  allowPositionals: true,
});

if (!/^[1-9]\d*$/.test(flags.jobs)) {
  process.stderr.write(`--jobs must be a number of files, such as 4, not "${flags.jobs}".\n`);
  process.exit(2);
}

const folder = 'build/soak';
const resultsFile = `${folder}/results.json`;
/** These take hours and need the whole machine, so they run last, one at a time. */
const isPublic = (file) => /^(?:applications|lock-libraries|public-software)\//.test(file);
const logOf = (file) => `${folder}/${file.replaceAll('/', '.')}.log`;
const say = (line) => process.stdout.write(`${line}\n`);

const files = fs
  .readdirSync('test/soak', { recursive: true })
  .filter((file) => file.endsWith('.test.ts'))
  .filter((file) => filters.length === 0 || filters.some((text) => file.includes(text)))
  .sort();
if (files.length === 0) {
  process.stderr.write(`No file in test/soak matches ${filters.join(' or ')}.\n`);
  process.exit(2);
}

const project = readProject();
const digestFor = (file) => digestOf(project, [file.replace(/\.test\.ts$/, '')]);
const saved = fs.existsSync(resultsFile) ? JSON.parse(fs.readFileSync(resultsFile, 'utf8')) : [];
const results = new Map(saved.filter(([file, { digest }]) => digest === digestFor(file)));
const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort());

function save() {
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(`${resultsFile}.new`, JSON.stringify([...results]));
  fs.renameSync(`${resultsFile}.new`, resultsFile);
}

async function run(file) {
  if (stop.signal.aborted) return;
  const startedMs = Date.now();
  const log = fs.openSync(logOf(file), 'w');
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/vitest.config.ts'];
  const child = spawn(process.execPath, [...vitest, '--project', 'soak', `test/soak/${file}`], {
    stdio: ['ignore', log, log],
    detached: true,
    env: { ...process.env, NO_COLOR: '1' },
  });
  const interrupt = () => process.kill(-child.pid, 'SIGINT');
  stop.signal.addEventListener('abort', interrupt);
  const [code] = await once(child, 'exit');
  stop.signal.removeEventListener('abort', interrupt);
  fs.closeSync(log);
  if (stop.signal.aborted) return;
  const [state, seconds] = [
    code === 0 ? 'passed' : 'failed',
    Math.round((Date.now() - startedMs) / 1000),
  ];
  results.set(file, { state, seconds, digest: digestFor(file) });
  save();
  say(`${state} ${String(seconds).padStart(5)} s  ${file}`);
}

const inState = (state) => files.filter((file) => results.get(file)?.state === state);

if (!flags.status) {
  if (flags.fresh) for (const file of files) results.delete(file);
  if (flags.failed) for (const file of inState('failed')) results.delete(file);
  save();
  const waiting = inState(undefined);
  say(`Running ${waiting.length} of ${files.length} files. The logs are in ${folder}.`);
  await pLimit(Number(flags.jobs)).map(
    waiting.filter((file) => !isPublic(file)),
    run,
  );
  await pLimit(1).map(waiting.filter(isPublic), run);
}

const [passed, failed, left] = ['passed', 'failed', undefined].map(inState);
for (const file of left) say(`not run: ${file}`);
for (const file of failed) say(`failed: ${logOf(file)}`);
say(`${passed.length} passed, ${failed.length} failed, ${left.length} not run`);
process.exitCode = passed.length === files.length ? 0 : 1;
