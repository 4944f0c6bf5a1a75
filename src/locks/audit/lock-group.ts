/** Matches locks to profile groups and suggests declarations. */
import { globMatcher } from '../../base/domain/glob.ts';
import type { LockGroup } from '../model/audit/profile.ts';
import type { Text } from '../../base/domain/text.ts';

/** The group that a lock belongs to: the first whose names match. */
export function groupOf(name: Text, groups: readonly LockGroup[]): LockGroup | undefined {
  return groups.find(({ names }) => globMatcher(names, 'exact')(name));
}

/** Whether the profile declares a database-issued token, which the lock server cannot show. */
export function isFencedElsewhere(name: Text, groups: readonly LockGroup[]): boolean {
  return groupOf(name, groups)?.fenceSource === 'sql-column';
}

/** Suggests a valid one-line profile for locks named like `like`. */
export function declaration(like: Text | undefined, fenceSource = 'sql-column'): string {
  const name = like === undefined ? 'order:*' : exampleOf(like);
  const group = [
    `names: ['${name.replaceAll("'", "''")}']`,
    'purpose: correctness',
    `fenceSource: ${fenceSource}`,
    'checkedBy: orders.last_fence',
  ];
  return `declare the purpose of the locks in a --profile: { version: 1, locks: [{ ${group.join(', ')} }] }`;
}

/** `order:42:lock` becomes `order:*`. */
function exampleOf(name: Text): string {
  const head = /^[^\d]*[:/._-](?=.)/.exec(name)?.[0];
  return head === undefined ? name : `${head}*`;
}
