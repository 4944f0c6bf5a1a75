/** What does not block a release, and whether somebody has accepted it. */
import { severities } from '../../locks/model/audit/audit-report.ts';
import {
  risksOfPoint,
  type Checklist,
  type PointResult,
  type SourceResult,
} from '../model/checklist.ts';
import type { PointId } from '../../locks/model/audit/point-ids.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { ServiceEvidence } from './evidence.ts';
import { answerResult, auditsWith } from './sources.ts';
import { trackResult } from './track-result.ts';
import { isOnOwnServers, type CaseTrack } from './tracks.ts';

export interface Risk {
  readonly text: string;
  readonly isAccepted: boolean;
  readonly points?: readonly PointId[];
}

/** The risks of the code come before those of the audit, because the page opens with only a few. */
export function risksOf(
  checklist: Checklist,
  points: readonly PointResult[],
  tracks: readonly CaseTrack[],
  evidence: ServiceEvidence,
): readonly Risk[] {
  const accepts = (id: PointId): boolean => {
    const answer = checklist.points.get(id)?.answer;
    return answer?.acceptsRisks === true && answerResult(answer, evidence.nowMs).state === 'ok';
  };
  return [
    ...pointRisks(points, false, accepts),
    ...runRisks(tracks, points).map((text) => ({ text, isAccepted: accepts('fault-tests') })),
    ...auditFindings(checklist, evidence),
    ...pointRisks(points, true, accepts),
  ];
}

const sentenceOf = ({ source, text }: SourceResult): string => `${source}: ${text}`;

/** A tolerated violation is accepted by its reason, and an unknown result by the signature of its point. */
function pointRisks(
  points: readonly PointResult[],
  areChecks: boolean,
  accepts: (id: PointId) => boolean,
): readonly Risk[] {
  const risks = points
    .flatMap((point) => risksOfPoint(point).map((one) => ({ ...one, point })))
    .filter(({ source }) => source.startsWith('check ') === areChecks);
  return [...groupBy(risks, sentenceOf)].map(([text, same]) => ({
    text: `${same.length > 1 ? 'Points' : 'Point'} ${same.map(({ point }) => point.number).join(', ')}: ${text}`,
    points: same.map(({ point }) => point.id),
    isAccepted: same.some(
      ({ state, point }) => state === 'tolerated' || state === 'unknown' || accepts(point.id),
    ),
  }));
}

/** The failed checks that no point lists, and every waiver. */
function auditFindings({ points }: Checklist, evidence: ServiceEvidence): readonly Risk[] {
  const listed = new Set([...points.values()].flatMap(({ checks }) => checks));
  const ids = new Set(evidence.audits.flatMap(({ checks }) => checks.map(({ id }) => id)));
  return [...ids]
    .flatMap((id) =>
      auditsWith(id, evidence).flatMap(({ checks }) => checks.filter((one) => one.id === id)),
    )
    .filter(({ id, state }) => state === 'waived' || (state === 'fail' && !listed.has(id)))
    .sort((a, b) => severities.indexOf(b.severity) - severities.indexOf(a.severity))
    .map(({ id, title, severity, state, text }) => ({
      text: `Audit check ${id} (${title === undefined ? '' : `${title}, `}severity ${severity}): ${text}`,
      isAccepted: state === 'waived',
    }));
}

function runRisks(tracks: readonly CaseTrack[], points: readonly PointResult[]): readonly string[] {
  const shown = new Set(points.flatMap(({ sources }) => sources.map(({ text }) => text)));
  const unlisted = tracks
    .filter(
      (track) =>
        track.outcome === 'failed' || (track.outcome !== 'passed' && isOnOwnServers(track)),
    )
    .map((track) => trackResult(track))
    .filter(({ text }) => !shown.has(text));
  const notChecked = tracks.flatMap(({ subject, result }) =>
    result.notChecked.map((text) => `Not checked in ${subject}: ${text}`),
  );
  const untracked = tracks
    .filter(
      ({ code, source }) => ['program', 'statements'].includes(code) && source?.tree === undefined,
    )
    .map(
      ({ subject }) =>
        `The result of ${subject} has no fingerprint of the project, so a later change to another file is not noticed`,
    );
  return [...unlisted.map(sentenceOf), ...new Set([...untracked, ...notChecked])];
}
