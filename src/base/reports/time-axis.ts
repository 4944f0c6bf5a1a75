/**
 * A time axis on which long idle periods are compressed. A position on the axis is in milliseconds,
 * and equals the time up to the first break.
 */
import type { RunPicture } from '../domain/run-picture.ts';

/** A period that is drawn to scale, starting at `position`. */
export interface AxisSegment {
  readonly fromMs: number;
  readonly toMs: number;
  readonly position: number;
}

export interface TimeAxis {
  /** There is a break between any two of them. */
  readonly segments: readonly AxisSegment[];
  readonly length: number;
}

const maxBreaks = 6;
const minIdle = { ms: 100, shareOfRun: 0.08 };
/** As shares of the time outside the idle periods. */
const breakShare = { width: 0.1, margin: 0.03 };

export function timeAxis(picture: RunPicture): TimeAxis {
  const { durationMs } = picture;
  const idle = picture.ordinal === true ? [] : idlePeriods(picture);
  const activeMs = idle.reduce((left, { fromMs, toMs }) => left - (toMs - fromMs), durationMs);
  const unitMs = Math.max(activeMs, minIdle.ms);
  const [width, marginMs] = [unitMs * breakShare.width, unitMs * breakShare.margin];
  const segments: AxisSegment[] = [];
  let next = { fromMs: 0, position: 0 };
  for (const period of idle) {
    const [toMs, resumeMs] = [period.fromMs + marginMs, period.toMs - marginMs];
    if (resumeMs - toMs < 2 * width) continue;
    segments.push({ ...next, toMs });
    next = { fromMs: resumeMs, position: next.position + toMs - next.fromMs + width };
  }
  segments.push({ ...next, toMs: durationMs });
  return { segments, length: next.position + durationMs - next.fromMs };
}

/** `atMs` must not lie inside a break. No event of the picture does. */
export function positionOf({ segments }: TimeAxis, atMs: number): number {
  const segment = segments.findLast(({ fromMs }) => fromMs <= atMs);
  return segment === undefined ? atMs : segment.position + atMs - segment.fromMs;
}

/** The longest periods in which nothing begins or ends, in the order of time. */
function idlePeriods(picture: RunPicture): readonly Omit<AxisSegment, 'position'>[] {
  const { durationMs, bars, bands, marks, links, arrows } = picture;
  // Events that are not drawn may lie in any period.
  if (picture.leftOut.length > 0) return [];
  const times = [
    durationMs,
    ...[...bars, ...bands].flatMap(({ fromMs, toMs }) => [fromMs, toMs]),
    ...[...links, ...arrows].flatMap(({ from, to }) => [from.atMs, to.atMs]),
    ...marks.map(({ atMs }) => atMs),
  ].sort((a, b) => a - b);
  const minMs = Math.max(minIdle.ms, durationMs * minIdle.shareOfRun);
  return times
    .map((toMs, index) => ({ fromMs: times[index - 1] ?? 0, toMs }))
    .filter(({ fromMs, toMs }) => toMs - fromMs >= minMs)
    .sort((a, b) => b.toMs - b.fromMs - (a.toMs - a.fromMs))
    .slice(0, maxBreaks)
    .sort((a, b) => a.fromMs - b.fromMs);
}

/**
 * The labeled times between two positions. The page's script embeds this function, so it must not
 * refer to anything outside itself.
 */
export function axisTicks(
  segments: readonly AxisSegment[],
  from: number,
  to: number,
): readonly { readonly position: number; readonly text: string }[] {
  const roughMs = (to - from) / 14;
  const power = 10 ** Math.floor(Math.log10(roughMs));
  const stepMs = [1, 2, 5, 10].map((one) => one * power).find((one) => one >= roughMs) ?? roughMs;
  const digits = Math.max(0, -Math.floor(Math.log10(stepMs / 1000)));
  return segments.flatMap(({ fromMs, toMs, position }) => {
    const offsetMs = fromMs - position;
    const first = Math.ceil(Math.max(fromMs, from + offsetMs) / stepMs);
    const last = Math.floor(Math.min(toMs, to + offsetMs) / stepMs);
    return Array.from({ length: last - first + 1 }, (_, index) => {
      const atMs = (first + index) * stepMs;
      return { position: atMs - offsetMs, text: `${(atMs / 1000).toFixed(digits)} s` };
    });
  });
}
