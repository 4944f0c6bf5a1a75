/**
 * A backend's conventions: custom ones first, then built-in ones, most specific first. A record
 * that matches a custom convention is not tested against the built-in ones. A context may restrict
 * the set, but a convention requested by ID is always available.
 */
import { UsageError } from '../../base/domain/errors.ts';
import { defaultLockPatterns, globMatcher } from '../../base/domain/glob.ts';
import type { ConventionId } from '../model/lock.ts';
import { didYouMean } from '../../base/domain/nearest.ts';
import { stringToText } from '../../base/domain/text.ts';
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
  /** The enabled conventions. */
  readonly all: readonly C[];
  /** Includes disabled conventions, whose auxiliary keys must still be recognized. */
  readonly every: readonly C[];
  /** Globs for names that mark a plain record as a lock. */
  readonly lockPatterns: readonly string[];
  /** Whether a name marks a plain record as a lock. */
  readonly isLockName: LockNameTest;

  /**
   * @param only globs for the IDs to enable; all by default. Conventions that forbid release are
   * always enabled, so that their records are not misidentified.
   * @param lockPatterns globs for names that mark a plain record as a lock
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
    const kept = builtIn.filter(({ id }) => !custom.some((one) => one.id === id));
    this.builtIn = kept.filter(isIn);
    this.all = [...this.custom, ...this.builtIn];
    this.every = [...custom, ...kept];
  }

  /** As `isLockName`, for a query that may have patterns of its own. */
  lockNames(patterns: readonly string[] | undefined): LockNameTest {
    return patterns === undefined ? this.isLockName : lockNameTest(patterns);
  }

  /** @throws {UsageError} `unknown-convention`, with the closest name or a list of all names */
  byId(id: ConventionId): C {
    const found = this.every.find((convention) => convention.id === id);
    if (found !== undefined) return found;
    const ids = this.every.map((convention) => convention.id);
    throw new UsageError(`"${id}" is not a convention of this lock service`, {
      code: 'unknown-convention',
      hint: didYouMean(id, ids) ?? `available conventions: ${ids.join(', ')}`,
    });
  }
}
