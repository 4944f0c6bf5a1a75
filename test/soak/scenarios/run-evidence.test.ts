/** Evidence of proxy faults, retries, and runs that involve the user's own programs. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { baseScenario, cellOf, startScenario } from '../../helpers/custom-scenario.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';
import { expectBypassDetected } from '../../e2e/proxy-bypass.ts';

const lab = useLab({ system: 'redis' });
const start = (changes: object, ...args: readonly string[]): ReturnType<typeof startScenario> =>
  startScenario(changes, ['--target', lab.target, '-o', 'json', ...args]);
const builtIn = fileURLToPath(new URL('../../../dist/main/entry/worker-main.js', import.meta.url));

/** The built-in worker, with `code` run first in the scenario's folder. */
const workerWith = (code: string): object => ({
  command: [process.execPath, '-e', `${code}; import(${JSON.stringify(builtIn)})`],
});

describe('a delay is not proven', () => {
  // test/soak/scenario-faults/proxy-bypass.test.ts covers a worker that also sends decoy traffic.
  test('for a worker that bypasses its proxy', () =>
    expectBypassDetected(lab.target, 'delay', 'direct'));

  test('if it delayed only the probe', async () => {
    const steps = [...baseScenario.steps, { delay: { worker: 'A', by: '300ms' } }];
    const cell = cellOf(await start({ steps }).ended);
    expect(cell).toMatchObject({ outcome: 'inconclusive', reasons: ['fault-not-proven'] });
    expect(cell.main?.firstAttempt).toBeUndefined();
  });
});

describe('scheduler lag', () => {
  /** B freezes for over a quarter of the lease when it acquires, in the first `times` executions. */
  const lagging = (times: number): object => ({
    lock: { ...baseScenario.lock, lease: '3s' },
    worker: workerWith(`
      const fs = require('fs'), write = process.stdout.write.bind(process.stdout);
      const beat = () => write(JSON.stringify({ type: 'heartbeat', seq: 0, cpuUs: 0, atNs: String(process.hrtime.bigint()) }) + '\\n');
      process.stdout.write = (line) => {
        if (line.includes('"invoked"') && line.includes('B-acquire')) {
          fs.appendFileSync('executions', 'x');
          beat();
          if (fs.statSync('executions').size <= ${times}) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 900);
          beat();
        }
        return write(line);
      }`),
  });
  const executions = (folder: string): number => readFileSync(join(folder, 'executions')).length;

  test('causes a retry, which is reported, and the first history is saved', async () => {
    const { folder, ended } = start(lagging(1));
    const ran = await ended;
    expect(cellOf(ran)).toMatchObject({
      outcome: 'passed',
      reasons: [],
      main: { firstAttempt: { folder: 'attempt-1', reasons: ['scheduler-lag'] } },
    });
    expect(ran.stderr).toContain('scheduler-lag');
    const history = (name: string): string =>
      readFileSync(join(folder, 'latest', name, 'history.jsonl'), 'utf8');
    expect(history('attempt-1')).toContain('B-acquire');
    expect(history('attempt-1')).not.toBe(history('.'));
    expect((await fencepost(['report', join(folder, 'latest')])).stdout).toContain('scheduler-lag');
  });

  test('causes only one retry', async () => {
    const { folder, ended } = start(lagging(9), '--no-controls');
    expect(cellOf(await ended).reasons).toContain('scheduler-lag');
    expect(executions(folder)).toBe(2);
  });

  test('causes no retry after a violation', async () => {
    const resource = { kind: 'orders', accept: 'any' };
    const { folder, ended } = start({ ...lagging(9), resource }, '--no-controls');
    const cell = cellOf(await ended);
    expect(cell.outcome).toBe('failed');
    expect(cell.main?.reasons).toContain('scheduler-lag');
    expect(executions(folder)).toBe(1);
  });
});

describe("the user's programs", () => {
  test('executions with a command invariant do not overlap', async () => {
    const command = {
      name: 'log',
      run: ['sh', '-c', 'echo $FENCEPOST_LOCK >> calls'],
      when: ['before', 'during', 'after'],
    };
    const { folder, ended } = start(
      { invariants: [...baseScenario.invariants, { command }] },
      '--repeat',
      '2',
    );
    const ran = await ended;
    const calls = readFileSync(join(folder, 'calls'), 'utf8').trim().split('\n');
    expect(
      calls.filter((lock, index) => lock !== calls[index - 1]),
      ran.stderr,
    ).toHaveLength(4);
  });

  test('a program that is not a worker runs once, and the error says that it ran', async () => {
    const { folder, ended } = start({ worker: { command: ['sh', '-c', 'echo x >> calls'] } });
    const { code, stderr } = await ended;
    expect(code).toBe(2);
    expect(stderr).toContain('The worker command was started');
    expect(readFileSync(join(folder, 'calls'), 'utf8')).toBe('x\n');
  });

  test('a dry run reports that it started the worker', async () => {
    const worker = workerWith("require('fs').writeFileSync('started', '')");
    const { folder, ended } = startScenario({ worker }, ['--target', lab.target, '--dry-run']);
    const { stdout } = await ended;
    expect(existsSync(join(folder, 'started'))).toBe(true);
    expect(stdout).toContain('the worker command was started');
    expect(stdout).not.toContain('nothing was touched');
  });
});
