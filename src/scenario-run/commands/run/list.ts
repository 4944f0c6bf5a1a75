/** `run --list`: describes the scenarios and their requirements. Contacts no server. */
import { listScenarios } from '../../plan/list.ts';
import { exitCodes, UsageError, type ExitCode } from '../../../base/domain/errors.ts';
import { schemaVersion, toJsonText } from '../../../base/platform/terminal/json.ts';
import { renderScenarioIndex, renderScenarioList } from './list-text.ts';

import type { Io } from '../../../cli/io.ts';
import type { RunOptions } from './options.ts';
import { readScenarios } from './scenario-files.ts';
import { shippedScenarios } from '../../../base/platform/package-files.ts';
import { chaosCatalog } from '../catalog.ts';

/**
 * Lists `files`, or the built-in scenarios if there are none.
 * @throws {UsageError} `list-format`, or an error in a scenario file
 */
export async function listRun(
  files: readonly string[],
  { output, filter }: Pick<RunOptions, 'output' | 'filter'>,
  io: Io,
): Promise<ExitCode> {
  if (output !== 'json' && output !== 'table') {
    throw new UsageError(`--list does not support the format ${output}`, {
      code: 'list-format',
      hint: 'omit -o, or use -o json',
    });
  }
  const catalog = await chaosCatalog();
  const sources = readScenarios(catalog, files.length === 0 ? [shippedScenarios] : files, filter);
  const scenarios = await listScenarios(
    sources.map(({ scenario }) => scenario),
    catalog,
  );
  const render = scenarios.length > files.length ? renderScenarioIndex : renderScenarioList;
  await io.out(
    output === 'json'
      ? `${toJsonText({ schemaVersion, scenarios })}\n`
      : render(scenarios, io.columns),
  );
  return exitCodes.ok;
}
