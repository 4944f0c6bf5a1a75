/** Finds the closest known name, for "did you mean" hints. */
import { distance } from 'fastest-levenshtein';

/** Longer input is not a misspelled name. */
const maxNameLength = 100;

/**
 * The candidate with the fewest edits from `word`, or undefined when none is near (more than a
 * third of its letters would have to change).
 */
export function nearestName(word: string, candidates: Iterable<string>): string | undefined {
  let best: string | undefined;
  let bestEdits = Infinity;
  for (const candidate of candidates) {
    if (Math.max(word.length, candidate.length) > maxNameLength) continue;
    const edits = distance(word.toLowerCase(), candidate.toLowerCase());
    if (edits < bestEdits) [best, bestEdits] = [candidate, edits];
  }
  const limit = Math.max(1, Math.ceil(Math.max(word.length, best?.length ?? 0) / 3));
  return bestEdits <= limit ? best : undefined;
}

/** A hint that names the nearest candidate, if there is one. */
export function didYouMean(word: string, candidates: Iterable<string>): string | undefined {
  const near = nearestName(word, candidates);
  return near === undefined ? undefined : `did you mean "${near}"?`;
}
