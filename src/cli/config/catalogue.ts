/** All built-in and custom conventions, for lists, completion and validation. */
import type { CustomConventions } from '../../locks/conventions/convention-set.ts';
import { UsageError } from '../../base/domain/errors.ts';
import { unrecognized, type ConventionId } from '../../locks/model/lock.ts';
import type { Environment } from '../../base/domain/env.ts';
import { globMatcher } from '../../base/domain/glob.ts';
import { stringToText } from '../../base/domain/text.ts';
import { loadConventions } from './conventions-file.ts';
import { didYouMean } from '../../base/domain/nearest.ts';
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
  conventionsFile: string | undefined,
  env: Environment,
): Promise<void> {
  const all = await allConventions(await loadConventions(conventionsFile, env));
  const known = [...new Set(all.map(({ id }) => id)), unrecognized];
  const wrong = ids.find((id) => !known.includes(id));
  if (wrong !== undefined) throw unknownConvention(`unknown convention "${wrong}"`, wrong, known);
}

/**
 * Rejects context patterns that match no convention. A typo would silently leave locks
 * unrecognized.
 * @throws {UsageError} `unknown-convention`
 */
export async function checkPatterns(
  patterns: readonly string[],
  custom: CustomConventions,
): Promise<void> {
  const ids = (await allConventions(custom)).map(({ id }) => id);
  const wrong = patterns.find((one) => !ids.map(stringToText).some(globMatcher([one])));
  if (wrong === undefined) return;
  const message = `in the context’s list of conventions, "${wrong}" matches no known convention`;
  throw unknownConvention(message, wrong, ids);
}

function unknownConvention(message: string, word: string, known: readonly string[]): UsageError {
  const hint = didYouMean(word, known) ?? '`fencepost conventions` lists the conventions';
  return new UsageError(message, { code: 'unknown-convention', hint });
}
