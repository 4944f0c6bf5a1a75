/** During `checklist --collect`, a test saves the locks of its program for the audit. */
import type { Environment } from '../../../base/domain/env.ts';
import { redactor } from '../../../base/domain/redactor.ts';
import type { AppReport } from '../../../chaos/model/app-report.ts';
import { saveLockRecords } from '../../../chaos/store/lock-records.ts';
import { unlessUnusable } from '../../../chaos/store/own-files.ts';
import { loadConventions } from '../../../cli/config/conventions-file.ts';
import { openBackend } from '../../../systems/registry.ts';
import { LockRecorder } from '../../testbed/lock-recorder.ts';
import type { TestOptions } from './options.ts';

export async function openLockRecorder(
  options: TestOptions,
  env: Environment,
): Promise<LockRecorder | undefined> {
  const { collecting, connectTimeout: connectTimeoutMs, timeout: requestTimeoutMs } = options;
  if (collecting === undefined) return undefined;
  const conventions = await loadConventions(options.conventions, env);
  const clientName = `fencepost-${process.pid}`;
  return new LockRecorder((target) =>
    openBackend(target, { connectTimeoutMs, requestTimeoutMs, clientName, conventions }),
  );
}

/** It saves nothing if the test ended before it had found the lock. */
export function keepLockRecords(
  recorder: LockRecorder | undefined,
  { tool, origin, lock }: AppReport,
  runFolder: string,
): void {
  const source = origin?.source;
  if (recorder === undefined || source === undefined || lock.names.length === 0) return;
  const locks = redactor.report(recorder.locks);
  unlessUnusable(() => {
    saveLockRecords(runFolder, { tool, source, system: lock.system, locks });
  });
}
