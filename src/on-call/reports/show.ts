/** Renders one lock in detail: a heading, then labeled blocks. */
import { countOf } from '../../locks/model/counter.ts';
import { amount } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import type { FenceRecord } from '../../locks/model/fence.ts';
import { valueOf, type Known } from '../../base/domain/known.ts';
import type { Lease } from '../../locks/model/lease.ts';
import type { LockJob } from '../../locks/model/job.ts';
import type { LockDetail, ServerCopy } from '../../locks/model/lock.ts';
import type { FilledLink } from '../../locks/model/owner-link.ts';
import { chainLines } from './chain.ts';
import { historyColumns } from './history.ts';
import { serverWarnings } from './list.ts';
import {
  knownWord,
  leaseCell,
  leaseSentence,
  paintState,
  stateWord,
  unknownSentence,
} from './words.ts';
import { ownerCell } from './owners.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import { renderTable } from '../../base/platform/terminal/table.ts';
import { hang, hangFields } from '../../base/platform/terminal/width.ts';
import { suspectLines } from './stuck.ts';
import { requestLines } from './requests.ts';
import { jobLine } from './job.ts';
import { fitSections, heightOf, type Room, type ShowSection } from './show-fit.ts';
import { livenessLines } from './show-liveness.ts';
import { noteLines, splitNotes, waiterLines } from './show-queue.ts';
import { foldedTable } from './fitted-table.ts';
import { introduced, nextLines, type NextSteps } from './show-next.ts';
import { contentLines, firstLines, rowLines } from './show-record.ts';
import type { LikelyClient } from '../../locks/model/likely-client.ts';
import { heldSentence, renewedSentence, waitSentence } from './times.ts';
import { expectValue } from '../../locks/model/grant-marks.ts';
import { linkLine, holderLines, heldLine, fenceLine } from './show-holder.ts';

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

export interface ShownLock extends NextSteps {
  readonly history: ShownHistory;
  readonly recorded: ShownRecording | undefined;
  /** The context's owner links. */
  readonly links: readonly FilledLink[];
  readonly likelyClient?: LikelyClient | undefined;
  readonly job: LockJob | undefined;
  readonly verbose: boolean;
}

const labelCells = 11;
const blockCells = 2 + labelCells;

/** Returns the output, wrapped to `columns` if that is defined. */
export function showText(
  shown: ShownLock,
  paint: Paint,
  columns: number | undefined,
): readonly string[] {
  const { lock } = shown;
  const ended = endedMeanwhile(shown);
  const block: Block = (label, lines) =>
    lines.flatMap((line, at) => {
      const text = `  ${(at === 0 ? label : '').padEnd(labelCells)}${line}`.trimEnd();
      return hang(text, blockCells, columns);
    });
  const expect =
    ended === undefined && lock.identity
      ? [expectValue(lock.identity, shown.sample?.outcome === 'renewed')]
      : [];
  const servers = renderTable((lock.copies ?? []).map(copyRow));
  const sections: readonly ShowSection[] = [
    ['warning', serverWarnings(lock.server).map((line) => paint.warn(line))],
    ...sectionsOf(shown, paint, columns && columns - blockCells),
    ['server', [serverSentence(lock)]],
    ['servers', servers],
    ['expect', expect],
  ];
  const [top, bottom] = [
    hangFields(heading(shown, ended, paint), 2, columns),
    ended === undefined ? nextLines(shown, columns) : introduced([ended.next], columns),
  ];
  const room =
    columns === undefined
      ? unlimited
      : {
          lines: screenLines - heightOf([...top, ...bottom], columns),
          width: Math.max(minTextCells, columns - blockCells),
        };
  const fitting = shown.verbose ? sections : briefSections(sections, shown, room);
  return [...top, ...fitting.flatMap((section) => block(...section)), ...bottom];
}

/** With the command, a progress line and the next prompt, the output fills a screen of 24 lines. */
const screenLines = 21;
const unlimited: Room = { lines: Infinity, width: Infinity };
const minTextCells = 20;
const briefLines = 3;
const briefHolders = 6;
const pipedRowWidth = 100;

