/**
 * The conventions that one adapter works with: a team's own first, then the built-in ones, most
 * specific first. What one of a team's own claims is not offered to the built-in ones. A context may
 * restrict them; whoever names one gets it all the same.
 */
import { UsageError } from '../../domain/errors.ts';
import { defaultLockPatterns, globMatcher } from '../../domain/glob.ts';
import type { ConventionId } from '../../domain/lock/lock.ts';
import { nearestName } from '../../domain/nearest.ts';
import { stringToText } from '../../domain/text.ts';
import type { ConventionInfo } from './convention.ts';
import { lockNameTest, type LockNameTest } from './lock-names.ts';

/** The conventions of the user's conventions file, for all systems. */
export type CustomConventions = readonly ConventionInfo[];

export interface ConventionOptions {
  readonly conventions?: CustomConventions;
  readonly onlyConventions?: readonly string[];
  readonly lockPatterns?: readonly string[];
}

/** The built-in conventions of a system, with the custom ones that its catalog created. */
export function selectConventions<C extends ConventionInfo>(
  builtIn: readonly C[],
  options: ConventionOptions,
): ConventionSet<C> {
  const custom = (options.conventions ?? []).filter(
    (one): one is C => one.system === builtIn[0]?.system,
  );
  return new ConventionSet(custom, builtIn, options.onlyConventions, options.lockPatterns);
}

export class ConventionSet<C extends ConventionInfo> {
  readonly custom: readonly C[];
  readonly builtIn: readonly C[];
  /** Those that records are read in. */
  readonly all: readonly C[];
  /** Also those that are left out: whose helper a key is does not depend on what is looked for. */
  readonly every: readonly C[];
  /** Globs over the names that make a plain record a lock. */
  readonly lockPatterns: readonly string[];
  /** Whether its name makes a plain record a lock. */
  readonly isLockName: LockNameTest;

  /**
   * @param only globs over ids; undefined: all. What must never be released stays in, so that it
   *   does not pass for something else.
   * @param lockPatterns globs over names that make a plain record a lock
   */
  constructor(
    custom: readonly C[],
    builtIn: readonly C[],
    only?: readonly string[],
    lockPatterns: readonly string[] = defaultLockPatterns,
  ) {
    this.lockPatterns = lockPatterns;
    this.isLockName = lockNameTest(lockPatterns);
    const fits = globMatcher(only ?? ['*']);
    const isIn = ({ id, forbidden }: C): boolean =>
      forbidden !== undefined || fits(stringToText(id));
    this.custom = custom.filter(isIn);
    this.builtIn = builtIn.filter(isIn);
    this.all = [...this.custom, ...this.builtIn];
    this.every = [...custom, ...builtIn];
  }

  /** As `isLockName`, for a query that may have patterns of its own. */
  lockNames(patterns: readonly string[] | undefined): LockNameTest {
    return patterns === undefined ? this.isLockName : lockNameTest(patterns);
  }

  /**
   * The convention that somebody named.
   * @throws {UsageError} `unknown-convention`, with the nearest name or all of them
   */
  byId(id: ConventionId): C {
    const found = this.every.find((convention) => convention.id === id);
    if (found !== undefined) return found;
    const ids = this.every.map((convention) => convention.id);
    const near = nearestName(id, ids);
    throw new UsageError(`"${id}" is not a convention of this lock service`, {
      code: 'unknown-convention',
      hint:
        near === undefined ? `available conventions: ${ids.join(', ')}` : `did you mean "${near}"?`,
      definite: true,
    });
  }
}
