/** `npm run demo`: a stuck lock, chaos on a wallet, and its checklist. It prints the standard output of each command. */
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { initCommand, waiveRisks } from './demo/checklist.js';
import { startWorkers } from './demo/workers.js';

const folder = resolve('build/demo');
const program = resolve('bin/fencepost.js');
// The user's own targets, contexts and release log stay out of the demo.
const env = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^FENCEPOST_(?!LAB_)/.test(name)),
  ),
  XDG_CONFIG_HOME: folder,
  XDG_STATE_HOME: folder,
};
const say = (text) => process.stdout.write(`${text}\n`);

/** @param line the arguments, with single quotes around one that has spaces */
function fencepost(line, { cwd = folder, target } = {}) {
  const args = line.match(/'[^']*'|\S+/g).map((word) => word.replaceAll("'", ''));
  const options = { cwd, env: { ...env, FENCEPOST_TARGET: target } };
  return new Promise((done) => {
    execFile(process.execPath, [program, ...args], options, (error, stdout, stderr) => {
      done({ line, code: error ? error.code : 0, stdout, stderr });
    });
  });
}

async function outputOf(command, exitCode = 0) {
  const { line, code, stdout, stderr } = await command;
  if (code === exitCode) return stdout.trimEnd();
  throw new Error(`${stdout}${stderr}fencepost ${line} should exit ${exitCode}, not ${code}.`);
}

async function show(command, exitCode) {
  say(`$ fencepost ${(await command).line}\n${await outputOf(command, exitCode)}\n`);
}

async function showLocks(target) {
  const onEtcd = (line) => fencepost(line, { target });
  const { locks } = JSON.parse(await outputOf(onEtcd('ls -o json')));
  const release = (name) =>
    `release ${name} --expect ${locks.find((lock) => lock.name === name).expectGrant} --confirm ${name} --execute`;
  await show(onEtcd('ls --stuck'));
  await show(onEtcd('history /locks/report'));
  say('payout-1 still renews its lease, so its lock is not released.');
  await show(onEtcd(release('/locks/payout')), 5);
  say(
    'etcd cannot show that batch-7 is dead. The operator has checked that, and the log records it.',
  );
  await show(onEtcd(`${release('/locks/report')} --holder-stopped 'pod is gone'`));
}

async function onCall() {
  let stopWorkers;
  try {
    const target = await outputOf(fencepost('lab up etcd'));
    stopWorkers = await startWorkers(target);
    await showLocks(target);
  } finally {
    stopWorkers?.();
    await fencepost('lab down');
  }
}

function runWallet(version) {
  const cwd = join(folder, version);
  fs.mkdirSync(cwd);
  for (const name of [`${version}.yaml`, 'setup.sql'])
    fs.copyFileSync(join('scripts/demo', name), join(cwd, name));
  return fencepost(`run ${version}.yaml --lab`, { cwd });
}

async function collect(version, target) {
  const options = { cwd: join(folder, version), target };
  await outputOf(fencepost(initCommand, options));
  if (version === 'fixed') {
    const report = await outputOf(fencepost('checklist --collect -o json', options), 3);
    waiveRisks(options.cwd, JSON.parse(report).findings);
  }
  return fencepost('checklist --collect', options);
}

async function gate() {
  try {
    const target = await outputOf(fencepost('lab up redis'));
    const [faulty, fixed] = await Promise.all([
      collect('faulty', target),
      collect('fixed', target),
    ]);
    const refusal = (await outputOf(faulty, 1)).match(
      /^(?:FAIL .*|Do not ship .*(?:\n {2}\S.*)*)/gm,
    );
    say(`The faulty wallet:\n$ fencepost ${faulty.line}\n…\n${refusal.join('\n')}\n\nIts fix:`);
    await show(fixed);
    say(`Open the checklist's page: ${join(folder, 'fixed/fencepost-runs/checklist.html')}`);
  } finally {
    await fencepost('lab down');
  }
}

async function demo() {
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
  say('Starting etcd, Redis and PostgreSQL. Missing servers are unpacked first.\n');
  // The runs wait for leases to expire, so they start now.
  const [faulty, fixed] = ['faulty', 'fixed'].map(runWallet);

  say('== 1. On call: batch-7 died with a lease of an hour, and batch-8 waits for it\n');
  await onCall();

  say(
    '== 2. Chaos: A is paused, its lease expires, B takes over, A resumes, and replicas are lost\n',
  );
  await show(faulty, 1);
  say('The fix takes a fencing token from the database, and checks it at the write.');
  await show(fixed);

  say('== 3. The release gate: these runs, an audit of Redis, and example answers and waivers\n');
  await gate();
}

// Ctrl-C also reaches the running command. Its failure ends the demo, after the lab has been stopped.
process.once('SIGINT', () => say(''));
await demo().catch((error) => {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
});
