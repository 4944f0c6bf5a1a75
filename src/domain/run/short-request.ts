/** Shortens the text of a request for a sentence or a table. Trial IDs use the whole text. */

const maxChars = 160;
const headChars = 50;
const tailChars = 40;
const maxWriteChars = 50;
/** Not `FOR UPDATE`, `DO UPDATE` or `ON DELETE`. */
const sqlWrite = /(?<!\b(?:for|do|key|on) )\b(?:insert into|update|delete from) [^\s(]+/gi;

/**
 * Keeps the beginning, the tables that an SQL statement writes, and the end, where its condition is.
 * Statements that differ only in the omitted parts usually differ in their length, which is appended.
 */
export function shortRequest(text: string): string {
  if (text.length <= maxChars) return text;
  const tailFrom = text.length - tailChars;
  const head = text.slice(0, headChars).replace(/ \S{0,15}$/, '');
  const tail = text.slice(tailFrom).replace(/^\S{0,15} /, '');
  const writes = [...text.matchAll(sqlWrite)]
    .map(([write]) => write)
    .filter((write) => !head.includes(write) && !tail.includes(write));
  const middle = [...new Set(writes)].slice(0, 2).map((write) => write.slice(0, maxWriteChars));
  return `${[head, ...middle, tail].join(' … ')} [${text.length} characters]`;
}
