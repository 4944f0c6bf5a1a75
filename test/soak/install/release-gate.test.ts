/** Runs the commands of the templates in ci/ in fresh clones, over a history of commits. test/e2e/install covers the installation. */
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import type { ChecklistReport } from '../../../src/release-gate/model/checklist.ts';
import { inShell, program } from '../../helpers/fencepost.ts';
import { stateOf, useStaging } from '../../helpers/live-runs.ts';
import { initArguments, packageJson, payoutService } from '../../helpers/payout-service.ts';
import { waiveRisks, writeWaivers } from '../../helpers/release-gate.ts';

interface GitHubStep {
  readonly run?: string;
  readonly uses?: string;
  readonly with?: {
    readonly path?: string;
    readonly key?: string;
    readonly 'restore-keys'?: string;
  };
}
interface GitLabJob {
  readonly script: string[];
  readonly cache: { key: string; paths: [string]; policy?: string }[];
}
type Step =
  | { readonly run: string }
  | { readonly cache: 'restore' | 'save'; readonly key: string; readonly path: string };

const staging = useStaging('sentinel');
const read = (...path: string[]) => readFileSync(join(...path), 'utf8');
const github = parse(read('ci/github.yaml')) as {
  jobs: Record<'lab' | 'staging' | 'release', { steps: GitHubStep[] }>;
};
const gitlab = parse(read('ci/gitlab.yaml')) as Record<
  'locks-lab' | 'locks-staging' | 'release',
  GitLabJob
> & { '.locks': { before_script: string[] } };

function onGitHub(job: 'lab' | 'staging'): readonly Step[] {
  return github.jobs[job].steps.flatMap(({ run, uses = '', with: inputs = {} }): Step[] => {
    if (!uses.startsWith('actions/cache/')) return run === undefined ? [] : [{ run }];
    const cache = uses.includes('save') ? 'save' : 'restore';
    const key = inputs[cache === 'save' ? 'key' : 'restore-keys'] ?? '';
    return [{ cache, key: key.replace(/-(?:\$.*)?$/, ''), path: inputs.path ?? '' }];
  });
}

function onGitLab(job: 'locks-lab' | 'locks-staging'): readonly Step[] {
  const caches = (cache: 'restore' | 'save', unless: string) =>
    gitlab[job].cache
      .filter(({ policy }) => policy !== unless)
      .map(({ key, paths: [path] }) => ({ cache, key, path }));
  const commands = [...gitlab['.locks'].before_script, ...gitlab[job].script].map((run) => ({
    run,
  }));
  return [...caches('restore', 'push'), ...commands, ...caches('save', 'pull')];
}

function shell(folder: string, script: string) {
  // `exec` cannot start the shell function that stands for the installed program.
  const line = script.replace('exec fencepost', `exec '${process.execPath}' '${program}'`);
  return inShell(`set -eo pipefail\ncd '${folder}'\n${line}`, {
    ...stateOf(staging()),
    FENCEPOST_CONFIG: 'chaos/config.yaml',
    FAULTS: 'lose-replica',
    GITHUB_STEP_SUMMARY: join(staging().folder, 'summary.md'),
    npm_config_offline: 'true',
    npm_config_audit: 'false',
  });
}

/** The folder of the latest job that saved each cache. */
const caches = new Map<string, string>();
const knownRuns = new Set<string>();

