import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Testbed } from '../../../src/app-test/testbed/testbed.ts';
import { openWorkspace } from '../../../src/app-test/instance/workspace.ts';
import { portsFolder } from '../../../src/chaos/lab/folders.ts';
import { listenOnLoopback } from '../../../src/chaos/proxy/listen.ts';
import { partial } from '../../helpers/partial.ts';

/** Linux offers a listener one of 7,000 ports, so unprotected ports would be taken about 20 times. */
const promised = 200;
const proxies = 700;

it('gives a program ports that no proxy and no lab can take before it listens', async () => {
  const command = Array.from({ length: promised - 1 }, (_, index) => `\${port.p${index}}`);
  const workspace = await openWorkspace(partial<Testbed>({ file: { app: { command } } }), {});
  onTestFinished(() => workspace.remove());
  const ports = Object.values(workspace.variables).map(Number);
  expect(new Set(ports).size).toBe(promised);

  const taken: number[] = [];
  for (let count = 0; count < proxies; count += 1) {
    const proxy = await listenOnLoopback(createServer());
    taken.push(proxy.endpoint.port);
    await proxy.close();
  }
  expect(taken.filter((port) => ports.includes(port))).toEqual([]);

  const reserved = () => ports.filter((port) => existsSync(join(portsFolder(), String(port))));
  expect(reserved()).toEqual(ports);
  await workspace.remove();
  // A lab of another test may reserve a released port at once.
  expect(reserved().length).toBeLessThan(promised / 10);
});
