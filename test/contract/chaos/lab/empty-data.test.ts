/** The labs of a run start from a copy of an initialized data folder. */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { cacheFolder } from '../../../../src/chaos/lab/folders.ts';
import { parseTestSpec, startTestLab } from '../../../helpers/lab.ts';
import { rowsOf } from '../../../helpers/postgres.ts';

it('runs initdb once, shares no data, and replaces a damaged copy', async () => {
  const cache = mkdtempSync(join(tmpdir(), 'fencepost-test-'));
  onTestFinished(() => {
    rmSync(cache, { recursive: true });
  });
  const env = { ...process.env, XDG_CACHE_HOME: cache };
  mkdirSync(join(cache, 'fencepost'));
  symlinkSync(join(cacheFolder(process.env), 'servers'), join(cache, 'fencepost/servers'));
  /** initdb chooses the identifier at random. */
  const identifierOfNewLab = async () => {
    const spec = { ...parseTestSpec('postgres', undefined, []), isPrivate: true };
    const lab = await startTestLab(spec, { env });
    onTestFinished(() => lab.stop());
    await rowsOf(lab.target, 'CREATE TABLE only_here ()');
    return (await rowsOf(lab.target, 'SELECT system_identifier FROM pg_control_system()'))[0];
  };
  const first = await identifierOfNewLab();
  expect(await identifierOfNewLab()).toBe(first);

  const folder = join(cache, 'fencepost/empty-data');
  const archive = join(folder, readdirSync(folder).join());
  const { size } = statSync(archive);
  truncateSync(archive, 1_000_001);
  expect(await identifierOfNewLab()).not.toBe(first);
  expect(statSync(archive).size).toBe(size);
});
