/** The short form of a release plan: what is known, what is lost, and what objects. */
import { amount } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { valueOf } from '../../base/domain/known.ts';
import { selfWaitNote } from '../../locks/model/diagnosis.ts';
import type { Waiters } from '../../locks/model/holder.ts';
import { hasJobEnded } from '../../locks/model/job.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import { evidenceAfter, periodWords, seemsAlive, seemsDead } from '../../locks/model/liveness.ts';
import { watchedLease } from '../../locks/model/lock-now.ts';
import { mayBeData, type LockDetail } from '../../locks/model/lock.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import { hang } from '../../base/platform/terminal/width.ts';
import { chainLines } from './chain.ts';
import {
  changeLines,
  effectLines,
  jobLines,
  type ShownGuard,
  type ShownPlan,
} from './release-plan.ts';
import { briefVerdict, isSignOfLife } from './release-verdict.ts';
import { requestLines } from './requests.ts';
import { heldSentence, renewedSentence, waitSentence } from './times.ts';
import { waitersWord } from './words.ts';
import type { ChainLink } from '../../locks/model/holder.ts';

export interface BriefPlan extends ShownPlan {
  readonly detail: LockDetail;
  readonly sample: RenewalSample | undefined;
  /** What the options and the context add to the release. */
  readonly additions: readonly string[];
}

/** Whatever every release of this kind has is left to `planLines`. */
export function briefPlanLines(plan: BriefPlan, paint: Paint): readonly string[] {
  const { lock, holders, server, executing, columns, routineWarnings = [] } = plan;
  const verb = executing ? 'Release' : 'Plan to release';
  const warnings = plan.warnings.filter((text) => !routineWarnings.includes(text));
  const paragraph = (sentences: readonly string[]): string => sentences.map(sentence).join(' ');
  const body = [
    ...jobLines(plan),
    paragraph(lockFacts(plan)),
    ...requestLines(plan.detail.requests, maxListed).map((line) => `${line}.`),
    paragraph([...holderFacts(plan), ...doubts(plan), ...undoFacts(plan)]),
    ...changes(plan),
    ...[...plan.additions, ...warnings].map((text) => sentence(text)),
  ];
  return [
    ...hang(`${verb} ${paint.heading(lock)} (owner ${holders}) on ${server}`, 2, columns),
    ...body.flatMap((line) => (line === '' ? [] : hang(`  ${line}`, 2, columns))),
    ...chainLines(notableChain(plan)).flatMap((line) => hang(`    ${line}`, 8, columns)),
    ...briefVerdict({ ...plan, guards: plan.guards.filter((one) => !isDoubt(one)) }, paint),
  ];
}

/** The sessions that wait for a named lock are only counted. */
function notableChain({ detail, chain = [] }: BriefPlan): readonly ChainLink[] {
  const isBlocker = detail.identity?.isTransaction === true || detail.blockedBy !== undefined;
  return isBlocker || chain.some(({ depth }) => depth > 1) ? chain : [];
}

/** Only a plain first word gets a capital letter. */
function sentence(text: string): string {
  return `${text.replace(/^(?!etcd )[a-z](?=[a-z]*:? )/, (first) => first.toUpperCase())}.`;
}

function lockFacts({ detail, sample }: BriefPlan): readonly string[] {
  const claim = detail.notes.find(({ code }) => code === 'old-claim' || code === 'recent-claim');
  if (claim !== undefined) return [claim.text];
  const held = heldSentence(detail);
  return [
    held === undefined ? [] : `held ${held}`,
    expiryFact(detail) ?? [],
    renewalFact(detail, sample) ?? [],
    waitersFact(detail.waiters),
    waitSentence(detail) ?? [],
    selfWaitNote(detail)?.text ?? [],
  ].flat();
}

function waitersFact(waiters: Waiters): string {
  if (waiters.kind !== 'unknown') return `waiters: ${waitersWord(waiters)}`;
  if (waiters.demand === undefined) return 'waiters: unknown';
  return [`waiters: ${waitersWord(waiters)}`, waiters.remedy ?? []].flat().join('; ');
}

function expiryFact(detail: LockDetail): string | undefined {
  const lease = watchedLease(detail);
  if (lease.kind === 'never') return 'never expires';
  if (lease.kind !== 'ttl') return undefined;
  return lease.ttlMs > 0 ? `expires in ${formatDuration(lease.ttlMs)}` : 'its lease has ended';
}

/** A renewal during the observation is left to the guard that objects to it. */
function renewalFact(detail: LockDetail, sample: RenewalSample | undefined): string | undefined {
  const recorded = detail.recorded?.grant?.renewals && renewedSentence(detail);
  if (recorded !== undefined) return `renewed ${recorded}`;
  const isSilent = sample?.outcome === 'not-renewed' && sample.lastRenewal === undefined;
  return isSilent ? `no renewal ${periodWords(sample.windowMs)}` : undefined;
}

/** The facts about the lock already have these times. */
const timeEvidence: readonly string[] = ['idle-time', 'lease'];

function holderFacts({
  detail,
  sample,
  job,
  refusedBy,
  unverified = [],
}: BriefPlan): readonly string[] {
  if (hasJobEnded(job)) return [];
  if (valueOf(detail.holders)?.length === 0) return [];
  if (seemsAlive(detail, sample) || refusedBy.some(isSignOfLife)) return [];
  const findings = evidenceAfter(detail, sample)
    .filter(({ name, points }) => points !== 'none' || !timeEvidence.includes(name))
    .flatMap(({ finding }) => valueOf(finding) ?? []);
  const because = findings.length === 0 ? '' : `: ${findings.join('; ')}`;
  if (seemsDead(detail, sample)) return [`the holder seems to have stopped${because}`];
  const isOpen = unverified.some(({ settledBy }) => settledBy !== undefined);
  return isOpen ? [`the holder may still be running${because}`] : [];
}

/** No server can settle it, so it is one sentence instead of a guard's line. */
function isDoubt({ name, state }: ShownGuard): boolean {
  return name === 'same-grant' && state === 'warn';
}

function doubts({ detail, row, guards }: BriefPlan): readonly string[] {
  return [
    ...(mayBeData(detail) && row === undefined ? ['this may be application data'] : []),
    ...guards.filter(isDoubt).map(({ text }) => text),
  ];
}

function undoFacts({ undo, deletes }: BriefPlan): readonly string[] {
  if (deletes.length === 0) return [];
  return [undo?.can === true ? 'you can undo this' : 'you cannot undo this'];
}

const maxListed = 3;

/** The heading has already said that the lock's own record is deleted. */
function changes(plan: BriefPlan): readonly string[] {
  const { deletes, row, endsSession, afterwards, effects } = plan;
  const then = afterwards === undefined ? [] : [`Then would ${afterwards}.`];
  if (row !== undefined || endsSession === true || deletes.some((one) => one.writes !== undefined))
    return [...changeLines({ ...plan, undo: undefined }, true), ...then];
  const records = deletes.map(({ record }) => record);
  const more = records.length > maxListed ? ', …' : '';
  const all = `Would delete ${amount(records.length, 'record')}: ${records.slice(0, maxListed).join(', ')}${more}`;
  return [...(records.length > 1 ? [all] : []), ...effectLines(effects), ...then];
}
