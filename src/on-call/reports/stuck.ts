/** Text about stuck locks: cures, undecided locks, and the clients that may be renewing a lock. */
import { amount, countWord } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { demandOf, type Waiters } from '../../locks/model/holder.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import {
  mayBeData,
  type LockDetail,
  type LockSnapshot,
  type Marker,
  isOtherRecord,
} from '../../locks/model/lock.ts';
import { isExtenderUnknown, standingRenewal, waiterMayRenew } from '../../locks/model/liveness.ts';
import { chainLines } from './chain.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import {
  jobEnded,
  jobSymptoms,
  needsAttention,
  usualForJobs,
} from '../../locks/model/diagnosis.ts';
import { isWanted } from '../../locks/model/demand.ts';
import { hasJobEnded, mayJobHaveEnded, type LockJob } from '../../locks/model/job.ts';
import type { StuckProof } from '../../locks/model/proof.ts';
import { jobJson, jobLine } from './job.ts';
import { renewingClients, type LockRequests } from '../../locks/model/requests.ts';
import { retryCell } from './requests.ts';
import { timesJson } from './times.ts';

export const undecidedReasons = {
  'not-observed': 'not observed',
  'long-lease':
    'the TTL is too long or unknown, so a short observation cannot show whether the holder is alive',
  'no-renewal-seen':
    'no renewal was seen, but none is known to be overdue; `show` observes for longer',
  'age-unknown':
    'the lease was renewed, but the hold time is unknown; `show --verbose` helps to find the client',
  'open-session': 'held by a session; the server cannot show whether its client is making progress',
  'too-many': 'too many locks to observe at once; use a narrower pattern',
  failed: 'the observation failed; `show` gives the reason',
} as const;

export type UndecidedCode = keyof typeof undecidedReasons;

export interface Undecided {
  readonly code: UndecidedCode;
  readonly reason: string;
  count: number;
  /** The first few. */
  readonly names: string[];
}

/** Why a lock has no row. `extended`: by its holder or a waiter. `ended`: it became free or changed hands. */
export type LockExplanation = 'live-job' | 'renewed' | 'extended' | 'expires-soon' | 'ended';
export type ExplainedCounts = Partial<Record<LockExplanation, number>>;

export interface StuckSummary {
  readonly checked: number;
  /** 0 if the observation was skipped. */
  readonly observedMs: number;
  /** How many of the listed locks are stuck or suspect. */
  readonly confirmed: number;
  /** How many of those are stuck. */
  readonly proven: number;
  /** The locks that were not compared with `--max-hold`, because their holds were not measured. */
  readonly untimed?: number;
  /** Rows that have been claimed for unusually long, in tables that were not listed. */
  readonly oldClaims?: number;
  readonly markers?: { readonly count: number; readonly likeliest: readonly Marker[] } | undefined;
  readonly explained?: ExplainedCounts;
  /** The rows of the table, followed by the first of the locks that it only counts. */
  readonly ranking?: readonly RankedJson[];
  /** The locks without a symptom. */
  readonly undecided: readonly Undecided[];
}

/** A healthy set-up can be `suspect`, but never `stuck`. */
export type LockVerdict =
  | { readonly verdict: 'stuck'; readonly evidence: StuckProof }
  | { readonly verdict: 'suspect' | 'undecided'; readonly evidence: string };

export type StuckDiagnosis = LockVerdict & {
  readonly cause: string;
  readonly text: string;
  readonly advice: string;
  /** Undefined for a capture, which does not store how to connect. */
  readonly command: string | undefined;
};

export interface DiagnosedLock {
  readonly lock: LockSnapshot;
  readonly diagnosis: StuckDiagnosis;
  readonly job?: LockJob | undefined;
  readonly explanation?: LockExplanation | undefined;
  readonly similar?: number | undefined;
}

interface RankedJson extends Pick<StuckDiagnosis, 'verdict' | 'evidence' | 'command'> {
  readonly target: string;
  readonly name: string;
  readonly times: ReturnType<typeof timesJson>;
  readonly waiters: Waiters;
  readonly requests: LockRequests | undefined;
  readonly job: object | undefined;
  readonly explained: LockExplanation | undefined;
  readonly similar: number | undefined;
}

export function rankedJson(row: DiagnosedLock & { readonly target: string }): RankedJson {
  const { target, lock, diagnosis } = row;
  const { verdict, command } = diagnosis;
  return {
    target,
    name: lock.ref.name,
    verdict,
    evidence: evidenceOf(row),
    times: timesJson(lock),
    waiters: lock.waiters,
    requests: lock.requests,
    job: row.job && jobJson(row.job),
    explained: row.explanation,
    similar: row.similar,
    command,
  };
}

