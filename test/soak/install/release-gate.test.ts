/** Runs the shell steps of the templates in ci/ in a new repository. test/install covers the installation. */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { inShell } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';
import { fixture, mailer, scratchFolder } from '../../e2e/app/harness.ts';
import { pointIds } from '../../../src/domain/audit/point-ids.ts';

const redis = useLab({ system: 'redis' });
const root = fileURLToPath(new URL('../../..', import.meta.url));
const read = (...path: string[]) => readFileSync(join(...path), 'utf8');
const installs = /^(?:npm install|fencepost lab install)\b/;

const github = parse(read(root, 'ci/github.yaml')) as {
  jobs: { locks: { steps: { run?: string }[] }; release: object };
};
const gitlab = parse(read(root, 'ci/gitlab.yaml')) as {
  locks: { script: string[] };
  release: object;
};

/** GitHub starts a shell for each step, and GitLab one for the job. */
const scripts = {
  github: github.jobs.locks.steps
    .flatMap(({ run }) => run ?? [])
    .filter((line) => !installs.test(line)),
  gitlab: [gitlab.locks.script.filter((line) => !installs.test(line)).join('\n')],
};

async function expectJob(
  template: keyof typeof scripts,
  folder: string,
  exitCode: number,
  target = '',
) {
  const env = {
    LOCK_TARGET: target,
    GITHUB_STEP_SUMMARY: join(folder, '../summary.md'),
    XDG_STATE_HOME: join(folder, '../state'),
  };
  const steps = [];
  for (const script of scripts[template])
    steps.push(await inShell(`set -eo pipefail\ncd '${folder}'\n${script}`, env));
  const output = steps.map(({ stdout, stderr }) => stdout + stderr).join('');
  expect((steps.find(({ code }) => code !== 0) ?? steps[0])?.code, output).toBe(exitCode);
}

function mailerRepository(variant: string) {
  const parent = scratchFolder();
  writeFileSync(join(parent, 'package.json'), '{ "type": "module" }');
  const folder = join(parent, 'repository');
  mkdirSync(folder);
  for (const file of ['mailer.js', 'clients.js']) copyFileSync(fixture(file), join(folder, file));
  const app = { command: ['node', 'mailer.js', variant] };
  writeFileSync(join(folder, 'fencepost.app.yaml'), stringify(mailer(variant, { app })));
  return folder;
}

function writeChecklist(folder: string, points: object) {
  const answer = {
    who: 'Orders team',
    when: '2020-01-01',
    expires: '2099-01-01',
    text: 'reviewed',
  };
  const signed = Object.fromEntries(pointIds.map((id) => [id, { answer }]));
  const checklist = {
    version: 1,
    service: 'orders',
    points: { ...signed, owner: {}, 'fence-checked': {}, ...points },
  };
  writeFileSync(join(folder, 'fencepost.checklist.yaml'), JSON.stringify(checklist));
}

test('the release waits for the gate, and runs only after a push to the main branch', () => {
  expect([github.jobs.release, gitlab.release]).toMatchObject([
    { needs: 'locks', if: "github.event_name == 'push' && github.ref == 'refs/heads/main'" },
    {
      needs: ['locks'],
      stage: 'deploy',
      rules: [{ if: '$CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH' }],
    },
  ]);
  expect(gitlab.locks).toMatchObject({ stage: 'test' });
});

test('on GitHub, a faulty program alone exits 1', async () => {
  const folder = mailerRepository('blind-release');
  await expectJob('github', folder, 1);
  expect(read(folder, '../summary.md')).toContain('# VIOLATED');
});

test.each([
  ['blind-release', 1],
  ['fixed', 0],
])('on GitLab, the %s program alone exits %i', async (variant, exitCode) => {
  const folder = mailerRepository(variant);
  await expectJob('gitlab', folder, exitCode);
  expect(read(folder, 'test.xml').includes('<failure')).toBe(exitCode === 1);
});

test('the job runs the scenario that the checklist needs, and the test answers the points about code', async () => {
  const folder = mailerRepository('fixed');
  writeChecklist(folder, { owner: { scenarios: ['unlock-after-expiry'] } });
  await expectJob('github', folder, 0);
  expect(read(folder, '../summary.md')).toContain('# PASSED');
  expect(read(folder, '../summary.md')).toContain('# Ship orders');
});

test('the checklist receives the audit and the violations', async () => {
  const folder = mailerRepository('blind-release');
  writeChecklist(folder, { isolation: { checks: ['R04'] } });
  await expectJob('gitlab', folder, 1, redis.target);
  expect(read(folder, 'checklist.md')).toContain('ok: check R04');
  expect(read(folder, 'checklist.md')).toContain('8 answered · 3 failed · 1 open');
});
