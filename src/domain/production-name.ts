/** A name can show that a server is in real use. It never shows that a server is not. */
export function looksLikeProduction(name: string): boolean {
  return /(?:^|[^a-z])(?:prod|production|prd|live)(?:[^a-z]|$)/i.test(name);
}
