/** What the checklist shows besides its points. No failure in the evidence is left out. */
import type {
  Checklist,
  ChecklistReport,
  PointResult,
  Signature,
  SourceResult,
} from '../model/checklist.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { coverageRows } from '../../chaos/result/coverage.ts';
import { caseServersText, type CaseServers, type ChaosResult } from '../../chaos/result/result.ts';
import { invariantResults, leadingResults } from '../../chaos/result/invariant-results.ts';
import { auditCounts, auditedServers, newestAudits, type ServiceEvidence } from './evidence.ts';
import { answerResult } from './sources.ts';
import { risksOf } from './risks.ts';
import { isProgramUntested, testedFaults, untestedFaults, untestedFiles } from './tested-faults.ts';
import type { CaseTrack } from './tracks.ts';
import { pointIds } from '../../locks/model/audit/point-ids.ts';

type Overview = Omit<ChecklistReport, 'service' | 'file' | 'at' | 'verdict' | 'decisions'>;

export function overviewOf(
  checklist: Checklist,
  points: readonly PointResult[],
  all: readonly CaseTrack[],
  evidence: ServiceEvidence,
): Overview {
  const tracks = all.filter(({ standing }) => standing !== 'other-system');
  const own = tracks.filter(
    ({ code, outdated, outcome }) =>
      code !== 'example' && (outdated === undefined || outcome === 'failed'),
  );
  const audits = newestAudits(evidence.audits);
  const counted = audits.filter((audit) => auditCounts(audit, evidence));
  const servers = [...counted.map(auditedServers), ...own.map((track) => track.servers)];
  const sawNoLock =
    counted.length > 0 && counted.every(({ checks }) => checks.some((one) => one.sawNoLock));
  const risks = risksOf(checklist, points, tracks, evidence);
  return {
    lockServices: evidence.services,
    servers: distinctServers(servers),
    invariantResults: leadingResults(invariantResults(own.map(evidenceOf))),
    coverage: coverageRows(
      own.flatMap(({ cases, result }) =>
        cases.map((one) => ({ ...one, problems: [...one.problems, ...result.problems] })),
      ),
    ),
    points: points.map((point) => ({
      ...point,
      sources: point.sources.map((source) => withTitle(source, evidence)),
      areRisksAccepted: risks.every(
        (risk) => risk.isAccepted || risk.points?.includes(point.id) !== true,
      ),
    })),
    risks: risks.map(({ text }) => text),
    acceptedRisks: risks.filter(({ isAccepted }) => isAccepted).map(({ text }) => text),
    isProgramUntested: isProgramUntested(tracks),
    ...(sawNoLock && { isAuditWithoutLocks: true }),
    tested: testedFaults(own),
    notTested: untestedFaults(own, evidence),
    untestedFiles: untestedFiles(tracks, evidence),
    notCounted: [
      ...audits
        .filter((audit) => !counted.includes(audit))
        .map(
          (audit) =>
            `The audit of ${caseServersText(auditedServers(audit))} is not of your lock service.`,
        ),
      ...counted
        .flatMap(({ otherFindings = [] }) => otherFindings)
        .map((text) => `A lock that your profile does not name: ${text}.`),
      ...otherSystems(all),
    ],
    signatures: signaturesOf(checklist, evidence.nowMs),
  };
}

/** A failure of outdated code still counts. The invariants that held in the same result become inconclusive. */
function evidenceOf({
  cases,
  result,
  outdated,
}: CaseTrack): Pick<ChaosResult, 'cases' | 'problems'> {
  return { cases, problems: result.problems.concat(outdated?.text ?? []) };
}

function withTitle(result: SourceResult, { audits }: ServiceEvidence): SourceResult {
  const title = audits
    .flatMap(({ checks }) => checks)
    .find((check) => check.title && result.source.startsWith(`check ${check.id} on `))?.title;
  return title === undefined ? result : { ...result, title };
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

/** Names each deployment once. An audit knows only the version of the lock service, and a test knows more. */
function distinctServers(servers: readonly CaseServers[]): readonly string[] {
  const byName = new Map<string, CaseServers>();
  for (const one of servers) {
    const name = caseServersText({ ...one, versions: [] });
    const versions = new Set([...(byName.get(name)?.versions ?? []), ...one.versions]);
    byName.set(name, { ...one, versions: [...versions] });
  }
  return [...byName.values()].map(caseServersText);
}
