/** Implements `ls --explain`. It uses only the target's kind and contacts no server. */
import type { Backend } from '../../../locks/backend.ts';
import { exitCodes, type ExitCode } from '../../../base/domain/errors.ts';
import { explainColumns, explainText } from '../../reports/columns-explained.ts';
import { schemaVersion, toJsonText } from '../../../base/platform/terminal/json.ts';
import type { Io } from '../../../cli/io.ts';
import { openTargets } from '../../../cli/target-options.ts';
import type { ListOptions } from './options.ts';

/** @throws {UsageError} no target */
export async function explainListing(options: ListOptions, io: Io): Promise<ExitCode> {
  const opened = await openTargets(options, io);
  try {
    const kinds = new Map<string, Backend>(opened.map((backend) => [backend.kind, backend]));
    const all = [...kinds].map(([backend, { columns }]) => ({
      backend,
      columns: explainColumns(columns),
    }));
    if (options.output.startsWith('json')) {
      await io.out(`${toJsonText({ schemaVersion, backends: all })}\n`);
    } else {
      const blocks = all.map(({ backend, columns }) =>
        explainText(backend, columns, Math.min(io.columns ?? 80, 100)).join('\n'),
      );
      await io.out(`${blocks.join('\n\n')}\n`);
    }
    return exitCodes.ok;
  } finally {
    await Promise.allSettled(opened.map((backend) => backend.close()));
  }
}
