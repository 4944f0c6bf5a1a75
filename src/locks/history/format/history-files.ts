/** Resolves a path given by the user to a history file. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { UsageError } from '../../../base/domain/errors.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';

/**
 * A run folder resolves to the history in it. `-` is stdin.
 * @throws {UsageError} the folder has a report, but no history
 */
export function historyIn(path: string): string {
  if (path === '-') return path;
  const inside = join(path, 'history.jsonl');
  if (existsSync(inside)) return inside;
  if (!existsSync(join(path, 'run.json'))) return path;
  throw new UsageError(`"${path}" has no history; the results of \`test\` do not include one`, {
    code: 'unreadable-history',
    hint: `To see the results, run: fencepost report ${shellQuote(path)}`,
  });
}
