/** The runs and tests of `checklist --collect`, and the servers of each. */
import { existsSync } from 'node:fs';
import {
  gatedFiles,
  shortestMaxAgeMs,
  staleText,
  standingOf,
  type SavedEvidence,
  type ServiceEvidence,
  type SubjectFile,
} from '../../checklist/evidence.ts';
import {
  allTracks,
  decidingTracks,
  hasRun,
  isDropped,
  isResultOf,
  type CaseTrack,
} from '../../checklist/tracks.ts';
import {
  faultsToExplore,
  faultsToTest,
  isScenarioCollected,
  sampleTrials,
} from '../../checklist/wanted.ts';
import { lockRecordsOf } from '../../checklist/observed.ts';
import { faultsToShow } from '../../checklist/rules.ts';
import type { TrialLogHeader } from '../../../chaos/store/trial-log.ts';
import type { Checklist } from '../../model/checklist.ts';
import { isServerFault, runsInLab, traitsOf } from '../../../chaos/fault-table/table.ts';
import { lockChannel } from '../../../chaos/model/app-report.ts';
import { isSameService } from '../../../base/domain/provenance.ts';
import type { CollectingServers } from './collect-audit.ts';
import type { ChecklistOptions } from './options.ts';
import { exitCodes, type ExitCode } from '../../../base/domain/errors.ts';

export interface CollectSubject extends Pick<
  SubjectFile,
  'name' | 'file' | 'isApplication' | 'faults'
> {
  readonly column?: string | undefined;
  /** The checklist lists this scenario, which may be about the servers themselves. */
  readonly isListed?: boolean;
}

/** One `run` or `test`. */
export interface CollectStep {
  /** Otherwise, it uses the servers of the command line. */
  readonly isInLab: boolean;
  readonly faults?: readonly string[];
  readonly trials?: readonly string[];
  /** How many trials on the team's servers may follow. */
  readonly laterTrials?: number;
  /** It runs only the baselines, in which the program takes its lock. */
  readonly isForAudit?: true;
}

export interface Collection {
  readonly checklist: Checklist;
  readonly servers: CollectingServers;
  readonly options: ChecklistOptions;
  /** It is read again after each step. */
  evidence: ServiceEvidence;
}

export function subjectsOf({
  checklist,
  servers,
  evidence,
}: Collection): readonly CollectSubject[] {
  const { identify, files } = evidence;
  const fits = (kind: string): boolean =>
    [undefined, identify(servers.kind ?? '')?.system].includes(identify(kind)?.system);
  const own = gatedFiles({ ...evidence, services: [{ system: servers.kind ?? '' }] });
  const listed = [...new Set([...checklist.points.values()].flatMap(({ scenarios }) => scenarios))]
    .map((named) => named.split('@'))
    .map(([name = '', column]) => ({
      name,
      column,
      file: scenarioArgument(name, files),
      isApplication: false,
      isListed: true,
    }))
    .filter(({ column = '' }) => fits(column));
  return [...own.filter(({ file }) => !listed.some((one) => one.file === file)), ...listed];
}

/** The team's own file takes precedence over a built-in scenario. */
function scenarioArgument(name: string, known: SavedEvidence['files']): string {
  const own = known.find((one) => one.name === name && !one.isApplication);
  if (own !== undefined) return own.file;
  const files = [`scenarios/${name}`, `./${name}`].flatMap((path) => [
    `${path}.yaml`,
    `${path}.yml`,
  ]);
  return files.find((file) => existsSync(file)) ?? (name.startsWith('-') ? `./${name}` : name);
}

/** Each step is planned from the results of those before it. */
export function stepsOf(subject: CollectSubject, collection: Collection): Iterable<CollectStep> {
  const steps = subject.isApplication ? testSteps : scenarioSteps;
  return steps(subject, collection, exploresInLab(collection.options));
}

/** After a step without a verdict: whether this code has never started in the lab, and other servers were chosen. */
export function isUnfitForLab(
  subject: CollectSubject,
  { isInLab }: CollectStep,
  collection: Collection,
): boolean {
  if (!isInLab || collection.servers.place !== 'live') return false;
  return !tracksOf(subject, collection).some(
    (track) => track.servers.place === 'lab' && track.outdated === undefined && hasRun(track),
  );
}

/** A copy is temporary anyway, and the database of a lease table has data that the lab would lack. */
function exploresInLab({ compose, allowWrites = [] }: ChecklistOptions): boolean {
  return compose === undefined && !allowWrites.includes(lockChannel);
}

