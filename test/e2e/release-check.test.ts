/** `npm run release-check`, with small stages in a repository of its own. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { scratchFolder } from '../helpers/app-harness.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const stagesFile = 'test/soak/release-stages.json';

/** Notes each run in an ignored file. */
const stage = (name: string, script = 'true') => ({
  name,
  command: ['sh', '-c', `echo ${name} >>build/ran; ${script}`],
});

function repository(stages: readonly object[]) {
  const cwd = scratchFolder();
  const write = (file: string, text: string) => {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), text);
  };
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], { cwd });
  const commit = () => {
    git('add', '.');
    git('commit', '--quiet', '--no-gpg-sign', '--message', 'change');
  };
  write('.gitignore', 'build\nnode_modules\n');
  write('build/ran', '');
  write('package.json', JSON.stringify({ scripts: { servers: 'touch build/built' } }));
  write(stagesFile, JSON.stringify(stages));
  git('init', '--quiet');
  commit();
  const script = join(root, 'scripts/release-check.js');
  return {
    cwd,
    write,
    commit,
    check: (...args: string[]) =>
      spawnSync(process.execPath, [script, ...args], { cwd, encoding: 'utf8' }),
    ran: () => readFileSync(join(cwd, 'build/ran'), 'utf8').split('\n').filter(Boolean),
  };
}

test('a single stage tests the build of its commit', () => {
  const { check } = repository([stage('a', 'test -e build/built')]);
  expect(check('a').status).toBe(0);
});

test('it repeats only what has not passed, and shows the second attempt', () => {
  const { check, ran, write } = repository([stage('a', 'test -f build/fixed'), stage('b')]);
  const first = check();
  expect(first.status).toBe(1);
  expect(first.stdout).toMatch(/^a +FAILED +\d+:\d\d\nb +passed +\d+:\d\d\ntotal +1 of 2 passed/m);
  write('build/fixed', '');
  const second = check();
  expect(second.status).toBe(0);
  expect(second.stdout).toMatch(/^a +passed on attempt 2 /m);
  expect(ran()).toEqual(['a', 'b', 'a']);
  expect(check('--fresh', 'b').status).toBe(0);
  expect(ran()).toEqual(['a', 'b', 'a', 'b']);
});

test('the result of a command counts only for the same files, with no changes on top', () => {
  const { check, ran, write, commit } = repository([stage('a'), stage('b')]);
  expect([check('a').status, check().status]).toEqual([1, 0]);
  write('new.txt', '');
  expect(check().status).toBe(2);
  commit();
  expect(check('--status').stdout).toMatch(/^a +not run\nb +not run$/m);
  expect(ran()).toEqual(['a', 'b']);
});

test.each([
  ['a change of the checkout', 'touch new.txt'],
  ['an interruption', 'kill -TERM $PPID; exec sleep 600'],
])('%s ends the check, and the stage has no result', (_, script) => {
  const { status, stdout } = repository([stage('a'), stage('b', script), stage('c')]).check();
  expect(status).toBe(1);
  expect(stdout).toMatch(/^a +passed .*\nb +not run\nc +not run$/m);
});

function withSoakGroup(files: Readonly<Record<string, string>>, keys: object = {}) {
  const project = repository([{ name: 'group', ...keys }]);
  symlinkSync(join(root, 'node_modules'), join(project.cwd, 'node_modules'));
  project.write(
    'test/vitest.config.ts',
    "export default { cacheDir: 'build', test: { name: 'soak', globals: true } };",
  );
  for (const [name, text] of Object.entries(files))
    project.write(`test/soak/group/${name}.test.ts`, text);
  project.commit();
  return project;
}

test('a soak file fails if it skips a test, and only that file runs again', () => {
  const passing = "test('passes', () => {});";
  const { check, write, commit } = withSoakGroup({
    whole: passing,
    partial: `${passing} test.skip('is skipped', () => {});`,
  });
  const first = check();
  expect(first.status).toBe(1);
  expect(first.stdout).toContain('group/partial ran only 1 of 2 tests');
  expect(first.stdout).toMatch(/^group +FAILED +1 /m);

  write('test/soak/group/partial.test.ts', passing);
  commit();
  expect(check('--status').stdout).toMatch(/^group +1 of 2 files run /m);
  const second = check();
  expect(second.status).toBe(0);
  expect(second.stdout).not.toContain('group/whole');
  expect(second.stdout).toMatch(/^group +passed +2 /m);
});

test('a soak file can be selected, and fails with its test', () => {
  const failing = "test('fails', () => expect.unreachable());";
  const { check } = withSoakGroup({ chosen: failing, other: failing });
  const { status, stdout } = check('group/chosen');
  expect(status).toBe(1);
  expect(stdout).toContain('group/chosen failed. See build/release-check/group/chosen.log');
  expect(stdout).not.toContain('group/other');
});

test.each([
  [false, 'began began ended ended'],
  [true, 'began ended began ended'],
])('with isAlone: %s, two soak files run as "%s"', (isAlone, order) => {
  const text = `import fs from 'node:fs';
    test('notes its run', { timeout: 0 }, async () => {
      fs.appendFileSync('build/ran', 'began\\n');
      const haveBegun = () => /began[^]*began/.test(fs.readFileSync('build/ran', 'utf8'));
      await vi.waitUntil(() => ${isAlone} || haveBegun(), 60_000);
      fs.appendFileSync('build/ran', 'ended\\n');
    });`;
  const { check, ran } = withSoakGroup({ first: text, second: text }, { isAlone });
  expect([check().status, ran().join(' ')]).toEqual([0, order]);
});

test('a stage without a command or a file is refused', () => {
  const { status, stderr } = repository([{ name: 'renamed' }]).check();
  expect(status).toBe(2);
  expect(stderr).toContain('"renamed" has no command and no soak file');
});

test.each([
  ['docs/guide.md', ['ci', 'guide']],
  ['test/soak/plain.test.ts', ['ci', 'plain']],
  ['docs/other.md', ['ci']],
  ['test/helpers/pages.ts', ['ci', 'guide']],
  ['test/helpers/setup.ts', ['ci', 'plain', 'guide']],
  ['test/helpers/unused.ts', ['ci']],
  ['test/programs/job.js', ['ci', 'plain', 'guide']],
  ['src/main.ts', ['ci', 'plain', 'guide']],
])('a change of %s voids only the results of %j', (file, voided) => {
  const { cwd, write } = repository([]);
  write('test/vitest.config.ts', "export default { setupFiles: ['test/helpers/setup.ts'] };");
  write('test/soak/plain.test.ts', '');
  write('test/soak/guide.test.ts', "import { page } from '../helpers/pages.ts';");
  write('test/helpers/pages.ts', "export const page = 'docs/guide.md';");
  const script = `import { digestOf, readProject } from '${join(root, 'scripts/release-check/digest.js')}';
    const tests = [undefined, 'test/soak/plain.test.ts', 'test/soak/guide.test.ts'];
    console.log(tests.map((test) => digestOf(readProject(), test)).join());`;
  const digests = () =>
    execFileSync(process.execPath, ['--input-type=module', '-e', script], { cwd })
      .toString()
      .split(',');
  const before = digests();
  write(file, 'changed');
  const after = digests();
  expect(['ci', 'plain', 'guide'].filter((_, at) => before[at] !== after[at])).toEqual(voided);
});
