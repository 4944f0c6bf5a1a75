/** The PostgreSQL lab on a real server. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { identify, isRunning } from '../../../../src/chaos/lab/kill.ts';
import { rowsOf, startPostgres } from '../../../helpers/postgres.ts';
import { parseTestSpec, startTestLab } from '../../../helpers/lab.ts';

it('keeps data across a restart, and leaves nothing after the server is killed', async () => {
  const lab = await startTestLab(parseTestSpec('postgres', undefined, ['work_mem=7MB']));
  onTestFinished(() => lab.stop());
  expect(lab.target).toMatch(/^postgres:\/\/postgres@127\.0\.0\.1:\d+\/postgres$/);
  expect(await rowsOf(lab.target, 'SHOW work_mem')).toEqual(['7MB']);
  await rowsOf(lab.target, 'CREATE TABLE saved AS SELECT 42');
  await lab.kill('postgres-1');
  await lab.start('postgres-1');
  expect(await rowsOf(lab.target, 'TABLE saved')).toEqual([42]);

  const [pid] = await rowsOf(
    lab.target,
    "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'",
  );
  const [child, server] = [await identify(Number(pid)), lab.servers[0]];
  if (child === undefined || server === undefined) throw new Error('the server is not running');
  const pidFile = readFileSync(join(server.dataDir, 'postmaster.pid'), 'utf8');
  const segment = new RegExp(`^0x\\w+ +${/^ *\d+ +(\d+)$/m.exec(pidFile)?.[1] ?? ''} `, 'm');
  const segments = (): string => execFileSync('ipcs', ['-m'], { encoding: 'utf8' });
  expect(segments()).toMatch(segment);
  // A stopped child cannot notice that its parent has exited.
  process.kill(child.pid, 'SIGSTOP');
  process.kill(server.pid, 'SIGKILL');
  await lab.stop();

  expect(await isRunning(child)).toBe(false);
  expect(segments()).not.toMatch(segment);
  expect(existsSync(lab.folder)).toBe(false);
}, 90_000);

it('requires the password that the password option sets', async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  expect(await rowsOf(postgres.url, 'SELECT 1')).toEqual([1]);
  await expect(rowsOf(postgres.url.replace('@', 'x@'), 'SELECT 1')).rejects.toMatchObject({
    code: '28P01',
  });
}, 90_000);
