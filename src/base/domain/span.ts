/** Spans as scenarios write them: `2s`, `2x lease`, `lease + 500ms`. The lease is the granted one. */
import { formatDuration, parseWait } from './duration.ts';
import { UsageError } from './errors.ts';

/** A span that may depend on the granted lease: `factor * lease + addMs`. */
export interface Span {
  readonly leaseFactor: number;
  readonly addMs: number;
}

const leaseSummand = /^(?:(\d+(?:\.\d+)?)\s*x\s+)?(?:lease|ttl)$/;

/**
 * Parses a sum of durations and multiples of the lease.
 * @throws {UsageError} `bad-duration` when a unit is missing or a summand is neither
 */
export function parseSpan(text: string): Span {
  let leaseFactor = 0;
  let addMs = 0;
  for (const summand of text.split('+').map((part) => part.trim())) {
    const match = leaseSummand.exec(summand);
    if (match !== null) leaseFactor += Number(match[1] ?? 1);
    else addMs += parseSummand(summand, text);
  }
  return { leaseFactor, addMs };
}

function parseSummand(summand: string, whole: string): number {
  try {
    return parseWait(summand);
  } catch (cause) {
    if (!(cause instanceof UsageError) || cause.code === 'wait-too-long') throw cause;
    const bare = /^\d+(\.\d+)?$/.test(summand);
    throw new UsageError(bare ? `"${whole}" has no unit` : `"${whole}" is not a time span`, {
      code: 'bad-duration',
      hint: bare
        ? `write ${summand}s, ${summand}ms or ${summand}x lease`
        : 'write 500ms, 2s, 2x lease or lease + 2s',
      cause,
    });
  }
}

/** Milliseconds of `span` for a lease of `leaseMs`. */
export function spanMs(span: Span, leaseMs: number): number {
  return span.leaseFactor * leaseMs + span.addMs;
}

/** Formats a span in scenario syntax. */
export function formatSpan(span: Span): string {
  const lease = span.leaseFactor === 1 ? 'lease' : `${span.leaseFactor}x lease`;
  const summands = [
    ...(span.leaseFactor === 0 ? [] : [lease]),
    ...(span.addMs === 0 && span.leaseFactor !== 0 ? [] : [formatDuration(span.addMs)]),
  ];
  return summands.join(' + ');
}