/** @returns how many tests the job ran, and how many servers it killed */
async function expectJob(steps: readonly Step[], exitCode: number) {
  const clone = mkdtempSync(join(staging().folder, 'clone-'));
  const [actionsBefore, runsBefore] = [staging().actions().length, knownRuns.size];
  // Each job starts with an empty summary, which only those of GitHub write.
  writeFileSync(join(staging().folder, 'summary.md'), '');
  const results = [await shell(clone, 'git clone --quiet ../service .')];
  for (const step of steps) {
    if ('run' in step) {
      if (!/--global|^sudo /.test(step.run)) results.push(await shell(clone, step.run));
    } else if (step.cache === 'save') caches.set(step.key, clone);
    else {
      const saved = join(caches.get(step.key) ?? join(clone, 'none'), step.path);
      if (existsSync(saved))
        cpSync(saved, join(clone, step.path), { recursive: true, verbatimSymlinks: true });
    }
  }
  const output = results.map(({ stdout, stderr }) => stdout + stderr).join('');
  const failures = results.map(({ code }) => code).filter((code) => code !== 0);
  expect(failures, output + read(staging().folder, 'summary.md')).toEqual(
    exitCode === 0 ? [] : [exitCode],
  );
  for (const name of readdirSync(join(clone, 'fencepost-runs')))
    if (/^\d/.test(name)) knownRuns.add(name);
  const kills = staging()
    .actions()
    .slice(actionsBefore)
    .filter((one) => one.startsWith('kill'));
  return { tests: knownRuns.size - runsBefore, kills: kills.length };
}

test('the release waits for the gate, and runs only after a push to the main branch', () => {
  expect([github.jobs.release, gitlab.release]).toMatchObject([
    { needs: 'staging', if: "github.event_name == 'push' && github.ref == 'refs/heads/main'" },
    {
      needs: ['locks-staging'],
      stage: 'deploy',
      rules: [{ if: '$CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH' }],
    },
  ]);
});

test('each commit of a history gets the right decision', { timeout: 3_600_000 }, async () => {
  const { folder, write } = payoutService(staging().folder);
  const inRepository = async (script: string) => {
    expect(await shell(folder, script)).toMatchObject({ code: 0 });
  };
  const commit = (name: string, text: string) => {
    write(name, text);
    return inRepository(`git add . && git commit -m 'Change ${name}'`);
  };
  const nothing = { tests: 0, kills: 0 };
  // The gate adds a failover in the lab. The soak group `partitions` has those on a cluster.
  appendFileSync(join(folder, 'fencepost.app.yaml'), 'faults: [pause]\n');
  write('chaos/config.yaml', read(staging().folder, 'config.yaml'));
  write('chaos/permit', '#!/bin/sh\n');
  writeWaivers(folder);
  await inRepository(`
    chmod 600 chaos/config.yaml && chmod +x chaos/permit
    git init && git config user.name test && git config user.email test@example.com
    fencepost ${initArguments.join(' ')}`);
  // The team has collected once, and has waived the risks that the gate printed.
  const quickly = '--max-points 1 --max-pairs 0';
  const first = await shell(
    folder,
    `fencepost checklist --collect --context staging ${quickly} -o json`,
  );
  expect(first.code, first.stderr).toBe(3);
  const report = JSON.parse(first.stdout) as ChecklistReport;
  const risks = report.findings.filter(({ id }) => id !== 'untested-orderings');
  waiveRisks(folder, { ...report, findings: risks });

  await commit('README.md', 'Pays invoices.');
  // A pull request needs nothing from an earlier job.
  expect(await expectJob(onGitLab('locks-lab'), 0)).toEqual({ tests: 1, kills: 0 });
  expect(await expectJob(onGitHub('staging'), 0)).toEqual({ tests: 2, kills: 1 });

  await commit('README.md', 'Pays each invoice once.');
  expect(await expectJob(onGitHub('lab'), 0)).toEqual(nothing);
  expect(await expectJob(onGitLab('locks-staging'), 0)).toEqual(nothing);

  const bugs = [
    ['pay.js', read(folder, 'pay.js').replace('keyOf(id)', 'process.pid'), onGitHub('lab')],
    ['migrations/2.sql', 'DROP INDEX once;', onGitHub('staging')],
    ['package.json', packageJson('random-key'), onGitLab('locks-lab')],
  ] as const;
  for (const [name, text, job] of bugs) {
    await commit(name, text);
    expect(await expectJob(job, 1)).toEqual({ tests: 1, kills: 0 });
    await inRepository('git revert --no-edit HEAD');
    expect(await expectJob(job, 0)).toEqual(nothing);
  }
});
