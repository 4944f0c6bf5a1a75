/** What the checklist shows besides its points. No failure in the evidence is left out. */
import {
  risksOfPoint,
  type Checklist,
  type ChecklistReport,
  type PointResult,
  type Signature,
  type SourceResult,
} from '../../domain/audit/checklist.ts';
import { groupBy } from '../../domain/group-by.ts';
import { coverageRows } from '../../domain/result/coverage.ts';
import { caseServersText } from '../../domain/result/result.ts';
import { auditCounts, auditedServers, newestAudits, type ServiceEvidence } from './evidence.ts';
import { answerResult, auditsWith } from './sources.ts';
import { trackResult } from './track-result.ts';
import { decidingTracks, isOnOwnServers, type CaseTrack } from './tracks.ts';
import { severities } from '../../domain/audit/audit-report.ts';
import { pointIds } from '../../domain/audit/point-ids.ts';

type Overview = Pick<
  ChecklistReport,
  'lockServices' | 'servers' | 'coverage' | 'risks' | 'notCounted' | 'signatures'
>;

export function overviewOf(
  checklist: Checklist,
  points: readonly PointResult[],
  evidence: ServiceEvidence,
): Overview {
  const all = decidingTracks(evidence, checklist.points.get('fault-tests')?.maxAgeMs ?? 0);
  const tracks = all.filter(({ standing }) => standing !== 'other-system');
  const own = tracks.filter(
    ({ code, outdated, outcome }) =>
      code !== 'example' && (outdated === undefined || outcome === 'failed'),
  );
  const audits = newestAudits(evidence.audits);
  const counted = audits.filter((audit) => auditCounts(audit, evidence));
  const servers = [...counted.map(auditedServers), ...own.map((track) => track.servers)];
  return {
    lockServices: evidence.services,
    servers: [...new Set(servers.map(caseServersText))],
    coverage: coverageRows(
      own.flatMap(({ cases, result }) =>
        cases.map((one) => ({ ...one, problems: [...one.problems, ...result.problems] })),
      ),
    ),
    risks: [
      ...pointRisks(points, false),
      ...runRisks(tracks, points),
      ...auditFindings(checklist, evidence),
      ...pointRisks(points, true),
    ],
    notCounted: [
      ...audits
        .filter((audit) => !counted.includes(audit))
        .map(
          (audit) =>
            `The audit of ${caseServersText(auditedServers(audit))} is not of your lock service.`,
        ),
      ...otherSystems(all),
    ],
    signatures: signaturesOf(checklist, evidence.nowMs),
  };
}

const sentenceOf = ({ source, text }: SourceResult): string => `${source}: ${text}`;

/** The risks of the code come before those of the audit, because the page opens with only a few. */
function pointRisks(points: readonly PointResult[], areChecks: boolean): readonly string[] {
  const risks = points
    .flatMap((point) => risksOfPoint(point).map((one) => ({ ...one, number: point.number })))
    .filter(({ source }) => source.startsWith('check ') === areChecks);
  return [...groupBy(risks, sentenceOf)].map(
    ([text, same]) =>
      `${same.length > 1 ? 'Points' : 'Point'} ${same.map(({ number }) => number).join(', ')}: ${text}`,
  );
}

/** The failed checks that no point lists, and every waiver. */
function auditFindings({ points }: Checklist, evidence: ServiceEvidence): readonly string[] {
  const listed = new Set([...points.values()].flatMap(({ checks }) => checks));
  const ids = new Set(evidence.audits.flatMap(({ checks }) => checks.map(({ id }) => id)));
  return [...ids]
    .flatMap((id) =>
      auditsWith(id, evidence).flatMap(({ checks }) => checks.filter((one) => one.id === id)),
    )
    .filter(({ id, state }) => state === 'waived' || (state === 'fail' && !listed.has(id)))
    .sort((a, b) => severities.indexOf(b.severity) - severities.indexOf(a.severity))
    .map(
      ({ id, severity, state, text }) =>
        `Audit check ${id}${state === 'fail' ? ' failed' : ''} (severity ${severity}): ${text}`,
    );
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
    .filter(({ code, source }) => code === 'program' && source?.tree === undefined)
    .map(
      ({ subject }) =>
        `${subject} was tested outside a Git repository, so a later change to a module that it imports is not noticed`,
    );
  return [...unlisted.map(sentenceOf), ...new Set([...untracked, ...notChecked])];
}

function otherSystems(tracks: readonly CaseTrack[]): readonly string[] {
  const others = tracks.filter(({ standing }) => standing === 'other-system');
  const groups = groupBy(
    others,
    ({ subject, servers }) => `${subject} on ${caseServersText(servers)}`,
  );
  return [...groups].map(([name, group]) => {
    const failed = group.find(({ outcome }) => outcome === 'failed');
    return `${name} used another lock system${failed ? `, and failed in run ${failed.result.runId}` : ''}.`;
  });
}

function signaturesOf({ points }: Checklist, nowMs: number): readonly Signature[] {
  const signatures = new Map<string, Signature>();
  for (const [at, id] of pointIds.entries()) {
    const answer = points.get(id)?.answer;
    if (answer === undefined || answerResult(answer, nowMs).state === 'missing') continue;
    const { who, when, expires } = answer;
    const key = `${when} ${expires} ${who}`;
    signatures.set(key, {
      who,
      when,
      expires,
      points: [...(signatures.get(key)?.points ?? []), at + 1],
    });
  }
  return [...signatures.values()];
}
