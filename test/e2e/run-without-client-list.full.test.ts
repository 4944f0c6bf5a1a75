import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { RunReport } from '../../src/chaos/model/run-report.ts';
import { missingGrants } from '../../src/systems/redis/faults/grants.ts';
import { parseTarget } from '../../src/systems/registry.ts';
import { queryRedis } from '../../src/systems/redis/lab/query.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';
import { relay, type TestServer } from '../helpers/tcp.ts';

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

test('a fault that requires an absent command is refused before the run', async () => {
  const server = await relayWithoutClient(lab.lab.servers[0]?.port ?? 0);
  onTestFinished(() => server.stop());
  const use = { protocols: [], configured: [], hasFailoverCommand: false, countsClients: false };
  const grantsFor = (fault: string) =>
    missingGrants(parseTarget(`redis://127.0.0.1:${server.port}`), { ...use, faults: [fault] });
  for (const fault of ['kill-connections', 'pause-writes', 'hold-replication'])
    await expect(grantsFor(fault)).rejects.toMatchObject({ code: 'fault-unavailable' });
  expect(await grantsFor('remove-record')).toEqual([]);
});

/** Misspells CLIENT in place, so that the server answers that it has no such command. */
function relayWithoutClient(port: number): Promise<TestServer> {
  return relay(port, (bytes) => {
    bytes.write(bytes.toString('latin1').replaceAll('CLIENT', 'CLIENX'), 'latin1');
  });
}
