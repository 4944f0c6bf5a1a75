import { readFileSync } from 'node:fs';

/** Returns undefined if the file cannot be read. Any process may remove a lab's files at any time. */
export function readIfPresent(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
}
