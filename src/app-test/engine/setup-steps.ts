/** Runs the steps of `prepare` or `setup`. */
import { lacksTable } from '../../domain/missing-table.ts';
import { FencepostError } from '../../domain/errors.ts';
import type { TestContext } from '../environment/context.ts';
import type { AppSpec } from '../file/schema.ts';
import { Inconclusive } from '../servers/inconclusive.ts';
import { runCommand, startAndStop } from '../instance/actions.ts';

const hints = {
  prepare: 'Correct that step. It runs once, on empty temporary servers.',
  setup: 'Correct that step. It runs before every trial, so it must be repeatable.',
} as const;

/** @throws {Inconclusive} */
export async function runSteps(context: TestContext, section: keyof typeof hints): Promise<void> {
  for (const [index, step] of context.file[section].entries()) {
    const failure = await runStep(context, step);
    if (failure === undefined) continue;
    const message = `${section} step ${index + 1} failed: ${failure}`;
    throw new Inconclusive('setup-failed', message, hintFor(failure) ?? hints[section]);
  }
}

function hintFor(failure: string): string | undefined {
  if (failure.startsWith('still running'))
    return 'If it needs more time, add "timeout: 2m" under "app".';
  if (!lacksTable(failure)) return undefined;
  return 'Create the tables in an earlier step. If the service creates them when it starts, add the step "- start: app".';
}

/** @returns the cause of a failure */
async function runStep(
  context: TestContext,
  { sql, command, start }: AppSpec['setup'][number],
): Promise<string | undefined> {
  const { environment, file, redact } = context;
  if (start !== undefined) return startAndStop(context);
  if (command !== undefined) {
    const { variables } = environment;
    const { exitCode, summary } = await runCommand(context, command, variables, file.app.timeout);
    return exitCode === 0 ? undefined : summary;
  }
  try {
    if (sql?.query !== undefined) await environment.services.get(sql.on)?.sql?.execute(sql.query);
    return undefined;
  } catch (error) {
    if (error instanceof FencepostError)
      return redact(error.message).replace(/^line (\d+)/, (words, line: string) =>
        sql?.file === undefined ? words : `${sql.file}:${line}`,
      );
    throw error;
  }
}
