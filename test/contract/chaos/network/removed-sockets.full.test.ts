/** A private network on a machine whose other programs keep creating Unix sockets. */
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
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