export const noEvidence = 'nothing shows that the holder has stopped';

/** The symptom, how the hold compares with earlier ones, and what is known about the holder. */
export function evidenceOf({
  lock,
  job,
  diagnosis: { cause, text, evidence },
}: DiagnosedLock): string {
  if (job !== undefined && evidence === jobEnded.text) return jobLine(job);
  if (job !== undefined && jobSymptoms.includes(cause) && evidence === jobLine(job))
    return evidence;
  const unusual = lock.notes.find(({ code }) => code === 'unusual-hold')?.text;
  return [...new Set([needsAttention(lock) ? text : [], unusual ?? [], evidence].flat())].join(
    '; ',
  );
}

/** A terminal has room only for the cause. The lines below the table have the rest. */
export function briefEvidence(row: DiagnosedLock): string {
  const { lock, job, diagnosis } = row;
  if (diagnosis.verdict !== 'undecided') return briefCause(row);
  const retries = job === undefined ? retryCell(lock.requests) : undefined;
  if (retries === undefined) return briefSymptom(row);
  return renewingClients(lock.requests).length > 0 ? `renewed; ${retries}` : retries;
}

function briefSymptom(row: DiagnosedLock): string {
  const { lock, job, diagnosis } = row;
  const { cause } = diagnosis;
  if (isOtherRecord(lock))
    return ['dead-holder', 'id-taken'].includes(cause)
      ? cause
      : (demandWords(lock) ?? 'may be data');
  const hasSymptom = needsAttention(lock);
  if (job !== undefined && (!hasSymptom || usualForJobs.includes(cause))) return briefJob(job);
  if (!hasSymptom) return briefObservation(row);
  if (cause === 'contended') return 'wanted';
  if (cause !== 'no-ttl') return cause;
  return isClearlyWanted(lock) ? 'wanted, no TTL' : 'never expires';
}

function briefCause({ lock, job, diagnosis: { cause, evidence } }: DiagnosedLock): string {
  if (job !== undefined && (hasJobEnded(job) || mayJobHaveEnded(job))) return briefJob(job);
  return lock.notes.find(({ text }) => text === evidence)?.code ?? cause;
}

function briefJob(job: LockJob): string {
  if (job.state === 'unknown' && job.isMissing === true) return 'job not found here';
  if (mayJobHaveEnded(job)) return 'job may have ended';
  const host = job.state === 'running' && job.host !== undefined ? ` on ${job.host}` : '';
  return `job ${job.state}${host}`;
}

function briefObservation(row: DiagnosedLock): string {
  const {
    lock,
    explanation,
    diagnosis: { evidence },
  } = row;
  const status = statusWord(row);
  if (status !== 'undecided') return status;
  if (evidence !== noEvidence)
    return evidence.replace(/^the holder (?:was |has )?|(?<=^connected) .*/, '');
  if (explanation === 'ended') return lock.state === 'free' ? 'free' : 'changed hands';
  return demandWords(lock) ?? (explanation === 'expires-soon' ? 'expires soon' : 'none');
}

export function isClearlyWanted(lock: LockSnapshot): boolean {
  return isWanted(lock) && demandOf(lock.waiters)?.isAmbiguous !== true;
}

function demandWords(lock: LockSnapshot): string | undefined {
  return isClearlyWanted(lock) ? 'wanted' : undefined;
}

export const maxPrintedCures = 10;
const maxChecked = 3;

export function verdictCounts({
  confirmed,
  proven,
}: Pick<StuckSummary, 'confirmed' | 'proven'>): string {
  const stuck = proven === 0 ? 'none proven stuck' : `${countWord(proven)} stuck`;
  return confirmed > proven ? `${stuck}, ${countWord(confirmed - proven)} suspect` : stuck;
}

/** @param withSymptom the listed locks that need attention */
export function stuckHeadline(withSymptom: number, summary: StuckSummary, noun = 'lock'): string {
  const { checked, observedMs, undecided, confirmed } = summary;
  const observed = observedMs === 0 ? '' : ` · observed for ${formatDuration(observedMs)}`;
  const open = undecided.reduce((sum, { count }) => sum + count, withSymptom - confirmed);
  const more = open > 0 ? `, ${countWord(open)} undecided` : '';
  return `${amount(checked, noun)}, ${verdictCounts(summary)}${more}${observed}`;
}

