/** The lines of an application file that change a `serial` invariant, or switch it off. */
import type { SerialRule } from '../record/result.ts';

export const switchOffHint =
  'To switch serial off, add under "invariants": - serial: { name: no-serial, ignore: ["*"] }';

/**
 * Completes a sentence such as "If it may differ, …". The file does not yet have a rule that fencepost added.
 * @param key such as `ignore: [account.fence]`
 */
export function addToRule(
  { name, isAdded }: Pick<SerialRule, 'name' | 'isAdded'>,
  key: string,
): string {
  return isAdded === true
    ? `add under "invariants": - serial: { name: ${name}, ${key} }`
    : `add to ${name}: ${key}`;
}
