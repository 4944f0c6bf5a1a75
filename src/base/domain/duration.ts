/** Parses and formats durations (`2s`, `500ms`, `1h30m`). Units are defined only here. */
import { UsageError } from './errors.ts';

const unitsMs: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};
const shape = /^(?:\d+(?:\.\d+)?(?:ms|s|m|h|d))+$/;
/** A capital M alone is not accepted, because it often means months. */
const unitSpellings: readonly (readonly [string, RegExp])[] = [
  ['ms', /^(?:ms|msecs?|millis|milliseconds?)$/i],
  ['s', /^(?:s|secs?|seconds?)$/i],
  ['m', /^(?:mins?|minutes?)$/i],
  ['h', /^(?:h|hrs?|hours?)$/i],
  ['d', /^(?:d|days?)$/i],
];
/** ISO 8601, without years and months, whose length varies. */
const isoShape = /^P(?:\d+D)?(?:T(?=\d)(?:[\d.]+H)?(?:[\d.]+M)?(?:[\d.]+S)?)?$/i;

/** Rewrites `1 min 30 sec` and `PT1M30S` as `1m30s`. */
function shortForm(text: string): string {
  if (isoShape.test(text)) return text.toLowerCase().replace(/[pt]/g, '');
  return text
    .replace(/^\./, '0.')
    .replace(
      /(?<=\d)\s*([a-z]+)(?:\s+(?=\d))?/gi,
      (_, word: string) => unitSpellings.find(([, spelling]) => spelling.test(word))?.[0] ?? word,
    );
}

/**
 * Parses a duration with its unit.
 * @returns milliseconds, possibly fractional
 * @throws {UsageError} when the unit is missing or unknown
 */
export function parseDuration(text: string): number {
  const trimmed = shortForm(text.trim());
  if (!shape.test(trimmed)) {
    const bare = /^\d+(\.\d+)?$/.test(trimmed);
    throw new UsageError(bare ? `duration "${text}" has no unit` : `"${text}" is not a duration`, {
      code: 'bad-duration',
      hint: bare ? `write ${trimmed}s or ${trimmed}ms` : 'write 500ms, 2s, 10m or 1h30m',
    });
  }
  let totalMs = 0;
  for (const [, amount, unit] of trimmed.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h|d)/g)) {
    totalMs += Number(amount) * (unitsMs[unit ?? ''] ?? 0);
  }
  return totalMs;
}

/** A longer timer would fire at once (24.8 days). */
export const longestTimerMs = 2 ** 31 - 1;

/**
 * Like `parseDuration`, for timer delays.
 * @throws {UsageError} `wait-too-long` above the maximum timer delay
 */
export function parseWait(text: string): number {
  const ms = parseDuration(text);
  if (ms <= longestTimerMs) return ms;
  throw new UsageError(`duration "${text}" is too long`, {
    code: 'wait-too-long',
    hint: 'write 24d or less',
  });
}

/** Short form for tables: `850ms`, `2.1s`, `21s`, `6m`, `4h12m`, `3d4h`. */
export function formatDuration(ms: number): string {
  const abs = Math.abs(ms);
  const sign = ms < 0 ? '-' : '';
  if (abs < 1000) return `${sign}${Math.round(abs)}ms`;
  if (abs < 9950) return `${sign}${(abs / 1000).toFixed(1).replace(/\.0$/, '')}s`;
  const seconds = Math.round(abs / 1000);
  if (seconds < 60) return `${sign}${seconds}s`;
  if (seconds < 3600) return sign + pair(Math.floor(seconds / 60), 'm', seconds % 60, 's');
  const minutes = Math.round(abs / 60_000);
  if (minutes < 1440) return sign + pair(Math.floor(minutes / 60), 'h', minutes % 60, 'm');
  const hours = Math.round(abs / 3_600_000);
  return sign + pair(Math.floor(hours / 24), 'd', hours % 24, 'h');
}

/** Formats to the millisecond, for suggested commands: `25h30m` becomes `1d1h30m`. */
export function exactDuration(ms: number): string {
  let leftMs = Math.round(ms);
  let text = '';
  for (const [unit, unitMs] of Object.entries(unitsMs).reverse()) {
    const amount = Math.floor(leftMs / unitMs);
    leftMs -= amount * unitMs;
    if (amount > 0) text += `${amount}${unit}`;
  }
  return text === '' ? '0s' : text;
}

function pair(big: number, bigUnit: string, small: number, smallUnit: string): string {
  return small === 0 ? `${big}${bigUnit}` : `${big}${bigUnit}${small}${smallUnit}`;
}

export interface TimeRange {
  readonly minMs: number;
  readonly maxMs: number;
}
