/** Builds a diagram of a history's holds, work and violations. */
import type { TimedEvent } from '../../locks/history/model/timed-events.ts';
import type {
  PictureArrow,
  PictureBand,
  PictureBar,
  PictureLink,
  PictureMark,
  PicturePoint,
  PictureTone,
  RunPicture,
} from '../../base/domain/run-picture.ts';
import { isBusiness } from '../../locks/history/model/attempts.ts';
import type {
  Attempt,
  HistoryGrant,
  HistoryIndex,
  IndexedLock,
  Operation,
} from '../../locks/history/model/history.ts';
import { atText, Lanes, operationsOf, toMs } from './picture-lanes.ts';
import { Places, replyOf } from './picture-places.ts';
import { recordBars, recordMarks } from './picture-record.ts';
import { grantName } from '../../locks/history/model/witness.ts';

/** More marks would be unreadable, so only the most relevant are drawn. */
const maxMarks = 1500;
/** More links would hide the lanes between a worker and its resource. */
const maxLinks = 100;

/** A violation to highlight, with its witness events. */
export interface Pointed {
  readonly invariant: string;
  readonly note: string;
  readonly witness: readonly number[];
}

export function drawPicture(index: HistoryIndex, violations: readonly Pointed[]): RunPicture {
  const lanes = new Lanes(index);
  const endMs = Math.max(toMs(index.endNs), 1);
  const locks = [...index.locks.values()];
  const marks = [
    ...locks.flatMap((lock) => recordMarks(lock, lanes)),
    ...locks.flatMap((lock) => lock.attempts.map((attempt) => attemptMark(attempt, lanes))),
    ...operationsOf(index).flatMap((operation) => operationMark(operation, lanes)),
  ];
  const drawn = mostRelevant(marks, maxMarks, (mark) => mark);
  const links = locks.flatMap((lock) => linksOf(lock, lanes));
  return {
    durationMs: endMs,
    lanes: lanes.all(),
    bands: bandsOf(index, lanes, endMs),
    bars: locks.flatMap((lock) => [
      ...lock.grants.flatMap((grant) => holdBars(grant, lanes, endMs)),
      ...recordBars(lock, lanes, endMs),
    ]),
    links: mostRelevant(links, maxLinks, ({ to }) => to),
    marks: drawn,
    arrows: arrowsOf(violations, index, lanes),
    leftOut: leftOutOf(marks, drawn),
  };
}

function holdBars(grant: HistoryGrant, lanes: Lanes, endMs: number): readonly PictureBar[] {
  const shared = { lane: lanes.worker(grant.worker), grant: grant.index };
  const name = grantName(grant);
  const [fromMs, heldMs] = [toMs(grant.grantedNs), Math.min(toMs(grant.endNs), endMs)];
  const text = grant.fence === undefined ? grant.worker : `${grant.fence}`;
  const stoppedMs = Math.min(toMs(grant.lossNs), toMs(grant.release?.startNs ?? Infinity), endMs);
  const bars: PictureBar[] = [
    {
      ...shared,
      kind: 'asked',
      fromMs: toMs(grant.startNs),
      toMs: fromMs,
      text: '',
      about: `${name} requested at ${atText(toMs(grant.startNs))}, granted at ${atText(fromMs)}`,
    },
    {
      ...shared,
      kind: 'held',
      fromMs,
      toMs: heldMs,
      text,
      about: `${name} held the lock from ${atText(fromMs)} to ${atText(heldMs)}`,
    },
  ];
  if (stoppedMs <= heldMs) return bars;
  const about = `${name} still believed it held the lock: its lease expired at ${atText(heldMs)}`;
  return [
    ...bars,
    { ...shared, kind: 'believed', fromMs: heldMs, toMs: stoppedMs, text: `${text}?`, about },
  ];
}

const toneOfOutcome = { ok: 'ok', fail: 'refused', unknown: 'unknown' } as const;

/** Lock operations on the worker's lane; writes are marked where they arrive. */
function operationMark(operation: Operation, lanes: Lanes): readonly PictureMark[] {
  const { invoke, complete, outcome } = operation;
  if (isBusiness(invoke.action)) return [];
  const code = complete?.code ?? (outcome === 'unknown' ? 'no reply' : '');
  const answer = outcome === 'ok' ? 'ok' : code;
  return [
    {
      lane: lanes.worker(invoke.worker),
      atMs: toMs(replyOf(operation)),
      tone: toneOfOutcome[outcome],
      text: outcome === 'ok' ? invoke.action : `${invoke.action} ${code}`,
      about: `${invoke.worker} ${invoke.action}: ${answer}`,
    },
  ];
}

const toneOfFate: Readonly<Record<Attempt['fate'], PictureTone>> = {
  counted: 'ok',
  repeated: 'ok',
  refused: 'refused',
  maybe: 'unknown',
  absent: 'unknown',
};

