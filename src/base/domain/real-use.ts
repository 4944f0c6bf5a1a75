/** The signs that a server is in real use, for server faults and for writes. */

/** A server for tests has no more keys, nodes or rows. */
export const manyRecords = 1000;

/** A name can show that a server is in real use. It never shows that a server is not. */
export function looksLikeProduction(name: string): boolean {
  return /(?:^|[^a-z])(?:prod|production|prd|live)(?:[^a-z]|$)/i.test(name);
}
