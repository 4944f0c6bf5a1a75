/** Combines the checks of all audit suites, and selects checks by id. */
import type { Judgement } from '../../locks/model/audit/audit-report.ts';
import { UsageError } from '../../base/domain/errors.ts';
import { nearestName } from '../../base/domain/nearest.ts';
import type { TargetKind } from '../../base/domain/target.ts';
import type { AuditFacts, Check, Limits } from '../../locks/audit/check.ts';
import { onWholeSample, sampleReads } from '../../locks/audit/locks.ts';
import type { AuditSuite } from '../../locks/audit/suite.ts';

export interface RegisteredCheck extends Omit<Check, 'judge'> {
  readonly kinds: readonly TargetKind[];
  /** Returns undefined if the check does not apply to the topology of the facts. */
  judge(facts: AuditFacts, limits: Limits): Judgement | undefined;
}

/** One entry for each id: the checks of each system, then the X series, then the N series. */
export function combineChecks(suites: readonly AuditSuite[]): readonly RegisteredCheck[] {
  const all = suites.flatMap(({ checks, kinds }) => checks.map((check) => ({ kinds, ...check })));
  const sortKey = ({ id }: RegisteredCheck): string =>
    id.startsWith('X') ? `1${id}` : id.startsWith('N') ? `2${id}` : '0';
  return [...new Map(all.map((check) => [check.id, check])).values()]
    .map((check): RegisteredCheck => {
      const variants = all.filter(({ id }) => id === check.id);
      return {
        ...check,
        kinds: variants.flatMap(({ kinds }) => kinds),
        reads: [...new Set(variants.flatMap(({ reads }) => reads))],
        judge(facts, limits) {
          const variant = variants.find(({ kinds }) => kinds.includes(facts.server.kind));
          const judgement = variant?.judge(facts, limits);
          // The locks that were not listed may have the problem.
          return judgement?.state === 'pass' && variant?.reads.includes(sampleReads) === true
            ? onWholeSample(facts.locks, judgement)
            : judgement;
        },
      };
    })
    .sort((a, b) => sortKey(a).localeCompare(sortKey(b)));
}

/** @throws {UsageError} `unknown-check` */
export function findCheck(allChecks: readonly RegisteredCheck[], id: string): RegisteredCheck {
  const found = allChecks.find((check) => check.id === id.toUpperCase());
  if (found !== undefined) return found;
  const near = nearestName(
    id,
    allChecks.map((check) => check.id),
  );
  throw new UsageError(`unknown check "${id}"`, {
    code: 'unknown-check',
    hint: `${near === undefined ? '' : `did you mean ${near}? `}\`fencepost audit --list\` lists the checks`,
  });
}

/**
 * The checks to run, in output order. `application` adds the `--as` checks to any selection.
 * @throws {UsageError} an unknown id, or nothing left to check
 */
export function selectChecks(
  allChecks: readonly RegisteredCheck[],
  wanted: readonly string[] | undefined,
  skipped: readonly string[],
  unnamed: 'server' | 'keys' | 'all' = 'server',
  application = false,
): readonly RegisteredCheck[] {
  const find = (id: string): RegisteredCheck => findCheck(allChecks, id);
  const [only, without] = [wanted?.map(find), skipped.map(find)];
  const usual = ({ enabledBy }: RegisteredCheck): boolean => {
    if (unnamed === 'all') return true;
    return enabledBy === (unnamed === 'keys' ? 'keys' : undefined);
  };
  const isWanted = ({ enabledBy }: RegisteredCheck): boolean => application && enabledBy === 'as';
  const chosen = allChecks.filter(
    (check) =>
      (isWanted(check) || (only?.includes(check) ?? usual(check))) && !without.includes(check),
  );
  if (chosen.length > 0) return chosen;
  throw new UsageError('all checks are skipped', {
    code: 'no-checks',
    hint: 'remove a check from --skip',
  });
}
