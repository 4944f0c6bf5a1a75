/**
 * Dry-run checks: the target is readable, and the custom worker supports the scenario. Reads one
 * nonexistent lock. Only the worker may write.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withObserver } from '../../chaos/protocol/observation.ts';
import { displayTarget, type Target } from '../../base/domain/target.ts';
import { chooseCells, type Cell } from '../plan/cells.ts';
import { newRunId } from '../../chaos/store/run-folder.ts';
import type { RunRequest } from './run-request.ts';
import { withWatchedWorkers } from './worker-addresses.ts';
import { queryWorker, findRoute } from './start-workers.ts';
import { requestTimeoutMs } from '../../chaos/protocol/timing.ts';
import { UndoJournal } from '../../chaos/recovery/undo-journal.ts';
import type { Environment } from '../../base/domain/env.ts';
import { Undoing } from '../../chaos/recovery/undoing.ts';

/**
 * @returns one message for each scenario and column
 * @throws {TargetError} if the target cannot be read
 * @throws {PermissionError} if access is denied
 * @throws {UsageError} `worker-lacks` if the worker lacks a required capability
 */
export async function rehearse(
  request: RunRequest,
  target: Target,
  env: Environment,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const found: string[] = [];
  const { cells } = await chooseCells({ ...request, repeat: 1 });
  // The scenarios that are generated from one file share their worker, so only the first is tried.
  for (const cell of cells.filter(
    ({ scenario, column }) =>
      scenario.generated?.situation.fault === undefined && column.kind === target.kind,
  )) {
    const prefix = `fencepost-run-${randomBytes(5).toString('hex')}`;
    const options = { target, requestTimeoutMs, clientName: 'fencepost-dry-run' };
    await withObserver(cell.protocol, options, (observer) => observer.state(`${prefix}/nothing`));
    const hasCustomWorker = cell.scenario.worker !== undefined;
    if (hasCustomWorker) await queryOnce(cell, request, target, prefix, env, signal);
    const worker = hasCustomWorker ? ', and the worker supports the required features' : '';
    found.push(`${cell.scenario.name}: ${displayTarget(target)} can be read${worker}`);
  }
  return found;
}

async function queryOnce(
  { scenario, protocol }: Cell,
  { catalog, seed, tool, controls, resourceUrl, isIsolated }: RunRequest,
  target: Target,
  prefix: string,
  env: Environment,
  signal: AbortSignal,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-dry-run-'));
  const runId = newRunId(new Date());
  const journal = await UndoJournal.open(env, runId, folder);
  const undoing = new Undoing(journal);
  const nothing = (): Promise<void> => Promise.resolve();
  try {
    const route = await findRoute({ protocol, target, folder }, prefix);
    const request = {
      scenario,
      mutation: undefined,
      protocol,
      target,
      throwaway: false,
      isIsolated,
      controls,
      servers: undefined,
      resourceUrl,
      seed,
      runId,
      tool,
      folder,
      folderName: '.',
    };
    const context = {
      journal,
      signal,
      whyEnded: () => undefined,
      catalog,
      adopt: () => undefined,
      onReady: nothing,
      onStep: () => undefined,
    };
    const lock = `${prefix}/${scenario.lock.name}`;
    await withWatchedWorkers(request, context, undoing, (watched) =>
      queryWorker({ request, context: watched, undoing, lock, prefix, route }),
    );
  } finally {
    await undoing.run();
    journal.close();
    rmSync(folder, { recursive: true });
  }
}
