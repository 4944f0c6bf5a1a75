/** Builds the wider name pattern that `ls` suggests. */
import { shellQuote } from '../../../platform/terminal/escape.ts';

/** The pattern of all names that contain this one, quoted for a shell. */
export function containing(name: string): string {
  return shellQuote(`*${name}*`);
}
