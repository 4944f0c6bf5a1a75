/** Renders one lock in detail: a heading, then labeled blocks. */
import { formatDuration } from '../../domain/duration.ts';
import type { FenceRecord } from '../../domain/lock/fence.ts';
import { hasLapsed } from '../../domain/lock/lock-now.ts';
import type { Holder } from '../../domain/lock/holder.ts';
import { valueOf, type Known } from '../../domain/known.ts';
import type { Lease, RenewalSample } from '../../domain/lock/lease.ts';
import type { Liveness, LivenessVerdict } from '../../domain/lock/liveness.ts';
import {
  mayBeData,
  unrecognized,
  type LockDetail,
  type ServerCopy,
} from '../../domain/lock/lock.ts';
import type { FilledLink } from '../../domain/lock/owner-link.ts';
import { stringToText } from '../../domain/text.ts';
import { chainLines } from './chain.ts';
import { historyColumns } from './history.ts';
import { serverWarnings } from './list.ts';
import {
  knownWord,
  leaseCell,
  leaseSentence,
  ownerWord,
  paintState,
  stateWord,
  unknownSentence,
} from './words.ts';
import type { Paint } from '../../platform/terminal/paint.ts';
import { renderTable } from '../../platform/terminal/table.ts';
import { hang, hangFields } from '../../platform/terminal/width.ts';
import { suspectLines } from './stuck.ts';
import { noteLines, waiterLines } from './show-queue.ts';
import { foldedTable } from './fitted-table.ts';

export interface ShownHistory {
  /** The newest few, oldest first. */
  readonly records: readonly FenceRecord[];
  readonly total: number;
  readonly complete: Known<string>;
}

/** What a recording shows about the current grant. */
export interface ShownRecording {
  /** RFC 3339 time of the first poll that saw this grant, if any did. */
  readonly seenAt: string | undefined;
  /** The renewal with the least TTL left. Undefined if no renewal was seen. */
  readonly lowest:
    | {
        readonly at: string;
        readonly ttlMs: number;
        readonly fullMs: number;
        /** Under a third of the lease. */
        readonly late: boolean;
        readonly sentence: string;
      }
    | undefined;
  /** Fencing tokens of this lock that decreased, repeated or jumped. */
  readonly flags: readonly string[];
  /** The periods that the recording covers. */
  readonly statements: readonly string[];
}

export interface ShownLock {
  readonly lock: LockDetail;
  readonly sample: RenewalSample | undefined;
  readonly liveness: Liveness | undefined;
  readonly history: ShownHistory;
  readonly recorded: ShownRecording | undefined;
  /** The context's owner links. */
  readonly links: readonly FilledLink[];
  readonly releaseCommand: string | undefined;
  readonly alternatives?: readonly Record<'purpose' | 'command', string>[] | undefined;
  /** Why the holder cannot be released. */
  readonly refusal?: string | undefined;
  /** Why the guard `no-data-loss` would refuse `releaseCommand`. */
  readonly dataLoss?: string | undefined;
  /**
   * Set if the lock expires so soon that waiting is better than a release. `command` waits for it.
   */
  readonly freesItself: { readonly leftMs: number; readonly command: string } | undefined;
  /** The command that removes leftover entries, if there are any. */
  readonly cleanCommand: string | undefined;
}

const labelCells = 11;
const blockCells = 2 + labelCells;

