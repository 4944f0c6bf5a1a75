import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Fault } from '../../../src/scenario-run/faults/fault.ts';
import { createPause } from '../../../src/scenario-run/faults/pause.ts';
import type { CellReport } from '../../../src/domain/run/run-report.ts';
import { useLab } from '../../helpers/servers.ts';
import { runClassic } from '../../contract/scenario-run/run-classic.ts';
import { catalog } from '../../helpers/chaos.ts';

describe('a pause injector', () => {
  const server = useLab({ system: 'redis' });
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'fencepost-mutants-'));
  });
  afterAll(() => {
    rmSync(folder, { recursive: true });
  });

  const runWith = (pause: Fault): Promise<CellReport> =>
    runClassic(server.target, folder, (name) =>
      name === 'pause' ? pause : catalog.findFault(name),
    );

  test('that stops nothing is detected before the next step', async () => {
    const cell = await runWith(createPause(() => Promise.resolve(true)));
    expect(cell.outcome).toBe('inconclusive');
    expect(cell.problems.join('\n')).toContain('0 of 1 process stopped (process state T)');
    expect(cell.main?.steps.find(({ id }) => id === 'wait-absent')?.status).toBe('not-reached');
  });

  test('that resumes early makes the run inconclusive', async () => {
    const pause = createPause(async (worker, name) => {
      const sent = await worker.signal(name);
      if (name === 'SIGSTOP') setTimeout(() => void worker.signal('SIGCONT'), 200);
      return sent;
    });
    const cell = await runWith(pause);
    expect(cell.outcome).toBe('inconclusive');
    expect(cell.problems.join('\n')).toContain('fault pause (A-pause) is not proven');
  });

  test('that resumes briefly is detected by the heartbeats', async () => {
    const pause = createPause(async (worker, name) => {
      const sent = await worker.signal(name);
      if (name === 'SIGSTOP') {
        setTimeout(() => void worker.signal('SIGCONT'), 500);
        setTimeout(() => void worker.signal('SIGSTOP'), 900);
      }
      return sent;
    });
    const cell = await runWith(pause);
    expect(cell.outcome).toBe('inconclusive');
    const evidence = cell.main?.faults.find(({ fault }) => fault === 'pause')?.evidence ?? [];
    expect(evidence.filter(({ holds }) => !holds).map(({ source }) => source)).toContain(
      'heartbeats',
    );
  });

  test('that never resumes is detected, and the stopped worker is killed', async () => {
    let pid: number | undefined;
    const pause = createPause((worker, name) => {
      pid = worker.group.pid;
      return name === 'SIGSTOP' ? worker.signal(name) : Promise.resolve(true);
    });
    const cell = await runWith(pause);
    expect(cell.outcome).toBe('inconclusive');
    expect(pid).toBeDefined();
    expect(() => process.kill(pid ?? 0, 0)).toThrow('ESRCH');
  });

  test('that works correctly is proven in the same scenario', async () => {
    const cell = await runWith(createPause((worker, name) => worker.signal(name)));
    // A run without controls still cannot pass.
    expect(cell.problems).toEqual([
      'no control run (the scenario with one protection removed) failed as expected, so it is unknown whether a violation would be detected',
    ]);
  });
});
