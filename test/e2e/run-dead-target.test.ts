import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fencepost } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';

let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-run-dead-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

const nobody = '127.0.0.1:1,127.0.0.1:2,127.0.0.1:3';

describe('fencepost run with an unreachable target', () => {
  const server = useLab({ system: 'redis' });

  test.each([
    ['redis://127.0.0.1:1', 'cannot reach redis://127.0.0.1:1: connection refused'],
    [`redis+cluster://${nobody}`, 'cannot reach redis://127.0.0.1:'],
    [`redis+sentinel://${nobody}/main`, 'none of the 3 sentinels'],
    [`redlock://${nobody}`, 'cannot reach redis://127.0.0.1:'],
    [`etcd://${nobody}`, 'connection refused'],
    [`zk://${nobody}`, 'connection refused'],
  ])('%s: reports the error and writes nothing', async (target, says) => {
    await expectNothingBegun(target, says);
  });

  test('fails if only a minority of Redlock servers is reachable', async () => {
    const one = server.target.replace('redis://', 'redlock://');
    await expectNothingBegun(`${one},127.0.0.1:1,127.0.0.1:2`, '2 of 3 servers of redlock://');
  });
});

async function expectNothingBegun(target: string, says: string): Promise<void> {
  const out = join(folder, 'nothing-begun');
  const ran = await fencepost(['run', 'paused-holder-resumes', '--target', target, '--out', out]);
  expect(ran).toMatchObject({ code: 4, stdout: '' });
  expect(ran.stderr).toMatch(/^fencepost: live lock service: .*\nfencepost: /);
  expect(ran.stderr).toContain(says);
  expect(ran.stderr.trimEnd().split('\n').length).toBeLessThanOrEqual(3);
  expect(existsSync(out)).toBe(false);
}
