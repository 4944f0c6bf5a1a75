/** Globs in Redis syntax: `*`, `?`, `[abc]`, `[^a-z]`, and `\` before a literal. */

/** The default lock names. conventions/lock-names.ts narrows these globs to words. */
export const defaultLockPatterns: readonly string[] = ['*lock*', '*mutex*', '*lease*', '*leader*'];

/** Whether a pattern has no wildcard, and so matches only one name. */
export function isWholeName(pattern: string): boolean {
  return !/[*?[\\]/.test(pattern);
}

/**
 * Compiles patterns into one predicate that matches whole names. `any-case` is for user-supplied
 * names; servers are case-sensitive.
 */
export function globMatcher(
  patterns: readonly string[],
  letters: 'any-case' | 'exact' = 'any-case',
): (name: string) => boolean {
  if (patterns.length === 0) return () => false;
  const flags = letters === 'exact' ? 'su' : 'isu';
  const union = new RegExp(`^(?:${patterns.map(toRegExp).join('|')})$`, flags);
  return (name) => union.test(name);
}

function toRegExp(pattern: string): string {
  let out = '';
  for (const [part] of pattern.matchAll(/\\.|\[\^?(?:\\.|[^\]])+\]|\*+|./gsu)) {
    if (part.startsWith('*')) out += '.*';
    else if (part === '?') out += '.';
    else if (part.length > 2 && part.startsWith('[')) out += characterClass(part);
    else out += escapeRegExp(part.length > 1 && part.startsWith('\\') ? part.slice(1) : part);
  }
  return out;
}

function characterClass(part: string): string {
  const inverted = part.startsWith('[^');
  const body = part.slice(inverted ? 2 : 1, -1);
  const ranges = [...body.matchAll(/\\?(.)(?:-\\?(.))?/gsu)].map(([, from = '', to = from]) => {
    // A reversed range (`[z-a]`) is valid in Redis but an error in a RegExp.
    const [low, high] = from <= to ? [from, to] : [to, from];
    return `${codePoint(low)}-${codePoint(high)}`;
  });
  return `[${inverted ? '^' : ''}${ranges.join('')}]`;
}

function codePoint(char: string): string {
  return `\\u{${(char.codePointAt(0) ?? 0).toString(16)}}`;
}

export function escapeRegExp(literal: string): string {
  return literal.replace(/[.*+?^${}()|[\]\\]/gu, '\\$&');
}
