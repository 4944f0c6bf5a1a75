/** The violations of an application report, grouped as every format shows them. */
import { exhibitsOf, type Exhibit } from './exhibits.ts';
import type { AppReport, Finding } from '../../chaos/model/app-report.ts';
import { isFailure, needOf } from '../../chaos/model/app-verdicts.ts';
import type { TonedText } from '../../base/reports/model.ts';
import { concernsClient } from '../../chaos/model/app-answers.ts';
import { needs, type FaultNeed } from '../../chaos/fault-table/traits.ts';

const needTitles: Readonly<Record<FaultNeed, string>> = {
  'no-fault': 'With no fault',
  wait: 'After a wait for the lock',
  'failed-request': 'After a failed request',
  crash: 'After a crash or stop',
  'lost-lease': 'After a lost lease',
  failover: 'After a server fault',
};

interface NeedGroup extends TonedText {
  readonly exhibits: readonly Exhibit[];
}

/** In the order in which to fix them. */
export function needGroups({ findings }: AppReport): readonly NeedGroup[] {
  return needs.flatMap((need) => {
    const own = findings
      .filter((finding) => needOf(finding) === need)
      .sort((a, b) => Number(concernsClient(b)) - Number(concernsClient(a)));
    if (own.length === 0) return [];
    const { text, tone } = groupResult(own);
    return { text: `${needTitles[need]}: ${text}`, tone, exhibits: exhibitsOf(own) };
  });
}

export function failedExhibits(report: AppReport): readonly Exhibit[] {
  const all = needGroups(report).flatMap(({ exhibits }) => exhibits);
  return all.filter(({ main }) => isFailure(main));
}

function groupResult(findings: readonly Finding[]): TonedText {
  const names = (some: readonly Finding[]): string =>
    [...new Set(some.map(({ invariant }) => invariant))].join(', ');
  const failures = findings.filter(isFailure);
  if (failures.length > 0) return { text: `VIOLATED ${names(failures)}`, tone: 'bad' };
  const open = findings.filter(({ tolerated }) => tolerated === undefined);
  if (open.length > 0) return { text: `unconfirmed ${names(open)}`, tone: 'warn' };
  return { text: `tolerated ${names(findings)}`, tone: 'warn' };
}
