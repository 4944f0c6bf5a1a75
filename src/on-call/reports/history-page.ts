/** The history of a lock as a document with a timeline. */
import { valueOf } from '../../base/domain/known.ts';
import {
  timesOf,
  type JoinedGrant,
  type MissedChange,
  type RecordedGap,
} from '../../locks/model/lock-history.ts';
import type {
  PictureBar,
  PictureLane,
  PictureMark,
  RunPicture,
} from '../../base/domain/run-picture.ts';
import {
  blocksOf,
  list,
  paragraph,
  section,
  table,
  type ReportDocument,
} from '../../base/reports/model.ts';
import { joinedColumns, releaseSentence } from './history.ts';

export interface HistoryPage {
  readonly name: string;
  readonly target: string | undefined;
  readonly grants: readonly JoinedGrant[];
  readonly gaps: readonly RecordedGap[];
  readonly missed: readonly MissedChange[];
  readonly notes: readonly string[];
}

interface Timed {
  readonly grant: JoinedGrant;
  readonly fromMs: number;
  readonly toMs: number;
}

/** With more owners than this, all holds share the lane of the lock. */
const maxOwnerLanes = 6;
const maxMissedMarks = 500;
const maxOwnerChars = 17;
const lockLane = 0;

const legend = [
  'bar: lock held, with its fencing token or owner',
  '◇ expired',
  '✕ forced release, or token decreased',
  '△ holder missed',
  'hatched: not recorded',
  '// grey column: idle time, compressed',
  'Ctrl and wheel zoom; drag to pan',
];

export function historyDocument(page: HistoryPage): ReportDocument {
  const { name, target, grants, missed, notes } = page;
  const title = `History of ${name}`;
  const columns = joinedColumns(grants).filter(
    (one) => one.title !== 'RECORD' || grants.some(({ record }) => record !== undefined),
  );
  const timed = grants.flatMap(toTimed);
  const marked = missed.slice(-maxMissedMarks);
  const startMs = Math.min(
    ...timed.map(({ fromMs }) => fromMs),
    ...marked.map(({ at }) => Date.parse(at)),
  );
  const hasTimes = Number.isFinite(startMs);
  const draw = (): RunPicture | string =>
    hasTimes
      ? drawHistory(page, timed, startMs)
      : 'No timeline: no grant has a known time. Record them with fencepost watch --record FILE.';
  const rows = grants.map((grant) => columns.map((column) => column.cell(grant)));
  return {
    title,
    verdict: title,
    blocks: blocksOf([
      paragraph(target === undefined ? undefined : { text: target, style: 'code' }),
      paragraph(
        hasTimes ? `Times are seconds since ${new Date(startMs).toISOString()}.` : undefined,
      ),
      { kind: 'picture', label: `timeline of ${name}`, legend, draw },
      list(notes),
      section('Grants', [
        table(
          columns.map((one) => one.title),
          rows,
        ),
      ]),
    ]),
  };
}

function toTimed(grant: JoinedGrant): readonly Timed[] {
  const { toMs, fromMs = toMs } = timesOf(grant);
  if (fromMs === undefined || grant.ended.how === 'waiting') return [];
  if (grant.ended.how !== 'holding')
    return [{ grant, fromMs, toMs: Math.max(fromMs, toMs ?? fromMs) }];
  const grantedAt = valueOf(grant.grantedAt);
  const sinceMs = grantedAt === undefined ? fromMs : Date.parse(grantedAt);
  return [{ grant, fromMs: sinceMs, toMs: sinceMs + (valueOf(grant.heldForMs) ?? 0) }];
}

function drawHistory(page: HistoryPage, timed: readonly Timed[], startMs: number): RunPicture {
  const owners = [...new Set(timed.map(({ grant }) => ownerOf(grant)))];
  const ownerLanes = owners.length > maxOwnerLanes ? [] : owners;
  const holds = timed.map(({ grant, fromMs, toMs }) => ({
    grant,
    lane: ownerLanes.indexOf(ownerOf(grant)) + 1,
    fromMs: fromMs - startMs,
    toMs: toMs - startMs,
  }));
  const offsetMs = (at: string): number => Math.max(0, Date.parse(at) - startMs);
  const missed = page.missed.slice(-maxMissedMarks).map(({ at, text }): PictureMark => ({
    lane: lockLane,
    atMs: offsetMs(at),
    tone: 'unknown',
    text: 'missed',
    about: text,
  }));
  const bands = page.gaps
    .map(({ from, to, reason }) => ({
      lane: undefined,
      fromMs: offsetMs(from),
      toMs: offsetMs(to),
      text: 'not recorded',
      about: reason,
    }))
    .filter(({ toMs }) => toMs > 0);
  const omitted = {
    'Grants and waiters without a known time': page.grants.length - timed.length,
    'Older missed changes': page.missed.length - missed.length,
  };
  return {
    durationMs: Math.max(
      1,
      ...[...holds, ...bands].map(({ toMs }) => toMs),
      ...missed.map(({ atMs }) => atMs),
    ),
    lanes: [{ kind: 'service', title: page.name }, ...ownerLanes.map(ownerLane)],
    bands,
    bars: holds.map(barOf),
    marks: [...holds.flatMap(marksOf), ...missed],
    links: [],
    arrows: [],
    leftOut: Object.entries(omitted).flatMap(([what, count]) =>
      count === 0 ? [] : [`${what} are not drawn: ${count}.`],
    ),
  };
}

/** Keeps the end of a long owner, which names the thread. */
function ownerLane(owner: string): PictureLane {
  const title = owner.length > maxOwnerChars ? `…${owner.slice(1 - maxOwnerChars)}` : owner;
  return { kind: 'worker', title };
}

type Placed = Timed & { readonly lane: number };

function barOf({ grant, ...place }: Placed, index: number): PictureBar {
  const text = grant.fence.kind === 'token' ? String(grant.fence.token) : ownerOf(grant);
  const facts = joinedColumns([grant]).map(
    (column) => `${column.title.toLowerCase()}: ${column.cell(grant)}`,
  );
  return { ...place, kind: 'held', grant: index, text, about: facts.join(', ') };
}

function marksOf({ grant, lane, fromMs, toMs }: Placed): readonly PictureMark[] {
  const { ended, release, fellFrom, flags = [] } = grant;
  const marks: PictureMark[] = [];
  if (fellFrom !== undefined) {
    const text = `token fell from ${fellFrom}`;
    marks.push({
      lane,
      atMs: fromMs,
      tone: 'refused',
      text,
      about: flags.join('; '),
      conflict: true,
    });
  }
  if (ended.how === 'expired') {
    const about = `the lease of ${ownerOf(grant)} expired`;
    marks.push({ lane, atMs: toMs, tone: 'gone', text: 'expired', about });
  }
  if (ended.how === 'force-released') {
    const about =
      release === undefined ? "not in this machine's release log" : releaseSentence(release);
    marks.push({ lane, atMs: toMs, tone: 'refused', text: 'forced release', about });
  }
  return marks;
}

function ownerOf({ owner }: JoinedGrant): string {
  return valueOf(owner) ?? '?';
}
