/** Installs the packed tarball. Needs the npm registry. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { useLab } from '../helpers/servers.ts';
import {
  checkout,
  createSandbox,
  documented,
  expectWorkingCommand,
  version,
  type Sandbox,
} from './sandbox.ts';

const redis = useLab({ system: 'redis' });
const otherLabs = [useLab({ system: 'etcd' }), useLab({ system: 'zookeeper' })];

async function install(command: string): Promise<Sandbox> {
  const sandbox = createSandbox();
  await sandbox.run('npm pack "$CHECKOUT"', { CHECKOUT: checkout });
  await sandbox.run(command, { FENCEPOST_TARBALL: `./fencepost-${version}.tgz` });
  return sandbox;
}

test('the tarball installs into a project', async () => {
  const sandbox = await install(documented('npm install --save-dev ./fencepost-*.tgz'));
  await expectWorkingCommand(sandbox, documented('npx --no -- fencepost'), redis);
  const docs = await sandbox.run('ls node_modules/fencepost/docs');
  expect(docs).toContain('guides');
  expect(docs).not.toContain('contributing');

  const printed = await sandbox.run(`PATH=node_modules/.bin:$PATH
    fencepost test --help
    fencepost audit explain X02
    fencepost run init
    fencepost test init -- true
    fencepost checklist init --service wallet --for redis
    fencepost context add lab ${redis.target} --config contexts.yaml
    cat *.yaml`);
  const project = join(sandbox.folder, 'my project');
  const links =
    printed.replaceAll(`${project}/`, '').match(/[\w./-]+\/[\w-]+\.(?:md|schema\.json)/g) ?? [];
  expect(links.filter((link) => link.endsWith('.json'))).toHaveLength(4);
  expect(links).toContain('node_modules/fencepost/docs/reference/conventions.md');
  expect(links.filter((link) => !existsSync(join(project, link)))).toEqual([]);
});

test('the command in the CI templates installs it globally, with a client for every backend', async () => {
  const [github, gitlab] = ['ci/github.yaml', 'ci/gitlab.yaml'].map(
    (file) => /npm install .*/.exec(readFileSync(join(checkout, file), 'utf8'))?.[0],
  );
  expect(github).toContain('FENCEPOST_TARBALL');
  expect(gitlab).toBe(github);
  const sandbox = await install(github ?? '');
  const command = '../global/bin/fencepost';
  await expectWorkingCommand(sandbox, command, redis);
  for (const { target } of otherLabs) {
    expect(await sandbox.run(`${command} ls --target '${target}' -o name`)).toBe('');
  }
  const manualPage = join(sandbox.folder, 'global/share/man/man1/fencepost.1');
  expect(readFileSync(manualPage, 'utf8')).toMatch(/^\.TH /m);

  await sandbox.run(documented('npm uninstall --global fencepost'));
  expect(readdirSync(join(sandbox.folder, 'global/bin'))).toEqual([]);
});
