import { spawn, type ChildProcess } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import type { RunReport } from '../../src/chaos/model/run-report.ts';
import { listRecords } from '../../src/chaos/lab/records.ts';
import { openProcessReader } from '../../src/base/platform/processes/process-evidence.ts';
import { fencepost, inShell, startFencepost, type Ran } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';
import { until } from '../helpers/until.ts';
import { readIfPresent } from '../../src/base/platform/files/read-file.ts';
import { processesWith, removeAfterCleanup } from '../helpers/state-folder.ts';

const classic = fileURLToPath(
  new URL('../../scenarios/paused-holder-resumes.yaml', import.meta.url),
);
const program = fileURLToPath(new URL('../../bin/fencepost.js', import.meta.url));
const reader = openProcessReader();
let folder: string;
let env: Record<string, string>;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-run-'));
  env = { XDG_STATE_HOME: join(folder, 'state') };
});
afterAll(() => removeAfterCleanup(folder));

function run(...args: readonly string[]): Promise<Ran> {
  return fencepost(['run', ...args], env);
}

describe('fencepost run with paused-holder-resumes', () => {
  test('passes in a lab with all faults proven and both controls failing as expected', async () => {
    const out = join(folder, 'pass');
    const junit = join(folder, 'result.xml');
    const ran = await run(classic, '--lab', '--seed', '7', '--out', out, '--junit', junit);
    expect(ran.code, ran.stdout).toBe(0);
    for (const line of [
      /^paused-holder-resumes: .* seed 7$/m,
      /was paused\n +1 of 1 process stopped \(process state T\)$/m,
      /\d {2}close-order o-42 \(refused: stale-token, token 1\)$/m,
      /\d {2}tried to release \S+ \(refused: not-owner\)$/m,
      /^ {2}no-stale-write-accepted +held$/m,
      /^ {2}takeover within lease \+ 2s +held$/m,
      /^ {2}control resource-accepts-any +failed as expected$/m,
      /^ {2}control release-without-owner-check +failed as expected$/m,
      /^PASSED · every fault took effect/m,
    ]) {
      expect(ran.stdout).toMatch(line);
    }
    expect(readFileSync(junit, 'utf8')).toContain('failures="0" errors="0"');
    const latest = join(out, 'latest');
    for (const name of ['run.json', 'plan.json', 'history.jsonl', 'faults.jsonl', 'junit.xml']) {
      expect(existsSync(join(latest, name)), name).toBe(true);
    }
    expect(readdirSync(join(folder, 'state', 'fencepost', 'journals'))).toEqual([]);

    const judged = await fencepost(['check', join(latest, 'history.jsonl'), '-o', 'json'], env);
    expect(judged.code, judged.stdout).toBe(0);
    const control = join(latest, 'control-resource-accepts-any', 'history.jsonl');
    expect(await fencepost(['check', control], env)).toMatchObject({ code: 1 });

    const again = await fencepost(['report', 'latest', '--out', out], env);
    expect(again).toMatchObject({ stdout: ran.stdout, code: 0 });
  });

  test('cannot pass without its controls, and says so even if a directory named "latest" blocks the link', async () => {
    const out = join(folder, 'taken');
    mkdirSync(join(out, 'latest', 'mine'), { recursive: true });
    const ran = await run(classic, '--lab', '--no-controls', '--out', out);
    expect(ran.code).toBe(3);
    expect(ran.stdout).toContain('INCONCLUSIVE');
    expect(ran.stderr).toContain('the "latest" link was not updated');

    expect(ran.stdout).toContain('control resource-accepts-any was not run');
  });

  test('--dry-run prints the plan and rollback steps and writes nothing', async () => {
    const out = join(folder, 'dry');
    const ran = await run(classic, '--lab', '--dry-run', '--seed', '7', '--out', out);
    expect(ran).toMatchObject({ code: 0, stderr: '' });
    expect(ran.stdout).toMatch(/A-pause +A PAUSE .*undo: resume the worker/);
    expect(existsSync(out)).toBe(false);
  });
});

