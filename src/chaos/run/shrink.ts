/**
 * Shrinks a scenario that fails to the fewest steps that still fail: steps are left out and the rest
 * is run again, until none can be left out any more. Pure but for the question that it asks.
 */
import { isSeq, parseDocument } from 'yaml';

/**
 * Delta debugging: halves, then ever smaller parts, are left out as long as that fails.
 * @param count of the steps, which fail together
 * @param fails whether these steps, by index, still fail; asked one after the other
 * @returns indexes that fail, of which no single one can be left out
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

/** Without which part it still fails; undefined: it needs every one. */
async function firstFailing(
  kept: readonly number[],
  size: number,
  fails: (kept: readonly number[]) => Promise<boolean>,
): Promise<readonly number[] | undefined> {
  // From the end: late steps are the ones that less depends on.
  for (let end = kept.length; end > 0; end -= size) {
    const rest = kept.filter((_, index) => index < end - size || index >= end);
    if (rest.length > 0 && (await fails(rest))) return rest;
  }
  return undefined;
}

/** The scenario file with these of its steps, comments and all. */
export function withSteps(text: string, kept: readonly number[]): string {
  const document = parseDocument(text);
  const steps = document.get('steps');
  if (isSeq(steps)) steps.items = steps.items.filter((_, index) => kept.includes(index));
  return document.toString();
}
