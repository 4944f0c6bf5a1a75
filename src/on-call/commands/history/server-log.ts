/** Opens the log that `history --server-log` names, whichever system wrote it. */
import { statSync } from 'node:fs';
import { collectGarbageEarly } from '../../../base/platform/heap.ts';
import { systemReason, UsageError } from '../../../base/domain/errors.ts';
import { known, partial } from '../../../base/domain/known.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { loadConventions } from '../../../cli/config/conventions-file.ts';
import type { Io } from '../../../cli/io.ts';
import type { LockHistory } from '../../../locks/backend.ts';
import type { FenceRecord } from '../../../locks/model/fence.ts';
import type { LockRef } from '../../../locks/model/lock.ts';
import { recordsOf, type OpenedLog } from '../../../locks/server-log/server-log.ts';
import { serverLogFormats } from '../../../systems/registry.ts';
import type { HistoryOptions } from './options.ts';

export type LoggedHistory = LockHistory & Pick<OpenedLog, 'coverage'>;

/** @throws {UsageError} `unreadable-file`, `not-a-server-log`, and as the log's format */
export async function openServerLog(
  path: string,
  ref: LockRef,
  options: HistoryOptions,
  io: Io,
): Promise<LoggedHistory> {
  const log = await findLog(path, ref, options, io).catch((error: unknown) => {
    throw explained(error, path);
  });
  collectGarbageEarly();
  async function* records(): AsyncGenerator<FenceRecord> {
    try {
      yield* recordsOf(log, io.signal);
    } catch (error) {
      throw explained(error, path);
    }
  }
  return {
    records: records(),
    coverage: () => log.coverage(),
    completeness() {
      const { period, problems } = log.coverage();
      return problems.length === 0 ? known(period) : partial(period, problems.join('; '));
    },
  };
}

async function findLog(
  path: string,
  ref: LockRef,
  options: HistoryOptions,
  io: Io,
): Promise<OpenedLog> {
  const conventions = await loadConventions(options.conventions, io.env);
  const formats = await serverLogFormats();
  const stats = statSync(path);
  // A log is read more than once, which a pipe does not allow.
  for (const format of stats.isFile() || stats.isDirectory() ? formats : []) {
    const log = format.open(path, ref, { conventions });
    if (log !== undefined) return log;
  }
  const what = stats.isDirectory() ? 'contains no server log' : 'is not a server log';
  throw new UsageError(printable(`"${path}" ${what}`), {
    code: 'not-a-server-log',
    hint: `pass ${formats.map(({ description }) => description).join(', or ')}, uncompressed. Redis writes its log only with \`appendonly yes\``,
  });
}

function explained(error: unknown, path: string): unknown {
  if (!(error instanceof Error) || !('syscall' in error)) return error;
  const file = 'path' in error ? String(error.path) : path;
  return new UsageError(printable(`cannot read the server log "${file}": ${systemReason(error)}`), {
    code: 'unreadable-file',
    hint: "run this on the server's host as a user who can read its data folder, or copy that folder",
    cause: error,
  });
}
