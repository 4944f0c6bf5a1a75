/** Resolves a path given by the user to a history file. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** A run folder resolves to the history in it. `-` is stdin. */
export function historyIn(path: string): string {
  const inside = join(path, 'history.jsonl');
  return path !== '-' && existsSync(inside) ? inside : path;
}