function attemptMark({ operation, fate, token: fence }: Attempt, lanes: Lanes): PictureMark {
  const { invoke, complete } = operation;
  const subject = `${invoke.business ?? invoke.action} ${invoke.subject ?? ''}`.trim();
  const token = fence === undefined ? '' : ` with token ${fence}`;
  const code = complete?.code === undefined ? '' : ` (${complete.code})`;
  const number = fence === undefined ? invoke.worker : `${fence}`;
  return {
    lane: lanes.resource(invoke.resource),
    atMs: toMs(replyOf(operation)),
    tone: toneOfFate[fate],
    text: fate === 'refused' ? `${number} refused` : `${number} ${subject}`,
    about: `${invoke.worker} ${subject}${token}: ${fate}${code}`,
  };
}

function linksOf(lock: IndexedLock, lanes: Lanes): readonly PictureLink[] {
  return lock.attempts.map(({ operation, fate }) => ({
    from: { lane: lanes.worker(operation.invoke.worker), atMs: toMs(operation.startNs) },
    to: { lane: lanes.resource(operation.invoke.resource), atMs: toMs(replyOf(operation)) },
    tone: toneOfFate[fate],
  }));
}

function bandsOf(index: HistoryIndex, lanes: Lanes, endMs: number): readonly PictureBand[] {
  const ends = new Map(
    index.faults.filter(({ phase }) => phase === 'end').map((fault) => [fault.faultId, fault]),
  );
  return index.faults.flatMap((fault) => {
    if (fault.phase !== 'begin') return [];
    const end = ends.get(fault.faultId);
    const target = fault.target ?? '';
    const from = toMs(fault.timeNs);
    const to = end === undefined ? endMs : toMs(end.timeNs);
    return [
      {
        lane: lanes.knownWorker(target),
        fromMs: from,
        toMs: to,
        text: `${fault.fault} ${((to - from) / 1000).toFixed(1)} s`,
        about: `${fault.fault} of ${target}: ${evidenceText([fault, ...(end ? [end] : [])])}`,
      },
    ];
  });
}

function evidenceText(faults: readonly TimedEvent<'fault'>[]): string {
  const facts = faults.flatMap(({ evidence }) => evidence.map(({ fact }) => fact));
  return facts.length === 0 ? 'no evidence' : facts.join('; ');
}

/** Violations with the same endpoints share one arrow. */
function arrowsOf(
  violations: readonly Pointed[],
  index: HistoryIndex,
  lanes: Lanes,
): readonly PictureArrow[] {
  const places = new Places(index, lanes);
  const arrows = new Map<string, PictureArrow>();
  for (const { invariant, note, witness } of violations) {
    const points = witness.flatMap((seq) => places.of(seq));
    const [from, to] = [points[0], points.at(-1)];
    if (from === undefined || to === undefined) continue;
    const key = JSON.stringify([from, to]);
    const known = arrows.get(key);
    const join = (before: string | undefined, next: string, by: string): string =>
      before === undefined ? next : `${before}${by}${next}`;
    arrows.set(key, {
      from,
      to,
      text: join(known?.text, invariant, ', '),
      about: join(known?.about, `${invariant}: ${note}`, '; '),
    });
  }
  return [...arrows.values()];
}

const rank: Readonly<Record<PictureTone, number>> = { refused: 0, unknown: 0, gone: 1, ok: 2 };

/**
 * Selects at most `max` items. Refused, unknown and lost items take priority over successes. Items
 * of equal priority are sampled evenly across lanes and time.
 */
function mostRelevant<Item extends { readonly tone: PictureTone }>(
  items: readonly Item[],
  max: number,
  placeOf: (item: Item) => PicturePoint,
): readonly Item[] {
  const byTime = (a: Item, b: Item): number => placeOf(a).atMs - placeOf(b).atMs;
  const chosen: Item[] = [];
  for (const wanted of new Set(Object.values(rank).sort((a, b) => a - b))) {
    const equals = items
      .filter(({ tone }) => rank[tone] === wanted)
      .sort((a, b) => placeOf(a).lane - placeOf(b).lane || byTime(a, b));
    const room = Math.min(equals.length, max - chosen.length);
    const step = (at: number): number => Math.floor((at * room) / equals.length);
    chosen.push(...equals.filter((_, at) => step(at) !== step(at - 1)));
  }
  return chosen.sort(byTime);
}

function leftOutOf(all: readonly PictureMark[], drawn: readonly PictureMark[]): readonly string[] {
  const missing = all.length - drawn.length;
  if (missing === 0) return [];
  return [
    `${drawn.length} of ${all.length} operations are marked: refused, unknown and lost ones first`,
  ];
}
