/** A private network on a machine whose other programs keep creating Unix sockets. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, realpathSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ownNetworkSockets } from '../../../../src/chaos/network/host-sockets.ts';
import { Network } from '../../../../src/chaos/network/network.ts';
import { requireNetworkSupport } from '../../../../src/chaos/network/tools.ts';
import { scratchFolder } from '../../../helpers/app-harness.ts';

it('keeps no descriptor for a socket that is gone', async () => {
  const network = new Network(await requireNetworkSupport(process.env));
  onTestFinished(() => network.close());
  await network.keeper.ready;
  const folder = scratchFolder();
  const before = readdirSync('/proc/self/fd').length;
  for (let round = 0; round < 20; round += 1) {
    const path = join(folder, `${round}.sock`);
    const server = createServer().listen(path);
    await once(server, 'listening');
    const found = ownNetworkSockets().filter((one) => one.path === path);
    expect(found).toHaveLength(1);
    await network.cover(found);
    await once(server.close(), 'close');
  }
  expect(readdirSync('/proc/self/fd').length - before).toBeLessThan(5);
});

it('covers a socket with a relative name, and starts beside one in a container', async () => {
  const [onMachine, inContainer] = [scratchFolder(), scratchFolder()];
  const listen = `require('net').createServer().listen('relative.sock', () => console.log('ready'))`;
  const inPrivateFolder =
    'mount -t tmpfs tmpfs "$0" && mkdir "$0/data" && cd "$0/data" && exec "$@"';
  const container = ['-Urm', 'sh', '-c', inPrivateFolder, inContainer];
  const servers = [
    spawn(process.execPath, ['-e', listen], { cwd: onMachine }),
    spawn('unshare', [...container, process.execPath, '-e', listen]),
  ];
  onTestFinished(() => {
    for (const server of servers) server.kill();
  });
  await Promise.all(servers.map((server) => once(server.stdout, 'data')));

  const network = new Network(await requireNetworkSupport(process.env));
  onTestFinished(() => network.close());
  await network.keeper.ready;
  const found = ownNetworkSockets().filter(({ path }) => path.endsWith('/relative.sock'));
  await network.cover(found);
  expect(new Set(found.map(({ path }) => path))).toEqual(
    new Set([join(realpathSync(onMachine), 'relative.sock')]),
  );
});
