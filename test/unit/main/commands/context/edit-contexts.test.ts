/** Tests that `context` commands change one entry, preserve the rest and write atomically. */
import { chmod, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { loadContexts } from '../../../../../src/cli/config/contexts-file.ts';
import {
  addContext,
  removeContext,
  useContext,
} from '../../../../../src/main/commands/context/edit-contexts.ts';
import { FencepostError } from '../../../../../src/base/domain/errors.ts';
import { schemaComment } from '../../../../../src/base/platform/package-files.ts';

let folder = '';
let file = '';

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'fencepost-config-'));
  file = join(folder, 'deep', 'config.yaml');
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const plainly = { replace: false, use: false };
const teamFile = `# whose file this is
version: 1

contexts:
  # the shop
  shop: { target: "redis://shop" } # ask Ann
  jobs:
    target: etcd://a,b # two of three
    password: { env: JOBS } # not here
`;

async function written(text: string): Promise<void> {
  file = join(folder, 'config.yaml');
  await writeFile(file, text);
}

async function refusal(work: Promise<unknown>): Promise<string> {
  const error = await work.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  if (error instanceof FencepostError) return `${error.message} (${error.hint ?? ''})`;
  throw new Error('it was not refused', { cause: error });
}

test('the first context creates a 0600 file and leaves no temporary files', async () => {
  await addContext(
    file,
    'prod',
    { target: 'redis://h', username: 'me', password: { env: 'P' }, production: true },
    { replace: false, use: true },
  );
  expect(await readFile(file, 'utf8')).toBe(
    schemaComment(file, 'schemas/contexts.schema.json') +
      'version: 1\ncurrent: prod\ncontexts:\n  prod:\n    target: redis://h\n    username: me\n' +
      '    password: { env: P }\n    production: true\n',
  );
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  expect(await readdir(join(folder, 'deep'))).toEqual(['config.yaml']);
  expect((await loadContexts(file, {})).exposure).toBe('private');
});

test('preserves comments and other contexts', async () => {
  await written(teamFile);
  await addContext(file, 'zoo', { target: 'zk://z' }, plainly);
  await useContext(file, 'jobs');
  expect(await readFile(file, 'utf8')).toBe(
    `${teamFile.replace('version: 1\n', 'version: 1\ncurrent: jobs\n')}  zoo:\n    target: zk://z\n`,
  );
  expect(await removeContext(file, 'zoo')).toBe(false);
  expect(await removeContext(file, 'jobs')).toBe(true);
  const text = await readFile(file, 'utf8');
  for (const kept of ['# whose file this is', '# the shop', '# ask Ann']) {
    expect(text).toContain(kept);
  }
  expect(text).not.toContain('current');
  expect([...(await loadContexts(file, {})).byName.keys()]).toEqual(['shop']);
});

test('can remove the last context and then add another', async () => {
  await written('version: 1\ncontexts: { only: { target: "zk://h" } }\n');
  await removeContext(file, 'only');
  expect((await loadContexts(file, {})).byName.size).toBe(0);
  await addContext(file, 'next', { target: 'zk://h' }, plainly);
  expect(await readFile(file, 'utf8')).toBe('version: 1\ncontexts:\n  next:\n    target: zk://h\n');
});

test('an edit follows a symlink and restricts the file to mode 0600', async () => {
  await written(teamFile);
  await chmod(file, 0o644);
  expect((await loadContexts(file, {})).exposure).toBe('readable');
  const link = join(folder, 'link.yaml');
  await symlink(file, link);
  await useContext(link, 'shop');
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  expect(await readFile(file, 'utf8')).toContain('current: shop');
  expect(await readFile(link, 'utf8')).toContain('current: shop');
});

test('detects a group-writable file', async () => {
  await written(teamFile);
  await chmod(file, 0o660);
  expect((await loadContexts(file, {})).exposure).toBe('writable');
});

test('saves all of twenty concurrent changes', async () => {
  const names = Array.from({ length: 20 }, (_, at) => `c${at}`);
  await Promise.all(names.map((name) => addContext(file, name, { target: 'zk://h' }, plainly)));
  const { byName } = await loadContexts(file, {});
  expect([...byName.keys()].sort()).toEqual([...names].sort());
});

test.each([
  ['shop', { target: 'redis://h' }, /context "shop" already.*--force/],
  ['a/b', { target: 'redis://h' }, /"a\/b" is not a valid context name/],
  ['new', { target: 'redis://u:secret@h' }, /the URL contains a password/],
  ['new', { target: 'http://h' }, /is not a target URL/],
  [
    'new',
    { target: 'redis://h', ownerLinks: { l: 'https://{host}/' } },
    /the owner link "l" has a placeholder or an @ in its host name/,
  ],
])('rejects %s %j and leaves the file unchanged', async (name, entry, told) => {
  await written(teamFile);
  const sentence = await refusal(addContext(file, name, entry, plainly));
  expect(sentence).toMatch(told);
  expect(sentence).not.toContain('secret');
  expect(await readFile(file, 'utf8')).toBe(teamFile);
});

test('--force replaces only the named context', async () => {
  await written(teamFile);
  await addContext(file, 'shop', { target: 'zk://new' }, { replace: true, use: false });
  const { byName } = await loadContexts(file, {});
  expect(byName.get('shop')?.target.kind).toBe('zookeeper');
  expect(byName.get('jobs')?.password).toEqual({ env: 'JOBS' });
});

test('refuses to edit an invalid file', async () => {
  const invalid = 'version: 1\ncontexts:\n  a: { target: "redis://h", typo: 1 }\n';
  await written(invalid);
  expect(await refusal(useContext(file, 'a'))).toMatch(/config.yaml:3:\d+: unknown key "typo"/);
  expect(await readFile(file, 'utf8')).toBe(invalid);
});
