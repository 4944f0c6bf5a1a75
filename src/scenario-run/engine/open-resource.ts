/** Starts the resource of an execution: the built-in shop, or the user's own statements. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { withoutPassword } from '../../chaos/recovery/resource-url.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import { InputFileError, UsageError } from '../../base/domain/errors.ts';
import { redactUrl } from '../../base/domain/redact.ts';
import { identify } from '../../chaos/lab/kill.ts';
import { brokenRule } from '../file/schema.ts';
import { startResourceServer } from '../resource/resource-server.ts';
import {
  stockRun,
  type Resource,
  type ResourceServer,
} from '../../chaos/services/resource/resource.ts';
import { isRunDatabase } from '../../chaos/services/resource/run-database.ts';
import type { PreparedWork } from '../work/prepare.ts';
import { startWorkResource } from '../work/work-resource.ts';
import type { ExecutionRequest } from './execution-request.ts';
import { deferred } from '../../base/domain/deferred.ts';
import { runSetup } from '../work/reset.ts';

export async function openResource(request: ExecutionRequest, undoing: Undoing): Promise<Resource> {
  const { work, scenario, target, folder } = request;
  const run = `r${randomBytes(6).toString('hex')}`;
  if (work === undefined) return openShop(request, run, undoing);
  const hasLockTables = scenario.lock.fence !== undefined || isRunDatabase(target.kind);
  const resource = await startWorkResource(
    work,
    hasLockTables ? join(folder, `resource-${run}.db`) : undefined,
    scenario.generated?.takeover,
  );
  undoing.push('resource', () => resource.stop());
  return resource;
}

/**
 * Waits for the user's database, and resets it. The workers have started by then, while an earlier
 * scenario waited for its lease.
 * @param ended resolves when the execution has been undone
 */
export async function takeDatabase(
  work: PreparedWork,
  ended: Promise<unknown>,
  signal: AbortSignal,
): Promise<void> {
  const turn = deferred<undefined>();
  void work.inTurn(() => {
    turn.resolve(undefined);
    return ended;
  });
  await turn.promise;
  await runSetup(work, signal).catch((cause: unknown) => {
    // The setup has worked before, so this ends one execution, not the run.
    throw cause instanceof InputFileError
      ? new UsageError(cause.message, { code: cause.code, cause })
      : cause;
  });
}

async function openShop(
  request: ExecutionRequest,
  run: string,
  undoing: Undoing,
): Promise<ResourceServer> {
  const { resourceUrl, folder, mutation, scenario } = request;
  const { accept, stockApart } = scenario.resource;
  const started: { server?: ResourceServer } = {};
  const stop = async (): Promise<void> => {
    await started.server?.stop();
  };
  if (resourceUrl !== undefined) {
    const url = withoutPassword(resourceUrl);
    for (const name of stockApart === true ? [run, stockRun(run)] : [run]) {
      const what = `schema fencepost_${name} on ${redactUrl(resourceUrl)}`;
      await undoing.announceDurably(what, { type: 'drop-schema', url, run: name }, stop);
    }
  }
  const server = await startResourceServer({
    accept: brokenRule(mutation) ?? accept,
    stockApart,
    url: resourceUrl,
    folder,
    run,
    onSpawn: async (pid) => {
      const group = await identify(pid);
      if (group === undefined) return;
      undoing.announce(`resource (pid ${pid})`, { type: 'end-resource', group }, stop);
    },
  });
  started.server = server;
  return server;
}
