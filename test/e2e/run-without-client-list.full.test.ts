import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { RunReport } from '../../src/domain/run/run-report.ts';
import { queryRedis } from '../../src/systems/redis/lab/query.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';

const lab = useLab({ system: 'redis' });

test('a scenario passes without CLIENT, CONFIG and DEBUG, and the run says so once', async () => {
  const { port = 0 } = lab.lab.servers[0] ?? {};
  const rules = ['on', '>secret', '~*', '&*', '+@all', '-client', '-config', '-debug'];
  expect(await queryRedis(port, [['ACL', 'SETUSER', 'hosted', ...rules]])).toContain('+OK');
  const out = mkdtempSync(join(tmpdir(), 'fencepost-hosted-'));
  onTestFinished(() => {
    rmSync(out, { recursive: true });
  });
  const { code, stdout, stderr } = await fencepost(
    ['run', 'paused-holder-resumes', '--out', out, '-o', 'json'],
    { FENCEPOST_TARGET: `redis://hosted:secret@127.0.0.1:${port}` },
  );
  const { cells } = JSON.parse(stdout) as RunReport;
  expect(cells.map(({ outcome, problems }) => [outcome, problems])).toEqual([['passed', []]]);
  expect(code).toBe(0);
  expect(stderr.match(/no client list is available/g)).toHaveLength(1);
});