describe('fencepost run with --target', () => {
  const server = useLab({ system: 'redis' });

  test('leaves no key behind, and saves a plan that takes no further scenario', async () => {
    const out = join(folder, 'planned');
    const first = await run(classic, '--target', server.target, '--seed', '8', '--out', out);
    expect(first.stderr).toContain('seed 8');
    expect(first.code, first.stdout).toBe(0);
    const left = await fencepost(['ls', '--all', '--target', server.target, '-o', 'name'], env);
    expect(left.stdout).toBe('');
    const plan = ['--plan', join(out, 'latest', 'plan.json'), '--lab', '--dry-run'];
    const again = await run(...plan, '-o', 'json');
    expect(again).toMatchObject({ code: 0, stderr: '' });
    const planned = z.object({ seed: z.string(), hash: z.string() });
    const report = z
      .object({ planHash: z.string() })
      .parse(JSON.parse(readFileSync(join(out, 'latest', 'run.json'), 'utf8')));
    expect(planned.parse(JSON.parse(again.stdout))).toEqual({ seed: '8', hash: report.planHash });
    expect(await run(classic, ...plan)).toMatchObject({ code: 2, stdout: '' });
  });

  test('the watchdog removes keys and workers if the run is killed', async () => {
    const { child, workers } = await startAndPause(['--target', server.target]);
    child.kill('SIGKILL');
    await until('every process of the run is gone', () => noneRuns(workers));
    await until('the journal is closed', () => journals().length === 0);
    const left = await fencepost(['ls', '--all', '--target', server.target, '-o', 'name'], env);
    expect(left.stdout).toBe('');
  });
});

describe('fencepost run that is interrupted', () => {
  test('rolls back and exits 130 despite repeated Ctrl-C', async () => {
    const { child, workers, ended } = await startAndPause(['--lab']);
    child.kill('SIGINT');
    const again = setInterval(() => child.kill('SIGINT'), 50);
    expect(
      await ended.finally(() => {
        clearInterval(again);
      }),
    ).toBe(130);
    expect(await noneRuns(workers)).toBe(true);
    expect(journals()).toEqual([]);
  });

  test('leaves no process and no journal when it is killed', async () => {
    const { child, workers } = await startAndPause(['--lab']);
    child.kill('SIGKILL');
    await until('every process of the run is gone', () => noneRuns(workers));
    await until('the journal is closed', () => journals().length === 0);
  });
});

describe('fencepost run that is killed', () => {
  test.each([
    ['before anything is done', '"kind":"run"'],
    ['when a fault begins', 'stopped by SIGSTOP'],
  ])('%s leaves no process, no lab and nothing to undo after heal', async (_, mark) => {
    const state = mkdtempSync(join(folder, 'state-'));
    const own = { XDG_STATE_HOME: state };
    const journal = join(state, 'fencepost', 'journals');
    const { child, ended } = startFencepost(['run', classic, '--lab', '--out', folder], own);
    await until('the moment has come', () => textOfFiles(journal).includes(mark), 30_000);
    const labs = listRecords(own);
    child.kill('SIGKILL');
    await ended;
    await until('no process is left', () => processesWith(state).length === 0, 20_000);
    expect(await fencepost(['heal'], own)).toMatchObject({ code: 0 });
    expect(textOfFiles(journal)).toBe('');
    expect(listRecords(own)).toEqual([]);
    for (const lab of labs) {
      expect(existsSync(lab.folder)).toBe(false);
      expect(await noneRuns(lab.servers.map(({ pid }) => pid))).toBe(true);
    }
  });
});

/** Concatenates the files in a directory. Returns an empty string if it does not exist. */
function textOfFiles(folder: string): string {
  if (!existsSync(folder)) return '';
  return readdirSync(folder)
    .map((name) => readIfPresent(join(folder, name)))
    .join('');
}

describe('fencepost heal', () => {
  test('kills an orphaned stopped worker, which blocks new runs until then', async () => {
    const orphan = spawn('sleep', ['1000'], { detached: true, stdio: 'ignore' });
    const pid = orphan.pid ?? 0;
    const startTime = await until('it runs', async () => (await reader.read(pid))?.startTime);
    process.kill(pid, 'SIGSTOP');
    const undo = { type: 'kill-group', group: { pid, startTime } };
    const lines = [
      {
        kind: 'run',
        schemaVersion: 1,
        runId: 'old',
        owner: { pid: 999_999_999, startTime: '1' },
        startedAt: '2026-02-01T00:00:00.000Z',
      },
      { kind: 'will', id: 0, what: `worker A (pid ${pid})`, undo },
    ];
    const journalFolder = join(folder, 'state', 'fencepost', 'journals');
    mkdirSync(journalFolder, { recursive: true });
    const text = lines.map((line) => JSON.stringify(line)).join('\n');
    writeFileSync(join(journalFolder, 'old.jsonl'), `${text}\n{"kind":"wi`);

    const refused = await run(classic, '--lab', '--out', folder);
    expect(refused.code).toBe(7);
    expect(refused.stderr).toContain('fencepost heal');

    const healed = await fencepost(['heal'], env);
    expect(healed).toMatchObject({ code: 0, stdout: `old  undone  worker A (pid ${pid})\n` });
    await until('it is gone', () => noneRuns([pid]));
    expect(await fencepost(['heal'], env)).toMatchObject({ code: 0, stdout: '' });
  });
});

