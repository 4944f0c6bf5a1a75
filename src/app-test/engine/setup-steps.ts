/** Runs the steps of `prepare` or `setup`. */
import { join } from 'node:path';
import { writeRunFile } from '../../chaos/store/run-folder.ts';
import { lacksTable } from '../../base/domain/missing-table.ts';
import { FencepostError } from '../../base/domain/errors.ts';
import { exactDuration } from '../../base/domain/duration.ts';
import { timeoutSignal } from '../../base/domain/waiting.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { firstRequest } from '../file/actions.ts';
import { taskNumbers } from '../file/enqueue.ts';
import type { AppSpec } from '../file/schema.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { runCommand, withReadyService } from '../instance/actions.ts';

type Step = AppSpec['setup'][number];

const prepareTimeoutMs = 10 * 60_000;

const hints = {
  prepare: 'Correct that step. It runs once, before the first trial.',
  setup: 'Correct that step. It runs before every trial, so it must be repeatable.',
} as const;

/** @throws {Inconclusive} */
export async function runSteps(testbed: Testbed, section: keyof typeof hints): Promise<void> {
  const minMs = section === 'prepare' ? prepareTimeoutMs : 0;
  for (const [index, step] of testbed.file[section].entries()) {
    const timeoutMs = step.timeout ?? Math.max(testbed.file.app.timeout, minMs);
    if (section === 'prepare') testbed.onProgress(`prepare step ${index + 1}`);
    const failure = await runStep(testbed, step, timeoutMs);
    if (failure === undefined) continue;
    const message = `${section} step ${index + 1} failed: ${failure}`;
    throw new Inconclusive('setup-failed', message, hintFor(failure, timeoutMs) ?? hints[section]);
  }
}

function hintFor(failure: string, timeoutMs: number): string | undefined {
  if (failure.startsWith('still running'))
    return `Its limit was ${exactDuration(timeoutMs)}. If it needs more time, set "timeout: ${exactDuration(4 * timeoutMs)}" in that step.`;
  if (failure.includes('SSL is not enabled'))
    return 'A temporary server has no TLS. Add "PGSSLMODE: disable" to app.env or, for detection, export PGSSLMODE=disable.';
  if (!lacksTable(failure)) return undefined;
  return 'Create the tables in an earlier step. If the service creates them when it starts, add the step "- start: app".';
}

/** @returns the cause of a failure */
async function runStep(
  testbed: Testbed,
  { sql, command }: Step,
  timeoutMs: number,
): Promise<string | undefined> {
  if (sql !== undefined) return runSql(testbed, sql, timeoutMs);
  const { file, variables } = testbed;
  const app = { ...file.app, timeout: timeoutMs };
  if (command === undefined)
    return withReadyService({ ...testbed, file: { ...file, app } }, firstRequest(app));
  const { exitCode, summary, output } = await runCommand(testbed, command, {
    variables: { ...variables, task: taskNumbers.A },
    timeoutMs,
  });
  if (exitCode === 0) return undefined;
  const log = 'failed-step.log';
  writeRunFile(testbed.folder, log, output);
  if (!output.trim().includes('\n')) return summary;
  return `${summary} (the rest is in ${join(testbed.folder, log)})`;
}

async function runSql(
  { services, redact, signal }: Testbed,
  sql: NonNullable<Step['sql']>,
  timeoutMs: number,
): Promise<string | undefined> {
  const limit = timeoutSignal(timeoutMs);
  try {
    const database = services.get(sql.on)?.sql;
    await database?.execute(sql.query ?? '', AbortSignal.any([signal, limit]));
    return undefined;
  } catch (error) {
    signal.throwIfAborted();
    if (limit.aborted) return 'still running';
    if (error instanceof FencepostError)
      return redact(error.message).replace(/^line (\d+)/, (words, line: string) =>
        sql.file === undefined ? words : `${sql.file}:${line}`,
      );
    throw error;
  }
}
