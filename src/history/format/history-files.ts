/** Where histories are, and which of them are long. Loads nothing else: it is asked first. */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** A smaller file is judged before threads have started. */
const largeBytes = 32 * 2 ** 20;

/** A run's folder stands for the history in it; `-` is stdin. */
export function historyIn(place: string): string {
  const inside = join(place, 'history.jsonl');
  return place !== '-' && existsSync(inside) ? inside : place;
}

/** Whether several threads are worth it. Why a file cannot be read its reader tells. */
export function isLarge(file: string): boolean {
  if (file === '-') return false;
  const found = statSync(file, { throwIfNoEntry: false });
  return found?.isFile() === true && found.size >= largeBytes;
}
