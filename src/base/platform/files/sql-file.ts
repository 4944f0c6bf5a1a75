/** Reads an SQL script, which may be a dump. */
import { readTextSync, writtenByHand } from './bounded-text.ts';
import { escapeBytes } from './byte-text.ts';

const maxSqlBytes = 16 * writtenByHand;

/** @param takesBytes whether the database accepts a script that is not UTF-8 */
export function readSqlFile(file: string, takesBytes: boolean): string {
  const text = readTextSync(file, maxSqlBytes, takesBytes ? escapeBytes : undefined);
  // The second form is the byte order mark of a file that has other bytes too.
  return text.replace(/^(?:\uFEFF|\uDCEF\uDCBB\uDCBF)/, '');
}
