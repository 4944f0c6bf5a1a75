/** Runs a built-in scenario in-process, without controls, using the caller's faults. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { DeploymentDriver } from '../../../src/chaos/drivers/driver.ts';
import { liveDriver } from '../../../src/chaos/drivers/live.ts';
import type { Fault } from '../../../src/scenario-run/faults/fault.ts';
import { newRunId } from '../../../src/chaos/store/run-folder.ts';
import { planScenarios, runScenarios } from '../../../src/scenario-run/engine/runner.ts';
import { parseScenario } from '../../../src/scenario-run/file/schema.ts';
import { checkers } from '../../../src/scenario-run/invariants/registry.ts';
import type { CellReport } from '../../../src/chaos/model/run-report.ts';
import type { TargetKind } from '../../../src/base/domain/target.ts';
import { parseTarget } from '../../../src/systems/registry.ts';
import { catalog } from '../../helpers/chaos.ts';

const known = Object.fromEntries(checkers.map(({ name, levels }) => [name, levels ?? []]));
type FindFault = (name: string) => Fault | undefined;

/**
 * Runs paused-holder-resumes on existing servers.
 * @param faults looks up a fault by name
 */
export function runClassic(
  target: string,
  folder: string,
  faults: FindFault = catalog.findFault,
): Promise<CellReport> {
  const parsed = parseTarget(target);
  const place = { kind: parsed.kind, driver: liveDriver(parsed), folder };
  return runShipped('paused-holder-resumes', place, faults);
}

export interface RunPlace {
  readonly kind: TargetKind;
  readonly driver: DeploymentDriver;
  readonly folder: string;
  readonly onNote?: (note: string) => void;
}

export async function runShipped(
  name: string,
  { kind, driver, folder, onNote = () => undefined }: RunPlace,
  faults: FindFault,
): Promise<CellReport> {
  const file = new URL(`../../../scenarios/${name}.yaml`, import.meta.url);
  const scenario = parseScenario(readFileSync(file, 'utf8'), `${name}.yaml`, known, catalog);
  const request = {
    catalog: { ...catalog, findFault: faults },
    scenarios: [{ ...scenario, controls: [] }],
    columns: [{ name: kind, kind, protocol: undefined }],
    repeat: 1,
    seed: '7',
    controls: true,
    isIsolated: true,
    resourceUrl: undefined,
    tool: 'test',
  };
  const report = await runScenarios(request, await planScenarios(request), {
    driver,
    runId: newRunId(new Date()),
    folder,
    env: { XDG_STATE_HOME: folder },
    secrets: { password: undefined, resourceUrl: undefined },
    signal: new AbortController().signal,
    onProgress: () => undefined,
    onNote,
  });
  expect(report.undoFailed).toBe(false);
  const [cell] = report.cells;
  if (cell === undefined) throw new Error('nothing ran');
  return cell;
}
