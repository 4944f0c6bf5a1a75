import { copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { inShell, type Ran } from '../helpers/fencepost.ts';
import { redisDo, redisPort } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';

const redis = useLab({ system: 'redis' });
const root = fileURLToPath(new URL('../..', import.meta.url));
const folders: string[] = [];

const day = (fromNow: number): string =>
  new Date(Date.now() + fromNow * 86_400_000).toISOString().slice(0, 10);
const answer = `answer: { who: Ana Lima, when: "${day(-1)}", expires: "${day(90)}", text: looked at it }`;
/** What a throwaway server cannot be: durable, encrypted, and of this year. */
const waived = ['R11', 'R15', 'R21'];

const checklist = (points: Readonly<Record<string, string>>): string =>
  ['version: 1', 'service: orders', 'points:']
    .concat(Object.entries(points).map(([id, sources]) => `  ${id}: { ${sources} }`))
    .join('\n');

const complete = {
  scope: answer,
  writers: answer,
  waiting: answer,
  ttl: answer,
  owner: `scenarios: [paused-holder-resumes@redis], ${answer}`,
  isolation: `checks: [R04, R05, R06, R22]`,
  failover: `checks: [R10], ${answer}`,
  'fence-checked': `checks: [X01], scenarios: [paused-holder-resumes], ${answer}`,
  'fence-source': `checks: [R17], ${answer}`,
  idempotence: answer,
  alternatives: answer,
  'fault-tests': `scenarios: [paused-holder-resumes], ${answer}`,
};

/** The files that a team has beside its code. */
async function project(points: Readonly<Record<string, string>>): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'fencepost-gate-'));
  folders.push(folder);
  await mkdir(join(folder, 'scenarios'));
  const scenario = 'scenarios/paused-holder-resumes.yaml';
  await copyFile(join(root, scenario), join(folder, scenario));
  const group =
    '{ names: ["*"], purpose: correctness, fenceSource: redis-counter, checkedBy: orders.last_fence }';
  await writeFile(
    join(folder, 'fencepost.profile.yaml'),
    `version: 1\nlease: 10s\nlocks:\n  - ${group}\n`,
  );
  const waivers = waived.map(
    (id) =>
      `  - { id: ${id}, scope: "redis://*", reason: throwaway server, owner: Ana, expires: "${day(90)}" }\n`,
  );
  await writeFile(
    join(folder, 'fencepost.waivers.yaml'),
    `version: 1\nwaivers:\n${waivers.join('')}`,
  );
  await writeFile(join(folder, 'fencepost.checklist.yaml'), checklist(points));
  return folder;
}

const environment = (folder: string) => ({
  FENCEPOST_TARGET: `redis://auditor:pw@127.0.0.1:${redisPort(redis)}`,
  FENCEPOST_PROFILE: 'fencepost.profile.yaml',
  FENCEPOST_WAIVERS: 'fencepost.waivers.yaml',
  GITHUB_STEP_SUMMARY: join(folder, 'summary.md'),
  XDG_STATE_HOME: join(folder, 'state'),
});

/** Runs one script as the services do; what installs something is on this machine already. */
function run(script: string, folder: string): Promise<Ran> {
  return inShell(`set -eo pipefail\ncd '${folder}'\n${script}`, environment(folder));
}

const installs = /^(?:npm install|fencepost lab install)\b/;

const githubShape = z.object({
  jobs: z.object({
    locks: z.object({
      env: z.record(z.string(), z.string()),
      steps: z.array(z.object({ run: z.string().optional() })),
    }),
    release: z.object({ needs: z.literal('locks') }),
  }),
});

/** The scripts of the job, in order, without those that install. */
async function githubScripts(): Promise<readonly string[]> {
  const { jobs } = githubShape.parse(parse(await readFile(join(root, 'ci/github.yaml'), 'utf8')));
  const unused = ['FENCEPOST_PASSWORD', 'FENCEPOST_TARBALL'];
  const names = Object.keys(jobs.locks.env).filter((name) => !unused.includes(name));
  expect(Object.keys(environment(''))).toEqual(expect.arrayContaining(names));
  return jobs.locks.steps.flatMap(({ run: script }) =>
    script === undefined || installs.test(script) ? [] : [script],
  );
}

const gitlabShape = z.object({
  locks: z.object({ script: z.array(z.string()) }),
  release: z.object({ needs: z.tuple([z.literal('locks')]) }),
});

async function gitlab(folder: string): Promise<Ran> {
  const { locks } = gitlabShape.parse(parse(await readFile(join(root, 'ci/gitlab.yaml'), 'utf8')));
  return run(locks.script.filter((line) => !installs.test(line)).join('\n'), folder);
}

beforeAll(async () => {
  const rights = ['+info', '+role', '+config|get', '+slowlog|get', '+ping', '+client|setname'];
  const acl = ['+acl|whoami', '+acl|getuser', '+acl|dryrun', '+acl|list', '+time'];
  const rules = ['on', '>pw', '~*', '&*', '+@read', ...rights, ...acl];
  await redisDo(redis, ['ACL', 'SETUSER', 'auditor', ...rules]);
  await redisDo(redis, ['ACL', 'SETUSER', 'default', '>secret']);
});
afterAll(async () => {
  for (const folder of folders) await rm(folder, { recursive: true, force: true });
});

describe('the release gate that is shipped', () => {
  test('on GitHub lets a release through when all three pass, and holds it back by one open point', async () => {
    const folder = await project(complete);
    const scripts = await githubScripts();
    expect(scripts.map((script) => script.split(' ')[1])).toEqual(['audit', 'run', 'checklist']);
    for (const script of scripts) {
      expect(await run(script, folder)).toMatchObject({ code: 0 });
    }
    const summary = await readFile(join(folder, 'summary.md'), 'utf8');
    expect(summary).toContain('# Checklist of orders: passed');
    const open = checklist({ ...complete, writers: '' });
    await writeFile(join(folder, 'fencepost.checklist.yaml'), open);
    expect(await run(scripts.at(-1) ?? '', folder)).toMatchObject({ code: 3 });
  });

  test('on GitLab holds it back by an honest no', async () => {
    const no = answer.replace('text:', 'satisfied: false, text:');
    const folder = await project({ ...complete, writers: no });
    expect(await gitlab(folder)).toMatchObject({ code: 1 });
    const written = await readFile(join(folder, 'checklist.md'), 'utf8');
    expect(written).toContain('11 answered · 1 failed · 0 unanswered');
  });
});