/** The table cannot rank these locks well. */
export function unobservedLines(undecided: readonly Undecided[]): readonly string[] {
  return undecided
    .filter(({ code }) => code === 'too-many' || code === 'failed')
    .map(({ count, names, reason }) => {
      const more = count > names.length ? ', …' : '';
      return `not observed: ${amount(count, 'lock')} (${names.join(', ')}${more}): ${reason}`;
    });
}

/** A longer `--max-hold` is compared only with holds that have been measured. */
export const maxObservedHoldMs = 300_000;

export function untimedLines({ untimed }: Pick<StuckSummary, 'untimed'> = {}): readonly string[] {
  if (untimed === undefined) return [];
  return [
    `--max-hold was not checked for ${amount(untimed, 'lock')}: that requires a recording, or an observation with a limit of at most ${formatDuration(maxObservedHoldMs)}`,
  ];
}

/** Names the markers that have no row in the table. */
export function markerLines(summary: StuckSummary | undefined): readonly string[] {
  const { count = 0, likeliest: all = [] } = summary?.markers ?? {};
  const inTable = new Set(summary?.ranking?.map(({ name }) => name));
  const likeliest = all.filter(({ name }) => !inTable.has(name));
  if (likeliest.length === 0) return [];
  const names = likeliest.map(
    (one) => `${one.name}${one.count > 1 ? ` (and ${countWord(one.count - 1)} similar)` : ''}`,
  );
  const rest = all.reduce((left, one) => left - one.count, count);
  const more = rest > 0 ? ` and ${countWord(rest)} more` : '';
  return [
    `not ranked: ${names.join(', ')}${more}: these keys never expire, but are probably application data`,
  ];
}

/** Locks that share their advice are printed together, and the advice once. */
export function cureLines(locks: readonly DiagnosedLock[]): readonly string[] {
  const groups = groupBy(locks.slice(0, maxPrintedCures), ({ diagnosis }) => diagnosis.advice);
  return [
    ...[...groups].flatMap(([advice, group]) => [
      ...group.flatMap((one) => [
        `${one.diagnosis.verdict}: ${labelOf(one.lock)}: ${evidenceOf(one)}`,
        ...indentedChain(one.lock),
      ]),
      advice,
      ...new Set(group.flatMap(commandLines)),
    ]),
    ...(locks.length > maxPrintedCures ? ['For the other diagnoses, use -o json.'] : []),
  ];
}

/** The whole evidence and the next command, for the first undecided lock and the next ones with a symptom. */
export function doubtLines(locks: readonly DiagnosedLock[]): readonly string[] {
  return locks
    .filter(({ lock }, at) => at === 0 || needsAttention(lock))
    .slice(0, maxChecked)
    .flatMap((one) => {
      const data =
        mayBeData(one.lock) && !isWanted(one.lock) && one.diagnosis.evidence === noEvidence
          ? '; may be application data'
          : '';
      return [
        `${statusWord(one)}: ${labelOf(one.lock)}: ${evidenceOf(one)}${data}`,
        ...indentedChain(one.lock),
        ...commandLines(one),
      ];
    });
}

/** In JSON, a holder that is seen to work is `undecided` too, because its work may be stuck. */
export function statusWord({
  lock,
  diagnosis,
}: Pick<DiagnosedLock, 'lock'> & { readonly diagnosis?: StuckDiagnosis | undefined }): string {
  if (diagnosis !== undefined && diagnosis.verdict !== 'undecided')
    return diagnosis.verdict.toUpperCase();
  if (standingRenewal(lock, undefined) === undefined || waiterMayRenew(lock)) return 'undecided';
  if (isExtenderUnknown(lock)) return 'extended';
  return lock.lease.kind === 'session' ? 'active' : 'renewing';
}

/** An ID alone does not say what is locked. */
function labelOf({ ref: { name }, recognition }: LockSnapshot): string {
  return /^(?:\d+|0x[\da-f]+|[\da-f-]{32,})$/.test(name) ? `${name} (${recognition.title})` : name;
}

function indentedChain({ chain = [] }: LockSnapshot): readonly string[] {
  return chainLines(chain).map((line) => `    ${line}`);
}

function commandLines({ diagnosis: { command } }: DiagnosedLock): readonly string[] {
  return command === undefined ? [] : [`  ${command}`];
}

export function suspectLines(
  { evidence, notes }: LockDetail,
  sample: RenewalSample | undefined,
): readonly string[] {
  const isRenewed = sample?.outcome === 'renewed' || notes.some(({ code }) => code === 'long-held');
  const suspects = evidence.flatMap((one) => one.suspects ?? []);
  if (!isRenewed || suspects.length === 0) return [];
  return [
    'one of these may be renewing the lock: each recently ran a command that can extend a TTL',
    ...suspects,
  ];
}