/** Returns the output, wrapped to `columns` if that is defined. */
export async function showText(
  shown: ShownLock,
  paint: Paint,
  columns: number | undefined,
): Promise<readonly string[]> {
  const { lock } = shown;
  const ended = endedMeanwhile(shown);
  const block: Block = (label, lines) =>
    lines.flatMap((line, at) => {
      const text = `  ${(at === 0 ? label : '').padEnd(labelCells)}${line}`.trimEnd();
      return hang(text, blockCells, columns);
    });
  return [
    ...hangFields(heading(lock, ended, paint), 2, columns),
    ...block(
      'warning',
      serverWarnings(lock.server).map((line) => paint.warn(line)),
    ),
    ...block('server', [serverSentence(lock)]),
    ...block('servers', await renderTable((lock.copies ?? []).map(copyRow))),
    ...block('owner', holderLines(lock)),
    ...block(
      'row',
      Object.entries(lock.row ?? {}).map(([name, value]) => `${name} = ${value ?? 'NULL'}`),
    ),
    ...block('links', shown.links.map(linkLine)),
    ...block('lease', [ended === undefined ? leaseLine(lock) : `ended: ${ended.note}`]),
    ...block('held', [heldLine(lock)]),
    ...block('waiters', waiterLines(lock, columns && columns - blockCells)),
    ...block('chain', chainLines(lock.chain ?? [])),
    ...block('fence', [fenceLine(lock)]),
    ...block('history', historyLines(shown.history, columns && columns - blockCells)),
    ...block('recording', recordingLines(shown.recorded, paint)),
    ...block('helpers', lock.helpers),
    ...block('note', noteLines(lock, paint)),
    ...block('liveness', livenessLines(shown, paint)),
    ...block('suspects', suspectLines(lock, shown.sample)),
    ...(ended === undefined
      ? [
          ...block('expect', lock.identity === undefined ? [] : [lock.identity.expect]),
          ...nextLines(shown, columns),
        ]
      : introduced([ended.next], columns)),
  ];
}

/** Describes how the grant ended during the observation. Undefined if it did not. */
function endedMeanwhile({
  sample,
}: ShownLock):
  | { readonly state: string; readonly note: string; readonly next: string }
  | undefined {
  if (sample?.outcome === 'gone') {
    const next = 'nothing to release: the lock became free during the observation';
    return { state: 'NOW FREE', note: sample.note, next };
  }
  if (sample?.outcome === 'changed-hands') {
    const next = 'run this command again: the holder changed during the observation';
    return { state: 'HOLDER CHANGED', note: sample.note, next };
  }
  return undefined;
}

/** A label and its lines; a block without lines is left out. */
type Block = (label: string, lines: readonly string[]) => readonly string[];

function heading(
  lock: LockDetail,
  ended: { readonly state: string } | undefined,
  paint: Paint,
): readonly string[] {
  const { recognition } = lock;
  const named =
    recognition.mismatch === true && lock.state !== 'free' ? ', but the record does not match' : '';
  const sure = recognition.forced
    ? `set by --convention${named}`
    : `${recognition.confidence} confidence`;
  const others =
    recognition.candidates.length === 0
      ? ''
      : `, could also be ${recognition.candidates.join(', ')}`;
  return [
    paint.heading(lock.ref.name),
    ended === undefined
      ? paintState(stateWord(lock.state).toUpperCase(), lock.state, paint)
      : paint.warn(ended.state),
    `${recognition.title} (${sure}${others})`,
    ...(lock.mode === 'exclusive' ? [] : [lock.mode]),
    `owner ${ownerWord(lock, true)}`,
  ];
}

function serverSentence({ server }: LockDetail): string {
  const role = valueOf(server.role);
  const word =
    role ?? (server.role.kind === 'unknown' ? `role ${unknownSentence(server.role)}` : '');
  const slot = server.slot === undefined ? '' : `, slot ${server.slot}`;
  return `${server.endpoint}, ${word}${slot}${server.via === undefined ? '' : ` (${server.via})`}`;
}

function copyRow({ endpoint, record, clockOffsetMs }: ServerCopy): readonly string[] {
  const clock = knownWord(
    clockOffsetMs,
    (ms) => `${ms < 0 ? '-' : '+'}${formatDuration(Math.abs(ms))}`,
  );
  const [owner, lease] =
    record.kind === 'unknown'
      ? [`not read: ${record.reason}`, '']
      : record.value === 'none'
        ? ['no record', '']
        : [record.value.owner, copyLease(record.value.lease)];
  return [endpoint, owner, lease, `clock ${clock}`];
}

function copyLease(lease: Lease): string {
  return lease.kind === 'ttl' ? `${formatDuration(lease.ttlMs)} left` : leaseCell(lease);
}

/** Link templates come from a user file, so they are escaped like server data. */
function linkLine(link: FilledLink): string {
  const name = stringToText(link.name);
  return 'url' in link
    ? `${name}   ${stringToText(link.url)}`
    : `${name}   no link: the ${link.missing} of this holder is unknown`;
}

