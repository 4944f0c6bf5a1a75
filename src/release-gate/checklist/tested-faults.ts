/** What ran where, and what did not run. */
import type { SourceResult, TestedFaults, UntestedFile } from '../model/checklist.ts';
import { appFaultNames, runsInLab, defaultStatementFaults } from '../../chaos/fault-table/table.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { caseServersText } from '../../chaos/result/result.ts';
import { allFaults } from '../../chaos/model/app-faults.ts';
import { gatedFiles, type ServiceEvidence } from './evidence.ts';
import { isResultOf, type CaseTrack } from './tracks.ts';

function isConclusive({ outcome, outdated, fault }: CaseTrack): boolean {
  return fault !== undefined && outdated === undefined && ['passed', 'failed'].includes(outcome);
}

export function testedFaults(tracks: readonly CaseTrack[]): readonly TestedFaults[] {
  const rows = new Map<string, TestedFaults>();
  for (const track of tracks.filter(isConclusive)) {
    const { subject, fault = '', isSample = false } = track;
    const place = { subject, servers: caseServersText(track.servers), isSample };
    const key = JSON.stringify(place);
    rows.set(key, { ...place, faults: [...(rows.get(key)?.faults ?? []), fault] });
  }
  return [...rows.values()];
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

/** The files without a current result. A signed answer does not take a file off this list. */
export function untestedFiles(
  tracks: readonly CaseTrack[],
  evidence: ServiceEvidence,
): readonly UntestedFile[] {
  const { files, examples = [] } = evidence;
  const gated = gatedFiles(files, evidence);
  const current = tracks.filter(
    ({ outdated, isSample }) => outdated === undefined && isSample !== true,
  );
  const own = files
    .filter((file) => !current.some((track) => isResultOf(file, track)))
    .map((one) => ({
      file: one.file,
      reason: gated.includes(one)
        ? 'it has no current result'
        : `it is for ${one.kinds.join(' or ')}, so it needs a checklist for that lock system`,
    }));
  const unlisted = examples
    .filter(
      ({ name }) => !current.some(({ subject, code }) => subject === name && code === 'example'),
    )
    .map(({ file }) => ({
      file,
      reason: 'it does not run your code; to collect it, list it in `scenarios` of a point',
    }));
  return [...own, ...unlisted];
}

export function isProgramUntested(tracks: readonly CaseTrack[]): boolean {
  const kinds = new Set(tracks.map(({ code }) => code));
  return kinds.has('statements') && !kinds.has('program');
}

export function untestedRisks(
  tracks: readonly CaseTrack[],
  { files }: ServiceEvidence,
): readonly SourceResult[] {
  const listed = files.flatMap((file): readonly SourceResult[] => {
    const own = tracks.filter((track) => isResultOf(file, track));
    const missing = (file.faults ?? []).filter(
      (fault) => fault !== allFaults && !own.some((one) => one.fault === fault),
    );
    if (own.length === 0 || missing.length === 0) return [];
    return [
      {
        source: file.file,
        state: 'risk',
        text: `it lists ${missing.join(', ')}, which did not run`,
      },
    ];
  });
  if (!isProgramUntested(tracks)) return listed;
  const text =
    'it was not run, so its queries and migrations may differ from the tested statements';
  return [{ source: 'the program', state: 'risk', text }, ...listed];
}
