/** What `ls` does with a name that matches no lock. */
import { isWholeName } from '../../../base/domain/glob.ts';
import { WordSearch } from '../../triage/word-search.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import type { ListOptions } from './options.ts';

/**
 * Only a table is searched by word: programs may release what they read.
 * `--max-hold` is a statement about the named locks, and could mark others as stuck.
 */
export function wordSearchFor(
  pattern: string | undefined,
  { output, maxHold }: ListOptions,
): WordSearch | undefined {
  const isForPeople = ['table', 'wide'].includes(output) && maxHold === undefined;
  return isForPeople && /^[^*?[]+$/.test(pattern ?? '') ? new WordSearch(pattern ?? '') : undefined;
}

/** Returns a pattern for the names below a literal name, or undefined for a pattern or no name. */
export function belowName(pattern = '*'): string | undefined {
  if (!isWholeName(pattern)) return undefined;
  const separator = /[/:]/.exec(pattern)?.[0] ?? '[/:]';
  return `${pattern}${separator}*`;
}

/**
 * The arguments of `ls` for all names that contain this one. After a search by word, only the
 * records that are not locks are left to search.
 */
export function widerSearch(
  name: string | undefined,
  { stuck, all }: ListOptions,
  search: WordSearch | undefined,
): readonly string[] | undefined {
  if (name === undefined || !isWholeName(name)) return undefined;
  const pattern = shellQuote(`*${name}*`);
  if (search === undefined) return [...(stuck === true ? ['--stuck'] : []), pattern];
  return all === true ? undefined : ['--all', pattern];
}