function holderLines(lock: LockDetail): readonly string[] {
  if (lock.holders.kind === 'unknown') return [unknownSentence(lock.holders)];
  const lines = lock.holders.value.map((holder) => holderLine(holder, lock));
  if (lock.holders.kind === 'partial')
    lines.push(`there may be more holders: ${lock.holders.reason}`);
  return lines.length === 0 ? ['none'] : lines;
}

function holderLine(holder: Holder, lock: LockDetail): string {
  const parts = [holder.owner === '' ? '(empty value)' : holder.owner, placeWords(holder)];
  if (holder.holds > 1) parts.push(`${holder.holds} holds`);
  if (holder.mode !== undefined) parts.push(`mode ${holder.mode}`);
  if (hasLapsed(holder.lease, lock)) parts.push("holder's lease: expired");
  else if (holder.lease !== undefined) parts.push(`holder's lease: ${leaseSentence(holder.lease)}`);
  if (holder.record !== undefined) parts.push(`record ${holder.record}`);
  return parts.join('   ');
}

function placeWords({ place }: Holder): string {
  if (place.kind === 'unknown') return `host unknown: ${place.reason}`;
  const { host, pid, thread, source } = place.value;
  const words = [
    ...(host === undefined ? [] : [`host ${host}`]),
    ...(pid === undefined ? [] : [`pid ${pid}`]),
    ...(thread === undefined ? [] : [`thread ${thread}`]),
  ];
  return words.length === 0 ? `host unknown (${source})` : `${words.join(' ')} (${source})`;
}

function leaseLine(lock: LockDetail): string {
  const { lease } = lock;
  if (lock.state === 'free') return 'none: the lock is not held';
  const shared = lease.kind === 'ttl' || lease.kind === 'session' ? lease.shared : undefined;
  if (shared === undefined) return leaseSentence(lease);
  const others =
    shared.kind === 'unknown'
      ? `other locks on this lease: ${unknownSentence(shared)}`
      : shared.value.length === 0
        ? 'no other lock uses this lease'
        : `also on this lease: ${shared.value.join(', ')}`;
  return `${leaseSentence(lease)}; ${others}`;
}

function heldLine({ heldForMs, holders }: LockDetail): string {
  if (valueOf(holders)?.length === 0) return 'not held';
  if (heldForMs.kind === 'unknown') return unknownSentence(heldForMs);
  const min = heldForMs.kind === 'partial' ? `or longer (${heldForMs.reason})` : '';
  return `for ${formatDuration(heldForMs.value)} ${min}`.trimEnd();
}

function fenceLine({ fence }: LockDetail): string {
  if (fence.kind === 'unknown') return unknownSentence(fence);
  if (fence.kind === 'none' && fence.whileFree === true) return 'none while the lock is free';
  if (fence.kind === 'none') return 'none: without a fencing token, a stale holder can still write';
  return `${fence.token.toString()} (${fence.source})`;
}

const grantColumns = historyColumns.filter(({ title }) =>
  ['FENCE', 'OWNER', 'ENDED'].includes(title),
);

function historyLines(history: ShownHistory, columns: number | undefined): readonly string[] {
  const { complete, records, total } = history;
  const statement =
    complete.kind === 'unknown'
      ? unknownSentence(complete)
      : `complete ${complete.value}${complete.kind === 'partial' ? ` (${complete.reason})` : ''}`;
  const more = total > records.length ? `, the newest ${records.length} of ${total}` : '';
  return [statement + more, ...foldedTable(grantColumns, records, columns)];
}

function recordingLines(recorded: ShownRecording | undefined, paint: Paint): readonly string[] {
  if (recorded === undefined) return [];
  const { lowest, flags, statements } = recorded;
  const renewal =
    lowest === undefined
      ? 'no renewal of this grant is recorded'
      : `lowest TTL: ${lowest.late ? paint.warn(lowest.sentence) : lowest.sentence}`;
  return [renewal, ...flags.map((flag) => paint.bad(flag)), ...statements];
}

