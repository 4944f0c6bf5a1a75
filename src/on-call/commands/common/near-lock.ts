/** Suggests an existing lock when a name is not found. */
import { everyLock, type Backend } from '../../../locks/backend.ts';
import { isWholeName } from '../../../base/domain/glob.ts';
import type { Text } from '../../../base/domain/text.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import { timeoutSignal } from '../../../base/domain/waiting.ts';

/** Limits the server load of a suggestion. */
const maxNames = 5000;
const forMs = 1000;

/** Returns a hint, or undefined if no similar name is found within the limits. */
export async function perhapsMeant(
  typed: Text,
  backend: Backend,
  signal: AbortSignal,
): Promise<string | undefined> {
  const located = await backend.locate?.(typed, signal);
  if (located !== undefined) return located;
  const query = { ...everyLock, withoutLeases: true };
  const enough = AbortSignal.any([signal, timeoutSignal(forMs)]);
  let seen = 0;
  try {
    for await (const { ref } of backend.list(query, enough).locks) {
      if (isSlip(typed, ref.name)) return `did you mean "${ref.name}"?`;
      if (isAbove(typed, ref.name)) {
        return `found "${ref.name}"; to list the locks with this prefix: fencepost ls ${shellQuote(`${typed}*`)}`;
      }
      seen += 1;
      if (seen >= maxNames) return undefined;
    }
  } catch (error) {
    if (signal.aborted) throw error;
  }
  return undefined;
}

/** Whether `typed` is a prefix of the lock name. */
export function isAbove(typed: string, there: string): boolean {
  // The suggestion uses it in a pattern, so it must contain no wildcards.
  return there.startsWith(typed) && there !== typed && isWholeName(typed);
}

/**
 * Whether `typed` is a likely typo of `there`: a missing prefix, an extra or missing letter, or two
 * swapped letters. `shard-a` for `shard-b` and `job:7` for `job:17` are different locks.
 */
export function isSlip(typed: string, there: string): boolean {
  if (typed === there || typed.replace(/\D/g, '') !== there.replace(/\D/g, '')) return false;
  const missing = there.length - typed.length;
  if (missing > 0 && there.endsWith(typed) && /[\W_]$/.test(there.slice(0, missing))) return true;
  return typed.length >= 6 && isOneSlipOff(typed, there);
}

/** One extra or missing letter, or two adjacent letters swapped. */
function isOneSlipOff(typed: string, there: string): boolean {
  const missing = there.length - typed.length;
  if (Math.abs(missing) > 1) return false;
  let at = 0;
  while (typed[at] === there[at]) at += 1;
  if (missing === 1) return typed.slice(at) === there.slice(at + 1);
  if (missing === -1) return typed.slice(at + 1) === there.slice(at);
  const swapped = `${typed[at + 1] ?? ''}${typed[at] ?? ''}`;
  return swapped + typed.slice(at + 2) === there.slice(at);
}
