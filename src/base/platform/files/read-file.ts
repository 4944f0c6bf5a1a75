import { readFileSync } from 'node:fs';

/** Returns undefined if the file cannot be read. Another process may remove it at any time. */
export function readIfPresent(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
}