function livenessLines({ liveness, sample }: ShownLock, paint: Paint): readonly string[] {
  if (liveness === undefined) return [];
  const verdict = paintVerdict(liveness.verdict, paint);
  const watched =
    sample === undefined ? ['the lease was not watched for renewals (--observe off)'] : [];
  return [verdict, ...liveness.reasons, ...watched];
}

function paintVerdict(verdict: LivenessVerdict, paint: Paint): string {
  const word = verdict.replace('-', ' ').toUpperCase();
  switch (verdict) {
    case 'alive':
    case 'likely-alive':
      return paint.good(word);
    case 'undecided':
      return paint.warn(word);
    case 'likely-dead':
    case 'dead':
      return paint.bad(word);
  }
}

function whyNoRelease({ holders }: LockDetail, refusal: string | undefined): readonly string[] {
  if (refusal !== undefined) return [`a release is refused: ${refusal}`];
  const several = holders.kind === 'known' && holders.value.length > 1;
  return several ? ['to release one of the owners, run this command with --holder OWNER'] : [];
}

function nextLines(shown: ShownLock, columns: number | undefined): readonly string[] {
  const { lock, liveness, releaseCommand, freesItself, cleanCommand, refusal, dataLoss } = shown;
  const remedies = new Set<string>();
  for (const { finding } of lock.evidence) {
    if (finding.kind !== 'known' && finding.remedy !== undefined) remedies.add(finding.remedy);
  }
  const evidence = [...remedies].map((remedy) => `for stronger evidence: ${remedy}`);
  const clean = cleanCommand === undefined ? [] : [`  ${cleanCommand}`];
  if (lock.recognition.convention === unrecognized) return introduced([nameItsLayout], columns);
  const where = lock.server.replicaOf;
  if (where !== undefined && lock.state !== 'free')
    return [`Next: release the lock on the primary, ${where.primary}`];
  if (releaseCommand === undefined) {
    evidence.push(...whyNoRelease(lock, refusal));
    const next =
      cleanCommand === undefined
        ? evidence
        : [...evidence, 'preview the cleanup of the leftover entries (dry run):'];
    return [...introduced(next, columns), ...clean];
  }
  const orClean = clean.length === 0 ? [] : ['or remove the entries of dead waiters:', ...clean];
  if (freesItself !== undefined) {
    const left = formatDuration(freesItself.leftMs);
    const wait = `the lock expires in ${left} unless it is renewed; to wait for the expiry:`;
    return [...introduced([wait], columns), `  ${freesItself.command}`, ...orClean];
  }
  return [
    ...introduced([...evidence, ...dataLossLines(dataLoss), ...planning(lock, liveness)], columns),
    `  ${releaseCommand}`,
    ...alternativeLines(shown),
    ...orClean,
  ];
}

function alternativeLines({ alternatives = [] }: ShownLock): readonly string[] {
  return alternatives.flatMap(({ purpose, command }) => [`or ${purpose}:`, `  ${command}`]);
}

function dataLossLines(dataLoss: string | undefined): readonly string[] {
  return dataLoss === undefined
    ? []
    : [`the release requires an override of no-data-loss: ${dataLoss}`];
}

const nameItsLayout =
  'if this record is a lock, describe it in a conventions file, or add --convention ID if it has that format (see `fencepost conventions`; `plain` fits any Redis string or etcd key, and `plain-persistent` any ZooKeeper node)';

/** If the holder is alive, the lock is not stuck, so advise waiting before a release. */
function planning(lock: LockDetail, liveness: Liveness | undefined): readonly string[] {
  if (lock.blockedBy !== undefined)
    return ['the holder waits behind another session; preview ending that session (dry run):'];
  const lives = liveness?.verdict === 'alive' || liveness?.verdict === 'likely-alive';
  if (!lives && mayBeData(lock)) {
    return ['this record may be application data; if it is a lock, preview its release (dry run):'];
  }
  return lives
    ? [
        'the holder appears to be alive: wait for it or stop it, because a release would let two clients work concurrently',
        'to release the lock anyway, preview the release first (dry run):',
      ]
    : ['preview the release (dry run):'];
}

function introduced(lines: readonly string[], columns: number | undefined): readonly string[] {
  return lines.flatMap((line, at) => hang(`${at === 0 ? 'Next: ' : '      '}${line}`, 6, columns));
}
