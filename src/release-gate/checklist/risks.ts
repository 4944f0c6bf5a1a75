/** The findings that need a fix or a waiver. */
import {
  risksOfPoint,
  type Checklist,
  type GateFinding,
  type PointResult,
  type Risk,
  type SourceResult,
} from '../model/checklist.ts';
import { listOf } from '../../base/domain/amount.ts';
import { groupBy, mergeBy } from '../../base/domain/group-by.ts';
import type { ServiceEvidence } from './evidence.ts';
import { unlistedFindings } from './sources.ts';
import { toleratedResult, trackResult } from './track-result.ts';
import { isOnOwnServers, type CaseTrack } from './tracks.ts';
import { waiverFlaw } from '../model/signed-text.ts';
import { finding, waiverOf, waiversOf } from './waivers.ts';

/**
 * Tolerated violations come first, because the page opens with only a few risks.
 * @param uncounted current results that decide no point. A violation in them is still a risk.
 */
export function risksOf(
  checklist: Checklist,
  points: readonly PointResult[],
  tracks: Readonly<Record<'deciding' | 'uncounted', readonly CaseTrack[]>>,
  evidence: ServiceEvidence,
): readonly Risk[] {
  const others = [
    ...[...tracks.deciding, ...tracks.uncounted]
      .filter(({ outdated }) => outdated === undefined)
      .flatMap((track) => toleratedResult(track) ?? []),
    ...runRisks(tracks.deciding, points),
    ...unlistedFindings(checklist, evidence),
  ];
  const all = [
    ...points.flatMap((point) =>
      risksOfPoint(point).map((result) => ({ result, at: [point.number] })),
    ),
    ...others.map((result) => ({ result, at: [] })),
  ].flatMap(({ result, at }) => (result.findings ?? []).map((found) => ({ found, result, at })));
  return mergeBy(
    all,
    ({ found }) => `${found.id} ${found.scope}`,
    ({ found, result }, same) =>
      riskOf(found, result, [...new Set(same.flatMap(({ at }) => at))], evidence),
  ).sort((a, b) => Number(b.violation !== undefined) - Number(a.violation !== undefined));
}

function riskOf(
  found: GateFinding,
  { source, title, state, text }: SourceResult,
  points: readonly number[],
  evidence: ServiceEvidence,
): Risk {
  const waiver = waiverOf(found, evidence);
  const [latest] = waiversOf(found, evidence);
  const note = waiver
    ? `waived until ${waiver.expires} by ${waiver.owner}: "${waiver.reason}"`
    : latest && waiverFlaw(latest, evidence.nowMs);
  const words = [
    ...(points.length === 0
      ? []
      : [`Question${points.length > 1 ? 's' : ''} ${points.join(', ')}`]),
    title === undefined ? source : `${source} (${title})`,
    ...(state === 'unknown' ? ['unknown'] : []),
    note === undefined ? text : `${text}; ${note}`,
  ];
  return { ...found, text: words.join(': '), points, waiver };
}

function runRisks(
  tracks: readonly CaseTrack[],
  points: readonly PointResult[],
): readonly SourceResult[] {
  const shown = new Set(points.flatMap(({ sources }) => sources.map(({ text }) => text)));
  const unsettled = tracks
    .filter(
      (track) =>
        track.outcome === 'failed' || (track.outcome !== 'passed' && isOnOwnServers(track)),
    )
    .map((track) => ({
      ...trackResult(track),
      findings: [finding('unsettled-run', track.subject)],
    }))
    .filter(({ text }) => !shown.has(text));
  return [...unsettled, ...tracks.flatMap(blindSpots), ...limitRisks(tracks)];
}

/** One for each program, so that one waiver covers all faults that a limit has cut short. */
function limitRisks(tracks: readonly CaseTrack[]): readonly SourceResult[] {
  const limited = tracks.filter(({ isLimited, outcome }) => isLimited && outcome === 'passed');
  return [...groupBy(limited, ({ subject }) => subject)].map(([subject, own]) => ({
    source: `test ${subject}`,
    state: 'risk',
    text: `a limit left out orderings of ${listOf(own.map(({ fault = '' }) => fault))}`,
    findings: [finding('untested-orderings', subject)],
  }));
}

function blindSpots({ subject, code, source, result }: CaseTrack): readonly SourceResult[] {
  const isUntracked = ['program', 'statements'].includes(code) && source?.tree === undefined;
  const risk = (id: 'unobserved' | 'no-fingerprint', text: string): SourceResult => ({
    source: `Not checked in ${subject}`,
    state: 'risk',
    text,
    findings: [finding(id, subject)],
  });
  return [
    ...(result.notChecked.length > 0 ? [risk('unobserved', result.notChecked.join('; '))] : []),
    ...(isUntracked ? [risk('no-fingerprint', 'later changes to the files of the project')] : []),
  ];
}
