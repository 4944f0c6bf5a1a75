/**
 * Formats counts, such as `1,204 locks`. Avoids toLocaleString, whose first call loads locale data
 * and takes longer than many listings.
 */

/** Formats an integer with thousands separators. */
export function countWord(count: number): string {
  return String(count).replace(/\B(?=(?:\d{3})+$)/g, ',');
}

/** Formats a count with its singular or plural noun. */
export function amount(count: number, noun: string): string {
  return `${countWord(count)} ${noun}${count === 1 ? '' : 's'}`;
}

const maxNames = 12;

/** Joins distinct names, and counts those beyond the first dozen. */
export function listOf(all: readonly string[]): string {
  const names = [...new Set(all)];
  const rest = names.length > maxNames ? ` and ${names.length - maxNames} more` : '';
  return `${names.slice(0, maxNames).join(', ')}${rest}`;
}
