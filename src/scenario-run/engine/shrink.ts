/**
 * Removes steps from a failing scenario until every remaining step is required for the failure.
 * Pure, except for the `fails` callback.
 */
import { isSeq, parseDocument } from 'yaml';

/**
 * Delta debugging: removes progressively smaller chunks while the failure persists.
 * @param count the number of steps in the failing scenario
 * @param fails whether the steps at these indexes still fail; called sequentially
 * @returns failing indexes from which no single one can be removed
 * @see Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input" (ddmin)
 */
export async function fewestSteps(
  count: number,
  fails: (kept: readonly number[]) => Promise<boolean>,
): Promise<readonly number[]> {
  let kept: readonly number[] = Array.from({ length: count }, (_, index) => index);
  let parts = 2;
  while (kept.length >= 2) {
    const size = Math.ceil(kept.length / parts);
    const smaller = await firstFailing(kept, size, fails);
    if (smaller !== undefined) {
      kept = smaller;
      parts = Math.max(2, parts - 1);
    } else if (size === 1) break;
    else parts = Math.min(kept.length, parts * 2);
  }
  return kept;
}

/**
 * Returns `kept` without one chunk if that still fails, or undefined if every chunk is required.
 */
async function firstFailing(
  kept: readonly number[],
  size: number,
  fails: (kept: readonly number[]) => Promise<boolean>,
): Promise<readonly number[] | undefined> {
  // Start at the end, because later steps have fewer dependents.
  for (let end = kept.length; end > 0; end -= size) {
    const rest = kept.filter((_, index) => index < end - size || index >= end);
    if (rest.length > 0 && (await fails(rest))) return rest;
  }
  return undefined;
}

/** Returns the scenario file with only the `kept` steps. Preserves comments. */
export function withSteps(text: string, kept: readonly number[]): string {
  const document = parseDocument(text);
  const steps = document.get('steps');
  if (isSeq(steps)) steps.items = steps.items.filter((_, index) => kept.includes(index));
  return document.toString();
}
