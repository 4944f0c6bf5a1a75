/** Chooses the points of trials from the requests of fault-free runs. */
import { shortRequest } from '../../chaos/model/short-request.ts';
import type { PausePoint } from '../../chaos/model/app-report.ts';
import { channelText } from '../../chaos/model/trial-names.ts';
import { signatureOf } from '../traffic/trace.ts';

export interface PointSelection {
  readonly points: readonly PausePoint[];
  /** The points that every run reached alike. A trial must reach them too. */
  readonly stable: readonly PausePoint[];
  /** Descriptions by signature. */
  readonly backgroundReads: ReadonlyMap<string, string>;
  /** A note for each request of which some occurrences are left out, by signature. */
  readonly skipped: ReadonlyMap<string, string>;
  /** The requests that the work repeats more than `maxLoopRounds` times: their descriptions, by signature. */
  readonly longLoops: ReadonlyMap<string, string>;
}

/** The pairs of a longer loop would take days. */
export const maxLoopRounds = 50;

/**
 * The work sends the same requests in every run, whereas a timer sends more of them in a slower run.
 * So a repeated read whose count varies is background traffic. A write is always kept, and so is every
 * round of a loop.
 * @param runs each request as a point. Those with occurrence 0 are not candidates.
 * @param shared the signatures that a handler sends as well as a timer. They are kept too.
 * @param isTimed whether time decides how often a request is repeated. Its first two occurrences and the last are kept.
 */
export function selectPoints(
  runs: readonly (readonly PausePoint[])[],
  shared: readonly string[] = [],
  isTimed: (point: PausePoint) => boolean = () => false,
): PointSelection {
  const sections = runs.map((run) => run.filter(({ occurrence }) => occurrence > 0));
  const counts = sections.map(
    (run) => new Map(run.map((one) => [signatureOf(one), one.occurrence])),
  );
  const renewals = new Set(
    runs.flat().flatMap((one) => (one.lockEffect === 'renew' ? signatureOf(one) : [])),
  );
  const points = new Map<string, PausePoint>();
  const stable: PausePoint[] = [];
  const backgroundReads = new Map<string, string>();
  const skipped = new Map<string, string>();
  const longLoops = new Map<string, string>();
  const mayBeTimer = (point: PausePoint): boolean =>
    !point.writes && !shared.includes(signatureOf(point));
  // A renewal may have had no effect in one run, so `renewals` has the signatures from all runs.
  const isRenewal = (point: PausePoint): boolean =>
    point.lockEffect ? point.lockEffect === 'renew' : renewals.has(signatureOf(point));
  // A timer can fire equally often in every run, by chance.
  const dependsOnTime = (point: PausePoint): boolean =>
    isRenewal(point) || (point.occurrence > 1 && shared.includes(signatureOf(point)));
  const isRound = (point: PausePoint, min: number): boolean =>
    !dependsOnTime(point) && !isTimed(point) && point.occurrence <= min;
  const isBackground = (point: PausePoint, min: number, max: number): boolean =>
    min < max && max > 1 && mayBeTimer(point);
  for (const point of sections.flat()) {
    const { request } = point;
    const signature = signatureOf(point);
    const perRun = counts.map((run) => run.get(signature) ?? 0);
    const [min, max] = [Math.min(...perRun), Math.max(...perRun)];
    const isLoop = isRound(point, min);
    if (isBackground(point, min, max))
      backgroundReads.set(signature, `${point.channel} ${request}`);
    else if (!isKept(point, min, isLoop)) {
      const text = `${channelText(point)} ${shortRequest(request)}`;
      if (isLoop) longLoops.set(signature, text);
      skipped.set(
        signature,
        `${text} occurs as many as ${max} times in one run. A fault is not injected at every one.`,
      );
    } else if (!points.has(point.id)) {
      points.set(point.id, point);
      if (min === max && !dependsOnTime(point)) stable.push(point);
    }
  }
  return { points: [...points.values()], stable, backgroundReads, skipped, longLoops };
}

/** @param min how often every run sent the request */
function isKept({ occurrence, lockEffect }: PausePoint, min: number, isLoop: boolean): boolean {
  const sample = lockEffect === 'renew' ? [1] : [1, Math.min(2, min), min];
  return sample.includes(occurrence) || (isLoop && min <= maxLoopRounds);
}

export function isSamePoint(a: PausePoint, b: PausePoint): boolean {
  return a.id === b.id && a.anywhere === b.anywhere;
}

/** It exceeds the priorities of any two requests together. */
const commitPriority = 16;

/**
 * Lower is more likely to expose a bug: requests before the commits of single statements, writes before reads,
 * first occurrences before later ones, and the work before the release.
 */
export function priority({ writes, occurrence, lockEffect, isCommit }: PausePoint): number {
  const ofRequest =
    (writes ? 0 : 4) + (occurrence === 1 ? 0 : 2) + (lockEffect === 'release' ? 1 : 0);
  return ofRequest + (isCommit === true ? commitPriority : 0);
}

/** Keeps at most `limit` items, in their order: by rank, and evenly spaced within the last rank. */
export function limitByRank<T>(
  items: readonly T[],
  limit: number,
  rankOf: (item: T) => number,
): readonly T[] {
  const kept = new Set<T>();
  for (const rank of new Set(items.map(rankOf).sort((a, b) => a - b))) {
    const equals = items.filter((item) => rankOf(item) === rank);
    const room = Math.min(equals.length, limit - kept.size);
    // Counted from the end, where the commit and the release are.
    equals.reverse().forEach((item, index) => {
      if ((index * room) % equals.length < room) kept.add(item);
    });
  }
  return items.filter((item) => kept.has(item));
}
