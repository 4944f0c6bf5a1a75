/** For a name that nobody holds: what is there and was perhaps meant. */
import type { Backend } from '../locks/backend.ts';
import { isWholeName } from '../domain/glob.ts';
import type { Text } from '../domain/text.ts';
import { shellQuote } from '../platform/terminal/escape.ts';
import { timeoutSignal } from '../domain/waiting.ts';

/** An answer to a slip of the hand is not worth more of a server's time. */
const maxNames = 5000;
const forMs = 1000;

/** As a sentence. Undefined: nothing is near, or not enough could be listed to say so. */
export async function perhapsMeant(
  typed: Text,
  backend: Backend,
  signal: AbortSignal,
): Promise<string | undefined> {
  const located = await backend.locate?.(typed, signal);
  if (located !== undefined) return located;
  const query = {
    pattern: undefined,
    all: false,
    conventions: undefined,
    ratePerSecond: undefined,
    withoutLeases: true,
  };
  const enough = AbortSignal.any([signal, timeoutSignal(forMs)]);
  let seen = 0;
  try {
    for await (const { ref } of backend.list(query, enough).locks) {
      if (isSlip(typed, ref.name)) return `did you mean "${ref.name}"?`;
      if (isAbove(typed, ref.name)) {
        return `to list the locks with this prefix: fencepost ls ${shellQuote(`${typed}*`)}`;
      }
      seen += 1;
      if (seen >= maxNames) return undefined;
    }
  } catch (error) {
    if (signal.aborted) throw error;
  }
  return undefined;
}

/** Whether the lock is in the folder of this name, or has it as its prefix. */
export function isAbove(typed: string, there: string): boolean {
  // As a pattern, which it becomes, it must mean itself.
  if (!there.startsWith(typed) || there === typed || !isWholeName(typed)) return false;
  return /[/:.]$/.test(typed) || /^[/:.]/.test(there.slice(typed.length));
}

/**
 * Whether somebody who meant `there` may have typed this: its beginning left out, a letter too many or
 * too few, or two letters in the wrong order. `shard-a` for `shard-b` and `job:7` for `job:17` are other
 * locks, not slips.
 */
export function isSlip(typed: string, there: string): boolean {
  if (typed === there || typed.replace(/\D/g, '') !== there.replace(/\D/g, '')) return false;
  const missing = there.length - typed.length;
  if (missing > 0 && there.endsWith(typed) && /[\W_]$/.test(there.slice(0, missing))) return true;
  return typed.length >= 6 && isOneSlipOff(typed, there);
}

/** One letter too many or too few, or two neighbours swapped. */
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
