/** Runs scenarios through the built CLI with custom workers that use real Python lock libraries. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { pythonWith } from '../../contract/locks/real-clients/python.ts';
import { baseScenario, cellOf, startScenario } from '../../helpers/custom-scenario.ts';
import { fencepost, type Ran } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';

const scenarios = fileURLToPath(new URL('../../../scenarios/', import.meta.url));
let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-python-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

const inLab = (kind: string): readonly string[] => ['--lab', '--matrix', kind];

/** Runs a bundled scenario and worker. `python` must have the worker's library installed. */
function run(
  scenario: string,
  worker: string,
  python: string,
  where: readonly string[],
): Promise<Ran> {
  const shipped = readFileSync(join(scenarios, `${scenario}.yaml`), 'utf8');
  const command = JSON.stringify([python, join(scenarios, 'workers', worker)]);
  const file = join(folder, `${worker}.yaml`);
  const text = shipped.replace(/^worker:.*$/m, '');
  writeFileSync(file, `${text}\nworker: { command: ${command} }\n`);
  const env = { XDG_STATE_HOME: join(folder, 'state') };
  return fencepost(['run', file, ...where, '--out', folder], env);
}

test("kazoo's lock passes paused-holder-resumes with czxid as the fencing token", async () => {
  const python = pythonWith({ module: 'kazoo', debian: 'python3-kazoo', pypi: 'kazoo' });
  const ran = await run('paused-holder-resumes', 'kazoo_worker.py', python, inLab('zookeeper'));
  expect(ran.code, ran.stdout + ran.stderr).toBe(0);
  expect(ran.stdout).toMatch(/\d {2}close-order \S+ \(refused: stale-token/);
  expect(ran.stdout).toMatch(/\d {2}tried to release \S+ \(refused: not-owner/);
  expect(ran.stdout).toMatch(/control resource-accepts-any +failed as expected/);
  expect(ran.stdout).toMatch(/control release-without-owner-check +prevented by design/);
});

describe("redis-py's lock without a fence", () => {
  const server = useLab({ system: 'redis', tls: true });
  // With TLS, the worker also uses TLS to its proxies and trusts the certificate supplied by the
  // run.
  test.each(['in clear text', 'over TLS'])(
    'allows a stale write, which the run detects %s',
    async (how) => {
      const python = pythonWith({ module: 'redis', debian: 'python3-redis', pypi: 'redis' });
      const where = how === 'over TLS' ? ['--target', server.target] : inLab('redis');
      const ran = await run('redis-py-paused-holder', 'redis_py_worker.py', python, where);
      expect(ran.code, ran.stdout + ran.stderr).toBe(0);
      expect(ran.stdout).toMatch(/resumed\n.*\n +! +\d+ +write price \(accepted\)/);
      expect(ran.stdout).toMatch(/mutual-exclusion:effect +violated, as expected/);
      expect(ran.stdout).toMatch(/no-foreign-release +held/);
      expect(ran.stdout).toMatch(/control release-without-owner-check +failed as expected/);
    },
  );
});

test('paused-holder-resumes rejects a worker without fencing tokens', async () => {
  const python = pythonWith({ module: 'redis', debian: 'python3-redis', pypi: 'redis' });
  const ran = await run('paused-holder-resumes', 'redis_py_worker.py', python, inLab('redis'));
  expect(ran.stderr).toContain('protocol redis-fenced needs "fence"');
  expect(ran.code).toBe(2);
});

// In the private network, the address of the server leads to the worker's proxy.
describe('the kazoo worker under a delay', () => {
  const server = useLab({ system: 'zookeeper' });

  test.each([
    { outcome: 'passed', options: [] },
    { outcome: 'inconclusive', options: ['--no-isolation'] },
  ])('with the address of the server and $options: $outcome', async ({ outcome, options }) => {
    const python = pythonWith({ module: 'kazoo', debian: 'python3-kazoo', pypi: 'kazoo' });
    const edit = `1s|zk://[^"]*|${server.target}|`;
    const command = [
      'sh',
      '-c',
      'sed -u "$0" | "$@"',
      edit,
      python,
      join(scenarios, 'workers/kazoo_worker.py'),
    ];
    const steps = [
      ...baseScenario.workers.map((worker) => ({ delay: { worker, by: '200ms' } })),
      ...baseScenario.steps,
    ];
    const limits = { run: '60s', fault: '30s' };
    const ran = await startScenario({ worker: { command }, steps, limits }, [
      '--target',
      server.target,
      '-o',
      'json',
      ...options,
    ]).ended;
    const cell = cellOf(ran);
    expect(cell.outcome, cell.problems.join('\n')).toBe(outcome);
    expect(cell.reasons?.includes('proxy-bypassed')).toBe(outcome === 'inconclusive');
  });
});
