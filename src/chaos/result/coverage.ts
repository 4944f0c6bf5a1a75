/** Each declared invariant against each circumstance that a lock must survive. */
import { groupBy } from '../../base/domain/group-by.ts';
import { caseOutcome, isAcceptedViolation, isContrary } from './outcome.ts';
import type { Case, CaseVerdict } from './result.ts';
import type { Circumstance } from '../fault-table/traits.ts';

export const coverageColumns = [
  'pause',
  'expiry',
  'takeover',
  'resumption',
  'replica loss',
  'failover',
] as const satisfies readonly Circumstance[];

/** The worst comes first. `accepted` is a violation that the file tolerates or expects. */
export const marks = ['violated', 'accepted', 'inconclusive', 'held', 'not-tested'] as const;
export type CoverageMark = (typeof marks)[number];

export interface CoverageRow {
  readonly subject: string;
  readonly invariant: string;
  /** The finding of the invariant's first violation. */
  readonly finding?: string | undefined;
  /** The result under each circumstance. */
  readonly results: Readonly<Record<string, CoverageMark>>;
}

export function coverageRows(cases: readonly Case[]): readonly CoverageRow[] {
  return [...groupBy(cases, ({ subject }) => subject)].flatMap(([subject, own]) => {
    const declared = own.flatMap(({ verdicts }) => verdicts.filter((one) => one.isDeclared));
    return [...new Set(declared.map((one) => one.invariant))].map((invariant) => {
      const entries = coverageColumns.map((one) => [one, worstMark(own, invariant, one)] as const);
      const finding = declared.find(
        (one) => one.invariant === invariant && isContrary(one),
      )?.finding;
      return { subject, invariant, finding, results: Object.fromEntries(entries) };
    });
  });
}

function worstMark(cases: readonly Case[], invariant: string, under: Circumstance): CoverageMark {
  const found = cases
    .filter(({ circumstances }) => circumstances.includes(under))
    .flatMap((one) =>
      one.verdicts
        .filter((verdict) => verdict.invariant === invariant)
        .map((verdict) => markOf(verdict, one))
        .map((mark) => (mark === 'held' && one.isPartial ? 'inconclusive' : mark)),
    );
  return marks.find((mark) => found.includes(mark)) ?? 'not-tested';
}

export function markOf(one: CaseVerdict, of: Case): CoverageMark {
  if (isAcceptedViolation(one)) return 'accepted';
  if (one.verdict === 'violated') return 'violated';
  if (one.verdict === 'not-exercised') return 'not-tested';
  // Correct data proves nothing if the fault is in doubt.
  const isProven = caseOutcome({ ...of, verdicts: [] }) === 'passed';
  return one.verdict === 'held' && isProven ? 'held' : 'inconclusive';
}
