/** Pictures of a finished run, drawn from the histories in its folder. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildIndex } from '../../locks/history/model/build-index.ts';
import { parseHistory } from '../../locks/history/format/parse-history.ts';
import { drawPicture } from './picture.ts';
import { FencepostError, systemCode } from '../../base/domain/errors.ts';
import type { RunPicture } from '../../base/domain/run-picture.ts';
import type { ExecutionReport } from '../../chaos/model/run-report.ts';

/** Draws an execution and marks its violations. Undefined if its history is missing or invalid. */
export function pictureOfExecution(
  runFolder: string,
  execution: ExecutionReport,
): RunPicture | undefined {
  const file = join(runFolder, execution.folder, 'history.jsonl');
  try {
    const history = parseHistory(readFileSync(file, 'utf8'), file);
    const violations = execution.invariants.filter(
      ({ verdict, reportOnly }) => verdict === 'violated' && !reportOnly,
    );
    return drawPicture(buildIndex(history), violations);
  } catch (error) {
    // An old folder may have lost its histories; the report says which timeline is missing.
    if (error instanceof FencepostError || systemCode(error, '') !== '') return undefined;
    throw error;
  }
}
