/** What else a name may stand in, for `ls`. */
import { shellQuote } from '../../../platform/terminal/escape.ts';

/** The pattern of all names that contain this one, quoted for a shell. */
export function containing(name: string): string {
  return shellQuote(`*${name}*`);
}
