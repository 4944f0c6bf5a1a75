import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { installAllServers, installServers } from '../../../../src/chaos/lab/install/install.ts';
import { startLab } from '../../../../src/chaos/lab/start-lab.ts';
import { labRecipe } from '../../../../src/systems/registry.ts';
import { scratchFolder } from '../../../helpers/app-harness.ts';
import { labSpec } from '../../../helpers/servers.ts';

const [etcd, zookeeper] = [await labRecipe('etcd'), await labRecipe('zookeeper')];
const tooOld = { code: 'lab-server-too-old' };

/** A machine on which PATH has only these shell scripts. */
function machine(scripts: Record<string, string>) {
  const folder = scratchFolder();
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const reports: string[] = [];
  const env = { PATH: folder, XDG_CACHE_HOME: folder, XDG_STATE_HOME: folder };
  return {
    env,
    platform: 'linux' as const,
    reports,
    report: (line: string) => void reports.push(line),
  };
}

const etcdOf = (version: string) =>
  machine({ etcd: `[ "$1" = --version ] || exit 2; echo 'etcd Version: ${version}'` });

test('an old server is refused by name, and skipped by a bare install', async () => {
  const old = etcdOf('3.3.25');
  await expect(installServers([etcd], old)).rejects.toMatchObject(tooOld);
  await expect(startLab(etcd, labSpec({ system: 'etcd' }), old)).rejects.toMatchObject(tooOld);
  expect(await installAllServers([etcd], old)).toEqual([]);
  expect(old.reports.join()).toContain('3.3.25');
});

test.each(['3.4.0', '3.10.1'])('etcd %s is accepted', async (version) => {
  expect(await installServers([etcd], etcdOf(version))).toMatchObject([{ version }]);
});

test('an old package is not downloaded', async () => {
  const host = machine({
    'apt-get': '',
    dpkg: '',
    'apt-cache': "echo '  Candidate: 3.4.13-6ubuntu4'",
  });
  const path = process.env.PATH;
  process.env.PATH = host.env.PATH;
  const missing = { ...zookeeper.programs[0], find: () => undefined };
  const install = installServers([{ ...zookeeper, programs: [missing] }], host);
  await expect(install.finally(() => (process.env.PATH = path))).rejects.toMatchObject(tooOld);
});
