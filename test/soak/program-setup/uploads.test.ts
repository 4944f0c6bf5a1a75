/** Plants random secrets under random names, and searches all that the CI templates upload or cache. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { allSavedText, fixture, scratchFolder } from '../../helpers/app-harness.ts';
import { fencepost, inShell } from '../../helpers/fencepost.ts';

const sources = ['inherited', 'given', 'dotenv', 'nested', 'rendered', 'column', 'vault'] as const;
const names = fc.sample(fc.noBias(fc.stringMatching(/^[bcdfghjklmnvwxz]{9}$/)), sources.length);
const values = fc.sample(fc.noBias(fc.stringMatching(/^[A-Z]\d[a-zA-Z\d]{12}$/)), sources.length);
const name = (source: (typeof sources)[number]) => names[sources.indexOf(source)] ?? '';
const secret = (source: (typeof sources)[number]) => values[sources.indexOf(source)] ?? '';
const leaked = (text: string) => sources.filter((source) => text.includes(secret(source)));

const overdrawn = { name: 'once', query: 'SELECT * FROM users WHERE granted > 1', rows: 0 };
const files = {
  '.env': `${name('dotenv')}=a#${secret('dotenv')}\nJOB=nightly-bonus\n`,
  'config/.env.production': `${name('nested')}="${secret('nested')}"\n`,
  'inherited.txt': name('inherited'),
  'given.txt': name('given'),
  // fencepost cannot know this one.
  'vault.txt': secret('vault'),
  'seed.sql': `CREATE TABLE users AS SELECT 0 AS granted, text '' AS trail, text '${secret('column')}' AS ${name('column')};`,
};

function application(...args: string[]) {
  return {
    version: 1,
    name: 'bonus',
    app: {
      command: [process.execPath, fixture('talkative.js'), '${files.config}', ...args],
      env: { DB_URL: '${db.url}', [name('given')]: secret('given') },
      files: { config: { content: `${name('rendered')}: ${secret('rendered')}` } },
    },
    dependencies: { db: { type: 'postgres' } },
    prepare: ['seed.sql'],
    invariants: [{ sql: { ...overdrawn, on: 'db' } }, { serial: { name: 'serial' } }],
  };
}

const scenario = {
  version: 1,
  name: 'bonus',
  protocol: 'none',
  resource: {
    kind: 'sql',
    database: 'postgres',
    maxPause: '0s',
    setup: 'seed.sql',
    work: ['SELECT * FROM users WHERE granted = 0', 'UPDATE users SET granted = granted + 1'],
  },
  invariants: [{ sql: overdrawn }],
  faults: ['expiry'],
};

interface Job {
  readonly steps?: readonly { run?: string; uses?: string; if?: string }[];
  readonly after_script?: readonly string[];
}

/** The commands of each job that run before its cache and its artifacts are saved, and change them. */
function cleanups(template: string): readonly string[] {
  const file = parse(readFileSync(join('ci', template), 'utf8')) as Record<string, Job>;
  const jobs = (file['jobs'] ?? file) as Record<string, Job>;
  return Object.entries(jobs).flatMap(([id, { steps = [], after_script: after }]) => {
    const savedAt = steps.findIndex(({ uses = '' }) => /cache\/save|upload-artifact/.test(uses));
    const always = steps.slice(0, savedAt).filter((step) => step.if === 'always()');
    const commands = id.startsWith('locks-')
      ? (after ?? jobs['.locks']?.after_script ?? [])
      : savedAt !== -1 && always.map(({ run = '' }) => run);
    return commands ? commands.filter((line) => !line.includes('fencepost heal')).join('\n') : [];
  });
}

it.each([
  ['a violated test', 'test', application(), '--fault overlap --fail-fast', 1, 'granted=2'],
  ['a crash', 'test', application('crash'), '--fault overlap', 3, 'exit code 1'],
  ['a violated scenario', 'run', scenario, '', 1, 'granted = 2'],
])('uploads no secret after %s', async (_, command, spec, options, exitCode, evidence) => {
  const folder = scratchFolder();
  mkdirSync(join(folder, 'config'));
  for (const [path, text] of Object.entries({ ...files, 'spec.yaml': stringify(spec) }))
    writeFileSync(join(folder, path), text);
  const reports = '--junit fencepost-runs/junit.xml --summary fencepost-runs/summary.md';
  const { code, stdout, stderr } = await inShell(
    `cd '${folder}'; mkdir fencepost-runs; fencepost ${command} spec.yaml --lab ${options} ${reports}`,
    { XDG_STATE_HOME: scratchFolder(), [name('inherited')]: secret('inherited') },
  );
  expect(code, stdout + stderr).toBe(exitCode);
  // On this machine, the output remains, without the values of any setting.
  const local = leaked(stdout + stderr + allSavedText(join(folder, 'fencepost-runs')));
  expect(local).toEqual(command === 'test' ? ['column', 'vault'] : []);
  expect(stdout.includes(secret('vault'))).toBe(exitCode === 3);

  const jobs = readdirSync('ci').flatMap(cleanups);
  expect(jobs).toHaveLength(6);
  for (const script of new Set(jobs)) {
    const runs = join(scratchFolder(), 'fencepost-runs');
    cpSync(join(folder, 'fencepost-runs'), runs, { recursive: true, verbatimSymlinks: true });
    execFileSync('sh', ['-ec', script], { cwd: join(runs, '..') });
    expect(leaked(allSavedText(runs)), script).toEqual([]);
    const report = await fencepost(['report', '--out', runs, '-o', 'md']);
    expect([report.code, report.stdout]).toEqual([0, expect.stringContaining(evidence)]);
  }
});
