/** Runs proxy faults against a worker that connects directly to the server. */
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { cellOf, startScenario } from '../helpers/custom-scenario.ts';

const worker = fileURLToPath(new URL('../fixtures/bypassing-worker.mjs', import.meta.url));
const faultOptions: Readonly<Record<string, object>> = {
  delay: { by: '300ms' },
  'lose-request': { of: 'renew' },
  'lose-reply': { of: 'renew' },
};

export async function expectBypassDetected(
  target: string,
  fault: string,
  mode: 'direct' | 'decoy',
): Promise<void> {
  const scenario = {
    workers: ['A'],
    worker: { command: [process.execPath, worker, target, mode] },
    steps: [{ A: 'acquire' }, { [fault]: { worker: 'A', ...faultOptions[fault] } }],
  };
  const ran = await startScenario(scenario, [
    '--target',
    target,
    '--no-controls',
    '--no-isolation',
    '-o',
    'json',
  ]).ended;
  const { main, reasons } = cellOf(ran);
  expect(main?.steps[0]?.status, ran.stdout).toBe('done');
  expect(
    main?.faults.map(({ proven }) => proven),
    ran.stdout,
  ).toEqual([false]);
  expect(reasons).toContain('proxy-bypassed');
}