test('a replica that needs a full synchronization confirms writes when the primary has been lost', async () => {
  const out = join(folder, 'wait');
  const ran = await run('wait-confirmed-elsewhere', '--lab', '--out', out, '-o', 'json');
  expect(ran.code, ran.stdout).toBe(0);
  const [cell] = (JSON.parse(ran.stdout) as RunReport).cells;
  expect(cell?.main?.protection).toBeUndefined();
  expect(cell?.main?.invariants.map(({ verdict }) => verdict)).toEqual(['violated', 'violated']);
});

test('a bundled scenario is found by name from any directory', async () => {
  for (const named of ['paused-holder-resumes', 'scenarios/paused-holder-resumes.yaml']) {
    const planned = await inShell(`cd '${folder}' && fencepost run ${named} --lab --dry-run`, env);
    expect(planned.stdout).toMatch(/^paused-holder-resumes on redis: /);
    expect(planned.code).toBe(0);
  }
});

describe('fencepost run with invalid input', () => {
  test.each([
    { what: 'no servers', args: [classic], code: 2, says: 'no servers were specified' },
    {
      what: 'a missing file',
      args: ['/nowhere.yaml', '--lab'],
      code: 2,
      says: 'cannot read the scenario "/nowhere.yaml": no such file',
    },
    {
      what: 'a name that is nearly one',
      args: ['paused-holder-resume', '--lab'],
      code: 2,
      says: 'did you mean "paused-holder-resumes"?',
    },
    {
      what: 'an unknown column',
      args: [classic, '--lab', '--matrix', 'reddis'],
      code: 2,
      says: '"reddis" is not a valid --matrix value',
    },
    {
      what: 'a place for a report that is not there',
      args: [classic, '--lab', '--junit', '/nowhere/junit.xml'],
      code: 2,
      says: 'cannot write "/nowhere/junit.xml" of --junit',
    },
    {
      what: 'two scenarios of one name',
      args: [classic, classic, '--lab'],
      code: 2,
      says: 'both have the scenario name "paused-holder-resumes"',
    },
  ])('reports an error for $what', async ({ args, code, says }) => {
    const ran = await run(...args, '--out', folder);
    expect(ran.code).toBe(code);
    expect(ran.stdout + ran.stderr).toContain(says);
    expect(ran.stderr).not.toContain('    at ');
  });
});

function journals(): readonly string[] {
  return readdirSync(join(folder, 'state', 'fencepost', 'journals'));
}

interface Started {
  readonly child: ChildProcess;
  /** PIDs of the run's direct children. */
  readonly workers: readonly number[];
  readonly ended: Promise<number | null>;
}

/** Starts paused-holder-resumes and waits until a worker is stopped. */
async function startAndPause(args: readonly string[]): Promise<Started> {
  const child = spawn(process.execPath, [program, 'run', classic, '--out', folder, ...args], {
    env: { ...process.env, ...env },
    stdio: 'ignore',
  });
  const ended = new Promise<number | null>((resolve) => {
    child.once('exit', resolve);
  });
  const workers = await until(
    'a worker is paused',
    async () => {
      const children = await childrenOf(child.pid ?? 0);
      const states = await Promise.all(children.map((pid) => reader.read(pid)));
      return states.some((facts) => facts?.state === 'T') ? children : undefined;
    },
    30_000,
  );
  return { child, workers, ended };
}

async function childrenOf(pid: number): Promise<readonly number[]> {
  const found: number[] = [];
  for (const name of readdirSync('/proc').filter((entry) => /^\d+$/.test(entry))) {
    const status = await readStatus(name);
    if (status.includes(`\nPPid:\t${pid}\n`)) found.push(Number(name));
  }
  return found;
}

function readStatus(pid: string): Promise<string> {
  try {
    return Promise.resolve(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    // The process has exited.
    return Promise.resolve('');
  }
}

async function noneRuns(pids: readonly number[]): Promise<boolean> {
  const facts = await Promise.all(pids.map((pid) => reader.read(pid)));
  return facts.every((one) => one === undefined || one.state === 'Z');
}