/** Without `--verbose`, long lists are cut, and unknown values are only named. */
function sectionsOf(
  shown: ShownLock,
  paint: Paint,
  width: number | undefined,
): readonly ShowSection[] {
  const { lock, verbose } = shown;
  const ended = endedMeanwhile(shown);
  const lease: ShowSection = [
    'lease',
    [ended === undefined ? leaseLine(lock, verbose) : `ended: ${ended.note}`],
  ];
  const [symptoms, others] = splitNotes(lock);
  const notes = noteLines(others, paint, verbose);
  if (lock.content !== undefined)
    return [
      [lock.content.type, contentLines(lock.content, verbose)],
      lease,
      sampleSection(shown),
      ['note', noteLines(lock.notes, paint, verbose)],
    ];
  const cut = (lines: readonly string[], max = briefLines): readonly string[] =>
    verbose ? lines : firstLines(lines, max);
  const records = shown.history.records.slice(verbose ? 0 : -briefLines);
  return [
    ['job', shown.job === undefined ? [] : [jobLine(shown.job)]],
    ['problem', noteLines(symptoms, paint, verbose)],
    ['liveness', livenessLines(shown, paint)],
    ['address', addressLines(shown)],
    ['owner', cut(holderLines(lock, verbose), briefHolders)],
    ['row', cut(rowLines(lock, verbose ? 0 : (width ?? pipedRowWidth)))],
    ['links', shown.links.map(linkLine)],
    lease,
    ['held', [heldLine(lock)]],
    ['renewed', [renewedSentence(lock) ?? []].flat()],
    ['waiters', [waiterLines(lock, width, verbose), waitSentence(lock) ?? []].flat()],
    sampleSection(shown),
    ['chain', chainLines(lock.chain ?? [])],
    ['fence', verbose || lock.fence.kind !== 'none' ? [fenceLine(lock)] : []],
    ['history', historyLines({ ...shown.history, records }, width)],
    ['recording', recordingLines(shown.recorded, paint)],
    ['helpers', lock.helpers],
    ['note', notes],
    ['clients', suspectLines(lock, shown.sample)],
  ];
}

function sampleSection({ lock, verbose }: ShownLock): ShowSection {
  return ['sample', requestLines(lock.requests, verbose ? Infinity : briefHolders)];
}

function briefSections(
  sections: readonly ShowSection[],
  { lock, history }: ShownLock,
  room: Room,
): readonly ShowSection[] {
  if (lock.content !== undefined) return sections;
  const { waiters } = lock;
  const unknowns = [
    ...(heldSentence(lock) === undefined ? ['held'] : []),
    ...(waiters.kind === 'unknown' && (waiters.remedy ?? waiters.demand) === undefined
      ? ['waiters']
      : []),
  ];
  const details = [...(history.total > 1 ? [] : ['history']), 'helpers', 'clients'];
  const omitted = sections
    .filter(([label, lines]) => lines.length > 0 && [...unknowns, ...details].includes(label))
    .map(([label]) => label);
  const names = omitted.map((label) => (unknowns.includes(label) ? `${label} (unknown)` : label));
  return fitSections(
    sections.filter(([label]) => !omitted.includes(label)),
    names,
    room,
  );
}

/** Describes how the grant ended during the observation. Undefined if it did not. */
function endedMeanwhile({
  lock,
  sample,
}: ShownLock):
  | { readonly state: string; readonly note: string; readonly next: string }
  | undefined {
  if (sample?.outcome === 'gone') {
    const next = 'nothing to release: the lock became free during the observation';
    return { state: 'NOW FREE', note: sample.note, next };
  }
  if (sample?.outcome === 'changed-hands' && countOf(lock) !== undefined) {
    const note = 'its value changed during the observation, perhaps because callers increment it';
    return { state: 'VALUE CHANGED', note, next: 'run this command again to see the new value' };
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
  { lock, verbose }: ShownLock,
  ended: { readonly state: string } | undefined,
  paint: Paint,
): readonly string[] {
  const { recognition } = lock;
  const mismatch =
    recognition.mismatch === true && lock.state !== 'free' ? ', but the record does not match' : '';
  const sure = recognition.forced
    ? `set by --convention${mismatch}`
    : `${recognition.confidence} confidence`;
  const { candidates } = recognition;
  const named =
    verbose || candidates.length <= 2 ? candidates.join(', ') : `${candidates.length} others`;
  const others = candidates.length === 0 ? '' : `, could also be ${named}`;
  return [
    paint.heading(lock.ref.name),
    ended === undefined
      ? paintState(stateWord(lock.state).toUpperCase(), lock.state, paint)
      : paint.warn(ended.state),
    `${recognition.title} (${sure}${others})`,
    ...(lock.mode === 'exclusive' ? [] : [lock.mode]),
    `owner ${ownerCell(lock, true)}`,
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

function leaseLine(lock: LockDetail, verbose: boolean): string {
  const { lease } = lock;
  if (lock.state === 'free') return 'none: the lock is not held';
  const shared = lease.kind === 'ttl' || lease.kind === 'session' ? lease.shared : undefined;
  if (shared === undefined) return leaseSentence(lease);
  const others =
    shared.kind === 'unknown'
      ? `other locks on this lease: ${unknownSentence(shared)}`
      : shared.value.length === 0
        ? 'no other lock uses this lease'
        : `also on this lease: ${verbose || shared.value.length <= briefLines ? shared.value.join(', ') : `${shared.value[0]} and ${amount(shared.value.length - 1, 'other')}`}`;
  return `${leaseSentence(lease)}; ${others}`;
}

/** A sample names the client, so nothing has to be guessed. */
function addressLines({ likelyClient, lock }: ShownLock): readonly string[] {
  if (likelyClient === undefined || lock.requests !== undefined) return [];
  const { address, name, others } = likelyClient;
  const which =
    others === 0 ? 'the only connection that was' : `one of ${others + 1} connections that were`;
  return [`likely ${address}${name === '' ? '' : ` (${name})`}: ${which} active at the renewal`];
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
