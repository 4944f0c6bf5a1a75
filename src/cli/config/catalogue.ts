/** All built-in and custom conventions, for lists, completion and validation. */
import type { CustomConventions } from '../../locks/conventions/convention-set.ts';
import { UsageError } from '../../domain/errors.ts';
import { unrecognised, type ConventionId } from '../../domain/lock/lock.ts';
import { nearestName } from '../../domain/nearest.ts';
import { conventionCatalogs } from '../../systems/registry.ts';
import type { ConventionInfo } from '../../locks/conventions/convention.ts';

/** Returns the conventions by system, in the order they are tried: custom ones first. */
export async function allConventions(
  custom: CustomConventions,
): Promise<readonly ConventionInfo[]> {
  return [...(await conventionCatalogs())].flatMap(([id, { builtIn }]) => [
    ...custom.filter(({ system }) => system === id),
    ...builtIn,
  ]);
}

/**
 * Rejects unknown convention names, which would silently produce an empty listing.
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
