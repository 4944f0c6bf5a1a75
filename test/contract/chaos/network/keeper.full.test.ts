/** The process that keeps a private network. */
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { KeeperProcess } from '../../../../src/chaos/network/keeper-process.ts';
import { requireNetworkSupport } from '../../../../src/chaos/network/tools.ts';
import { scratchFolder } from '../../../helpers/app-harness.ts';

it('ends, and removes its folder, if fencepost has gone before it has started', async () => {
  const folder = scratchFolder();
  const keeper = new KeeperProcess(await requireNetworkSupport(process.env), folder);
  await keeper.stop();
  await expect(keeper.ready).rejects.toMatchObject({ code: 'no-isolation' });
  expect(existsSync(folder)).toBe(false);
});
