/** Chooses pause points from the requests that fault-free runs sent while they held the lock. */
import type { PausePoint } from '../domain/run/app-report.ts';
import { pointOf, type Exchange } from './instance/trace.ts';

export interface PointSelection {
  readonly points: readonly PausePoint[];
  /** IDs of the points that every run reached alike. A trial must reach them too. */
  readonly stable: ReadonlySet<string>;
  /** Descriptions by signature. */
  readonly background: ReadonlyMap<string, string>;
  readonly notCovered: readonly string[];
}

/**
 * The work sends the same requests in every run, whereas a timer sends more of them in a slower run.
 * So a read whose count varies is background traffic. A write is always kept. Of a loop, the first
 * two occurrences and the last are kept.
 */
export function selectPoints(runs: readonly (readonly Exchange[])[]): PointSelection {
  const sections = runs.map((run) => run.filter(({ occurrence }) => occurrence > 0));
  const counts = sections.map(
    (run) => new Map(run.map(({ signature, occurrence }) => [signature, occurrence])),
  );
  const points = new Map<string, PausePoint>();
  const stable = new Set<string>();
  const background = new Map<string, string>();
  const skipped = new Map<string, string>();
  for (const exchange of sections.flat()) {
    const { signature, occurrence, channel, request, lockEffect } = exchange;
    const perRun = counts.map((run) => run.get(signature) ?? 0);
    const [min, max] = [Math.min(...perRun), Math.max(...perRun)];
    const point = pointOf(exchange);
    const kept = lockEffect === 'renew' ? [1] : [1, Math.min(2, min), min];
    if (min < max && !point.writes) background.set(signature, `${channel} ${request.text}`);
    else if (!kept.includes(occurrence)) {
      const tested = [...new Set(kept)]
        .filter(Boolean)
        .map((number) => `#${number}`)
        .join(', ');
      skipped.set(
        signature,
        `${channel} ${request.text} is sent up to ${max} times. Only these occurrences are tested: ${tested}.`,
      );
    } else if (!points.has(point.id)) {
      points.set(point.id, point);
      if (min === max && !isRenewal(exchange, runs)) stable.add(point.id);
    }
  }
  return { points: [...points.values()], stable, background, notCovered: [...skipped.values()] };
}

/**
 * A renewal timer can fire equally often in every run, by chance. Its request may have had no effect
 * in one run, so all runs are searched.
 */
function isRenewal(
  { signature, lockEffect }: Exchange,
  runs: readonly (readonly Exchange[])[],
): boolean {
  if (lockEffect !== undefined) return lockEffect === 'renew';
  return runs.flat().some((one) => one.signature === signature && one.lockEffect === 'renew');
}

/** Lower is more likely to expose a bug: writes before reads, first occurrences before later ones. */
export function priority({ writes, occurrence }: PausePoint): number {
  return (writes ? 0 : 2) + (occurrence === 1 ? 0 : 1);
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
