/** What ran where, and what did not run. */
import type { SourceResult, TestedFaults, UntestedFile } from '../model/checklist.ts';
import { appFaultNames, runsInLab, defaultStatementFaults } from '../../chaos/fault-table/table.ts';
import { groupBy, mergeBy } from '../../base/domain/group-by.ts';
import { caseServersText } from '../../chaos/result/result.ts';
import { allFaults } from '../../chaos/model/app-faults.ts';
import {
  gatedFiles,
  hasApplicationFile,
  type ServiceEvidence,
  type SubjectFile,
} from './evidence.ts';
import { finding } from './waivers.ts';
import { isResultOf, type CaseTrack } from './tracks.ts';

function isConclusive({ outcome, outdated, fault, isPartial, isLimited }: CaseTrack): boolean {
  if (outcome === 'passed' && isPartial && isLimited !== true) return false;
  return fault !== undefined && outdated === undefined && ['passed', 'failed'].includes(outcome);
}

export function testedFaults(tracks: readonly CaseTrack[]): readonly TestedFaults[] {
  const placeOf = ({
    subject,
    servers,
    isSample = false,
  }: CaseTrack): Omit<TestedFaults, 'faults'> => ({
    subject,
    servers: caseServersText(servers),
    isSample,
  });
  return mergeBy(
    tracks.filter(isConclusive),
    (track) => JSON.stringify(placeOf(track)),
    (first, same) => ({ ...placeOf(first), faults: same.flatMap(({ fault }) => fault ?? []) }),
  );
}

/** The faults without a result, except those that the lock system cannot have, or that did not apply in the lab. */
export function untestedFaults(
  tracks: readonly CaseTrack[],
  { impossibleFaults }: ServiceEvidence,
): readonly string[] {
  return [...groupBy(tracks.filter(isConclusive), ({ subject }) => subject)].flatMap(
    ([subject, own]) => {
      const skipped = own
        .flatMap(({ servers, result }) => (servers.place === 'lab' ? result.omissions : []))
        .map(({ name }) => name.replace(`${subject}.`, ''))
        .filter(runsInLab);
      const all = own.some(({ code }) => code === 'program')
        ? appFaultNames
        : defaultStatementFaults;
      const isPossible = (fault: string): boolean =>
        own.some(({ servers }) => !impossibleFaults?.get(servers.kind ?? '')?.includes(fault));
      const untested = all
        .filter(isPossible)
        .filter((fault) => !skipped.includes(fault) && !own.some((one) => one.fault === fault));
      return untested.length === 0 ? [] : `${subject}: ${untested.join(', ')}`;
    },
  );
}

export const noResult = 'it has no current result';

/** Why a file gives the release no evidence, if so. The results of another lock system answer no point, but they count here. */
export function fileGap(
  file: SubjectFile,
  tracks: readonly CaseTrack[],
  evidence: ServiceEvidence,
): string | undefined {
  const isGated = gatedFiles(evidence).includes(file);
  const own = tracks.filter(
    (one) =>
      isResultOf(file, one) &&
      one.isSample !== true &&
      isGated === (one.standing !== 'other-system'),
  );
  const current = own.filter(({ outdated }) => outdated === undefined);
  if (!isGated && (current.length === 0 || own.some(({ outcome }) => outcome !== 'passed')))
    return `it is for ${file.kinds.join(' or ')}, and has no current pass; run: fencepost ${file.isApplication ? 'test' : 'run'} ${file.file} --lab`;
  if (current.length === 0) return noResult;
  const hasCheckedData = ({ outcome, verdicts }: CaseTrack): boolean =>
    outcome !== 'passed' || verdicts.some(({ isDeclared }) => isDeclared);
  return file.isApplication && !current.some(hasCheckedData)
    ? 'its test checked no data; add your business rule under `invariants`'
    : undefined;
}

export function untestedFiles(
  tracks: readonly CaseTrack[],
  evidence: ServiceEvidence,
): readonly UntestedFile[] {
  const { files, examples = [] } = evidence;
  const current = tracks.filter(
    ({ outdated, standing }) => outdated === undefined && standing !== 'other-system',
  );
  const own = files.flatMap((one) => {
    const reason = fileGap(one, tracks, evidence);
    return reason === undefined ? [] : { file: one.file, reason };
  });
  const unlisted = examples
    .filter(
      ({ name }) => !current.some(({ subject, code }) => subject === name && code === 'example'),
    )
    .map(({ file }) => ({
      file,
      reason: 'it does not run your code; to collect it, list it in `scenarios` of a question',
    }));
  return [...own, ...unlisted];
}

export function isProgramUntested(tracks: readonly CaseTrack[]): boolean {
  const kinds = new Set(tracks.map(({ code }) => code));
  return !kinds.has('program') && (kinds.has('statements') || !kinds.has('worker'));
}

export function untestedRisks(
  tracks: readonly CaseTrack[],
  evidence: ServiceEvidence,
): readonly SourceResult[] {
  const listed = evidence.files.flatMap((file): readonly SourceResult[] => {
    const own = tracks.filter((track) => isResultOf(file, track));
    const missing = (file.faults ?? []).filter(
      (fault) => fault !== allFaults && !own.some((one) => one.fault === fault),
    );
    // Without a current result, the file must be tested, and that may run these faults.
    if (own.every(({ outdated }) => outdated !== undefined) || missing.length === 0) return [];
    const text = `it lists ${missing.join(', ')}, which did not run`;
    const findings = missing.map((fault) => finding('untested-fault', file.name, fault));
    return [{ source: file.file, state: 'risk', text, findings }];
  });
  // An application file must be tested, so no waiver is offered for it.
  if (hasApplicationFile(evidence) || !isProgramUntested(tracks)) return listed;
  const [scope, why] = tracks.some(({ code }) => code === 'statements')
    ? ['statements-only', 'so its queries and migrations may differ from the tested statements']
    : ['no-test', 'because there is no application file'];
  const findings = [finding('untested-program', scope)];
  return [
    { source: 'the program', state: 'risk', text: `it was not run, ${why}`, findings },
    ...listed,
  ];
}
