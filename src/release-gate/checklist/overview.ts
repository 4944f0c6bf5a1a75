/** What the checklist shows besides its points. No failure in the evidence is left out. */
import type {
  Checklist,
  ChecklistReport,
  CoverageRow,
  PointResult,
  Signature,
} from '../model/checklist.ts';
import { groupBy, mergeBy } from '../../base/domain/group-by.ts';
import type { CoveredCode } from '../../base/domain/provenance.ts';
import { faultTitle } from '../../chaos/model/core.ts';
import { isContrary } from '../../chaos/result/outcome.ts';
import { caseServersText, type CaseServers, type ChaosResult } from '../../chaos/result/result.ts';
import { invariantResults, leadingResults } from '../../chaos/result/invariant-results.ts';
import { auditCounts, auditedServers, newestAudits, type ServiceEvidence } from './evidence.ts';
import { answerResult } from './sources.ts';
import { risksOf } from './risks.ts';
import { isProgramUntested, testedFaults, untestedFaults, untestedFiles } from './tested-faults.ts';
import { whereText } from './track-result.ts';
import { decidingTracks, isResultOf, uncountedTracks, type CaseTrack } from './tracks.ts';
import { pointIds } from '../../locks/model/audit/point-ids.ts';

type Overview = Omit<ChecklistReport, 'service' | 'file' | 'at' | 'verdict' | 'decisions'>;

export function overviewOf(
  checklist: Checklist,
  points: readonly PointResult[],
  evidence: ServiceEvidence,
): Overview {
  const maxAgeMs = checklist.points.get('fault-tests')?.maxAgeMs ?? 0;
  const all = decidingTracks(evidence, maxAgeMs);
  const uncounted = uncountedTracks(all, evidence, maxAgeMs);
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
  const ofFiles = all.filter(
    (track) => !tracks.includes(track) && evidence.files.some((file) => isResultOf(file, track)),
  );
  const sorted = { deciding: tracks, uncounted: [...uncounted, ...ofFiles] };
  const risks = risksOf(checklist, points, sorted, evidence);
  return {
    code: coveredCode(own, evidence),
    lockServices: evidence.services,
    servers: distinctServers(servers),
    invariantResults: leadingResults(invariantResults(own.map(evidenceOf))),
    coverage: coverageRows(own),
    points: points.map((point) => ({
      ...point,
      areRisksAccepted: risks.every((risk) => risk.waiver ?? !risk.points.includes(point.number)),
    })),
    findings: risks,
    risks: risks.map(({ text }) => text),
    acceptedRisks: risks.filter(({ waiver }) => waiver !== undefined).map(({ text }) => text),
    isProgramUntested: isProgramUntested(tracks),
    ...(sawNoLock && { isAuditWithoutLocks: true }),
    tested: testedFaults(own),
    notTested: untestedFaults(own, evidence),
    untestedFiles: untestedFiles(all, evidence),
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
      ...new Set(uncounted.map(uncountedText)),
    ],
    signatures: signaturesOf(checklist, evidence.nowMs),
  };
}

/** One for each project. The tracks are newest first. */
function coveredCode(
  tracks: readonly CaseTrack[],
  { coverageOf }: ServiceEvidence,
): readonly CoveredCode[] {
  const sources = tracks.flatMap(({ source, outdated }) => (source && !outdated ? source : []));
  return mergeBy(
    [...new Set(sources)].flatMap((source) => coverageOf?.(source) ?? []),
    ({ folder }) => folder,
    (first, same) => ({ ...first, outside: [...new Set(same.flatMap(({ outside }) => outside))] }),
  );
}

function coverageRows(tracks: readonly CaseTrack[]): readonly CoverageRow[] {
  const declared = invariantResults(tracks.map(evidenceOf)).filter(({ isDeclared }) => isDeclared);
  return [...groupBy(declared, ({ subject }) => subject)].flatMap(([subject, own]) => {
    const violations = tracks
      .filter((track) => track.subject === subject)
      .flatMap(({ verdicts }) => verdicts.filter(isContrary));
    return [...groupBy(own, ({ invariant }) => invariant)].map(([invariant, row]) => ({
      subject,
      invariant,
      finding: violations.find((one) => one.invariant === invariant)?.finding,
      results: Object.fromEntries(row.map(({ fault, result }) => [faultTitle(fault), result])),
    }));
  });
}

/** A failure of outdated code still counts. The invariants that held in the same result become inconclusive. */
function evidenceOf({
  cases,
  result,
  outdated,
}: CaseTrack): Pick<ChaosResult, 'cases' | 'problems'> {
  return { cases, problems: result.problems.concat(outdated?.text ?? []) };
}

function uncountedText(track: CaseTrack): string {
  const why =
    track.outcome === 'passed'
      ? 'ran only some trials (--only, --max-points or --fail-fast), so it answers no question'
      : `is ${track.outcome}, and another result decides`;
  return `The test of ${track.subject} ${whereText(track)} ${why}.`;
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
  const signed = pointIds.flatMap((id, at) => {
    const answer = points.get(id)?.answer;
    if (answer === undefined || answerResult(answer, nowMs).state === 'missing') return [];
    const { who, when, expires } = answer;
    return { signer: { who, when, expires }, number: at + 1 };
  });
  return mergeBy(
    signed,
    ({ signer }) => JSON.stringify(signer),
    ({ signer }, same) => ({ ...signer, points: same.map(({ number }) => number) }),
  );
}

/** Names each deployment once. An audit knows only the version of the lock service, and a test knows more. */
function distinctServers(servers: readonly CaseServers[]): readonly string[] {
  return mergeBy(
    servers,
    (one) => caseServersText({ ...one, versions: [] }),
    (first, same) =>
      caseServersText({ ...first, versions: [...new Set(same.flatMap((one) => one.versions))] }),
  );
}
