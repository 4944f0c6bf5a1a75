/** Small scenarios defined by tests. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { RunReport } from '../../src/chaos/model/run-report.ts';
import type { CellReport } from '../../src/chaos/model/run-report.ts';
import { startFencepost, type Ran, type Running } from './fencepost.ts';

/** A passing scenario: A's late write is rejected, but accepted in the control. */
export const baseScenario = {
  name: 'custom',
  title: 'Custom',
  version: 1,
  protocol: 'fenced',
  lock: { name: 'job', lease: '10s', renew: 'off' },
  resource: { kind: 'orders' },
  workers: ['A', 'B'],
  steps: [
    { A: 'acquire' },
    { A: 'release' },
    { B: 'acquire' },
    { B: { write: 'note' } },
    { A: { write: 'note' }, expect: { accepted: false } },
    { B: 'release' },
  ],
  invariants: ['no-stale-write-accepted'],
  controls: [{ mutate: 'resource-accepts-any', expect: { 'no-stale-write-accepted': 'violated' } }],
};

/** Starts `run` on the base scenario with `changes`, in a folder that is removed after the test. */
export function startScenario(
  changes: object,
  args: readonly string[],
): Running & { readonly folder: string } {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-custom-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const file = join(folder, 'scenario.yaml');
  writeFileSync(file, JSON.stringify({ ...baseScenario, ...changes }));
  return {
    folder,
    ...startFencepost(['run', file, '--out', folder, ...args], { XDG_STATE_HOME: folder }),
  };
}

/** The first cell of a run with `-o json`. */
export function cellOf({ stdout, stderr }: Ran): CellReport {
  expect(stdout, stderr).not.toBe('');
  const [cell] = (JSON.parse(stdout) as RunReport).cells;
  if (cell === undefined) throw new Error(`nothing ran: ${stderr}`);
  return cell;
}
