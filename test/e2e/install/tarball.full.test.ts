/** Installs the packed tarball. Needs the npm registry. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { useLab } from '../../helpers/servers.ts';
import { documented, expectWorkingCommand, installTarball } from './sandbox.ts';

const redis = useLab({ system: 'redis' });
/** Packing and installing take a minute of processor time, which four test files share. */
const timeout = 600_000;

test('the tarball installs into a project', { timeout }, async () => {
  const sandbox = await installTarball(documented('npm install --save-dev ./fencepost-*.tgz'));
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