function* testSteps(
  subject: CollectSubject,
  collection: Collection,
  isInLab: boolean,
): Iterable<CollectStep> {
  const { servers, options, evidence } = collection;
  const standing = standingOf(servers, evidence);
  const allowed = (options.allow ?? []).filter(
    (fault) => isServerFault(fault) && traitsOf(fault).test !== undefined,
  );
  const blocking = tracksOf(subject, collection, decidingTracks)
    .filter(needsAnotherTest)
    .flatMap(({ fault }) => fault ?? []);
  const explored = faultsToExplore(
    subject.faults,
    servers.target === undefined ? undefined : allowed,
  );
  // Live servers get one trial of a server fault, and never all of its schedules.
  const isLimited = isInLab || servers.place === 'live';
  const wanted = [...new Set([...explored, ...blocking])].filter((fault) =>
    isInLab ? runsInLab(fault) : !(isLimited && isServerFault(fault)),
  );
  const faults = faultsToTest(wanted, tracksOf(subject, collection), isInLab ? 'lab' : standing, {
    keepGoing: options.keepGoing === true,
    hasLimit: (options.maxPoints ?? options.maxPairs) !== undefined,
  });
  if (faults.length > 0) yield { isInLab, faults, laterTrials: isLimited ? allowed.length : 0 };
  else if (hasUnseenLock(subject, collection))
    yield { isInLab, faults: ['pause'], isForAudit: true };
  const trials = isLimited ? sampleTrials(allowed, tracksOf(subject, collection), standing) : [];
  if (trials.length > 0) yield { isInLab: false, trials };
}

/** Only the tests of a collection save their locks, and the audit needs one if the servers have none. */
function hasUnseenLock(subject: CollectSubject, collection: Collection): boolean {
  const { evidence, options } = collection;
  const file = evidence.files.find((one) => one.file === subject.file);
  if (options.lab === true || file === undefined || lockRecordsOf(file, evidence)) return false;
  const passed = tracksOf(subject, collection, decidingTracks).some(
    ({ fault, outcome, servers }) =>
      fault === 'pause' && outcome === 'passed' && servers.place !== 'live',
  );
  return passed && evidence.audits.some(({ checks }) => checks.some(({ sawNoLock }) => sawNoLock));
}

/** An inconclusive fault that a changed file no longer lists is dropped, as its hint promises. */
function needsAnotherTest(track: CaseTrack): boolean {
  const { outcome, outdated, isPartial } = track;
  if (outcome === 'passed') return isPartial || outdated !== undefined;
  return !isDropped(track);
}

/** A scenario injects each fault once, so it can run on the team's servers as a whole. */
function* scenarioSteps(
  subject: CollectSubject,
  collection: Collection,
  hasLab: boolean,
): Iterable<CollectStep> {
  const { servers, options, evidence } = collection;
  const { allow = [], lab = false } = options;
  const mayUseLab = subject.isListed !== true && hasLab;
  const usesChosen = !mayUseLab || allow.length > 0;
  if (
    usesChosen &&
    !isScenarioCollected(tracksOf(subject, collection), standingOf(servers, evidence), allow)
  )
    yield { isInLab: lab };
  const failovers = faultsToShow(['failover']).filter(runsInLab);
  if (!mayUseLab || failovers.some((fault) => allow.includes(fault))) return;
  if (!isScenarioCollected(tracksOf(subject, collection), 'lab', failovers))
    yield { isInLab: true };
}

/** The results of the subject's file and column, without those of some third cluster. */
function tracksOf(
  subject: CollectSubject,
  { checklist, servers, evidence }: Collection,
  select = allTracks,
): readonly CaseTrack[] {
  const isElsewhere = ({ standing, servers: { target = '' } }: CaseTrack): boolean =>
    standing === 'other-system' ||
    (standing === 'other-servers' &&
      servers.place === 'live' &&
      !isSameService(target, servers.target ?? ''));
  return select(evidence, shortestMaxAgeMs(checklist)).filter(
    (track) =>
      track.subject === subject.name &&
      (track.code === 'program') === subject.isApplication &&
      !isElsewhere(track) &&
      evidence.files.every((file) => file.file !== subject.file || isResultOf(file, track)) &&
      track.cases.some(({ column }) => column === (subject.column ?? column)),
  );
}

/** Whether the saved trials of a run count for every point. */
export function hasCurrentTrials(
  { source, startedAt }: TrialLogHeader,
  { checklist, evidence }: Collection,
): boolean {
  const tooOld = staleText(startedAt, shortestMaxAgeMs(checklist), evidence.nowMs);
  const { changeSince, codeChangeSince = changeSince } = evidence;
  return tooOld === undefined && codeChangeSince(source) === undefined;
}

/** If so, no further fault may be injected. The exit code of a violation hides a failed undo. */
export function leftFault(code: ExitCode, before: SavedEvidence, after: SavedEvidence): boolean {
  const known = new Set(before.results.map(({ runId }) => runId));
  const added = after.results.filter(({ runId }) => !known.has(runId));
  return code === exitCodes.undo || added.some(({ cleanup }) => cleanup !== 'done');
}
