/** Every convention that fencepost knows, built in or a team's own: for lists, completion and checks. */
import type { CustomConventions } from '../../locks/conventions/convention-set.ts';
import { UsageError } from '../../domain/errors.ts';
import { unrecognised, type ConventionId } from '../../domain/lock/lock.ts';
import { nearestName } from '../../domain/nearest.ts';
import { conventionCatalogs } from '../../systems/registry.ts';
import type { ConventionInfo } from '../../locks/conventions/convention.ts';

/** By system, in the order in which they are tried: custom ones first. */
export async function allConventions(
  custom: CustomConventions,
): Promise<readonly ConventionInfo[]> {
  return [...(await conventionCatalogs())].flatMap(([id, { builtIn }]) => [
    ...custom.filter(({ system }) => system === id),
    ...builtIn,
  ]);
}

/**
 * Refuses names that no convention of any system has: a listing restricted to one would be empty,
 * and say nothing of why.
 * @throws {UsageError} `unknown-convention`
 */
export async function checkConventionNames(
  ids: readonly ConventionId[],
  custom: CustomConventions,
): Promise<void> {
  const known = [...new Set((await allConventions(custom)).map(({ id }) => id)), unrecognised];
  const wrong = ids.find((id) => !known.includes(id));
  if (wrong === undefined) return;
  const near = nearestName(wrong, known);
  throw new UsageError(`unknown convention "${wrong}"`, {
    code: 'unknown-convention',
    hint:
      near === undefined
        ? '`fencepost conventions` lists the conventions'
        : `did you mean "${near}"?`,
    definite: true,
  });
}
