/** Whether the tests of each program produced what a point requires, and what to do if they did not. */
import { groupBy } from '../../base/domain/group-by.ts';
import { runsInLab } from '../../chaos/fault-table/table.ts';
import type { Circumstance } from '../../chaos/fault-table/traits.ts';
import type { Omission } from '../../chaos/result/result.ts';
import type { SourceResult } from '../model/checklist.ts';
import { faultsToShow, ruleOf, type PointRule } from './rules.ts';
import { needFor, stoppedAtViolation } from './track-result.ts';
import { endedAtViolation, trackName, type CaseTrack } from './tracks.ts';
import { finding } from './waivers.ts';

export interface WeighedSource {
  readonly track: CaseTrack;
  readonly result: SourceResult;
}

export function shows({ circumstances }: CaseTrack, wanted: Circumstance | undefined): boolean {
  return circumstances.some((one) => one === wanted);
}

export function canAnswer(track: CaseTrack, { faults, shownBy }: PointRule): boolean {
  if (faults === undefined) return true;
  return track.fault === undefined ? shows(track, shownBy) : faults.includes(track.fault);
}

/**
 * Each program, and each set of statements, must cover a point by itself. If there is none, all
 * scenarios with written steps form one group.
 */
export function bySubject(own: readonly WeighedSource[]): readonly (readonly WeighedSource[])[] {
  const written = own.filter(({ track }) => track.fault === undefined);
  const generated = own.filter(({ track }) => track.fault !== undefined);
  const subjects = [
    ...groupBy(generated, ({ track }) => `${track.code} ${track.subject}`).values(),
  ];
  return subjects.length === 0 ? [written] : subjects;
}

export function uncovered(own: readonly WeighedSource[], rule: PointRule): readonly SourceResult[] {
  return bySubject(own).flatMap((group): readonly SourceResult[] => {
    const answers = group.filter(
      ({ track, result }) => canAnswer(track, rule) && result.state !== 'idle',
    );
    const lacking = (rule.requires ?? []).filter(
      (one) => !answers.some(({ track }) => shows(track, one)),
    );
    const [first, ...more] = group.map(({ track }) => track);
    const isOpen = answers.some(
      (one) => one.result.state === 'missing' || one.track.problems.length > 0,
    );
    if (first === undefined || isOpen) return [];
    const excused = lacking.map((one) => inapplicable(answers, one));
    const gaps = lacking.filter((_, at) => excused[at] === undefined);
    return [
      ...excused.filter((one) => one !== undefined),
      ...(gaps.length === 0 ? [] : [gapOf(first, [first, ...more], gaps)]),
    ];
  });
}

/** It supports the point, because a passed test has shown that the code never does what could fail it. */
function inapplicable(
  answers: readonly WeighedSource[],
  wanted: Circumstance,
): SourceResult | undefined {
  const [shown] = answers.flatMap(({ track, result }) => {
    const evidence = track.inapplicable?.[wanted];
    const isPassed = ['ok', 'tolerated'].includes(result.state);
    return isPassed && evidence !== undefined ? { track, evidence } : [];
  });
  if (shown === undefined) return undefined;
  const source = trackName({ ...shown.track, fault: wanted });
  return { source, state: 'ok', text: `does not apply: ${shown.evidence}` };
}

/**
 * A test that can run is missing. A fault that cannot run, or did not produce the circumstance, is a risk.
 * @param tracks those of one subject, which can come from several tests
 */
function gapOf(
  first: CaseTrack,
  tracks: readonly CaseTrack[],
  lacking: readonly Circumstance[],
): SourceResult {
  const names = lacking.join(', ');
  const findings = lacking.map((one) => finding('untested-fault', first.subject, one));
  if (first.fault === undefined) {
    const text = `no run of your own code covers ${names}`;
    return { source: 'coverage of the runs', state: 'unknown', text, findings };
  }
  const source = trackName({ ...first, fault: names });
  if (first.outdated === undefined && endedAtViolation(first.result))
    return { source, ...stoppedAtViolation };
  const faults = faultsToShow(lacking);
  const ran = tracks.find(
    ({ fault = '', isPartial, isLimited }) => faults.includes(fault) && (!isPartial || isLimited),
  );
  if (ran?.verdicts.some(({ isDeclared }) => isDeclared) === false) {
    const text = `no invariant checks the data under ${ran.fault ?? ''}; add one, or add that fault to "under" of serial`;
    return { source, state: 'missing', text };
  }
  if (ran !== undefined) {
    const text = 'not tested: it did not occur while an invariant was checked';
    return { source, state: 'unknown', text, findings };
  }
  const gap = skippedGap(first, tracks, faults);
  return { source, ...gap, ...(gap.state === 'unknown' && { findings }) };
}

function skippedGap(
  first: CaseTrack,
  tracks: readonly CaseTrack[],
  faults: readonly string[],
): Omit<SourceResult, 'source'> {
  const faultOf = ({ name }: Omission): string => name.replace(`${first.subject}.`, '');
  const skipped = tracks
    .flatMap(({ result }) => result.omissions)
    .filter((one) => faults.includes(faultOf(one)));
  // The lab needs no permission.
  const forbidden = skipped.find(
    (one) =>
      runsInLab(faultOf(one)) &&
      skipped.every(({ name, lacksPermission }) => name !== one.name || lacksPermission === true),
  );
  const omission = forbidden ?? skipped[0];
  if (omission === undefined) return { state: 'missing', ...untriedGap(first, faults) };
  const text = `not tested: ${omission.name} was skipped: ${omission.reason}`;
  return forbidden ? { state: 'missing', text, need: needFor(first) } : { state: 'unknown', text };
}

/** A scenario chooses its own faults, so the user must edit its file to add a fault. */
function untriedGap(
  track: CaseTrack,
  faults: readonly string[],
): Omit<SourceResult, 'source' | 'state'> {
  if (track.code === 'program')
    return { text: 'no saved result', absent: true, need: needFor(track) };
  const file = track.source?.paths[0] ?? 'the scenario';
  return {
    text: `not tested: add ${faults.filter(runsInLab).join(' or ')} to "faults" in ${file}`,
  };
}

/** If no failover can be tested anywhere, the waiver of that also covers the deployment. */
export function deploymentRisks(own: readonly WeighedSource[]): readonly SourceResult[] {
  return bySubject(own).flatMap((group): readonly SourceResult[] => {
    const isShown = group.some(
      ({ track, result }) =>
        track.standing === 'deployment' && result.state !== 'idle' && shows(track, 'failover'),
    );
    const subject = group[0]?.track.subject;
    if (isShown || subject === undefined) return [];
    const [gap] = uncovered(group, { ...ruleOf('failover'), requires: ['failover'] });
    if (gap?.findings !== undefined) return [{ ...gap, state: 'risk' }];
    const text = `${subject} was not tested in a failover of your own servers or Compose file`;
    const next =
      'fencepost checklist --collect, with --compose FILE, or with --context NAME and --allow';
    const findings = [finding('untested-deployment', subject)];
    return [{ source: 'the deployment', state: 'risk', text, next, findings }];
  });
}
