/** The age limit of saved evidence. */
import { formatDuration } from '../../domain/duration.ts';

/** Undefined if the evidence is recent enough. */
export function staleText(at: string, maxAgeMs: number, nowMs: number): string | undefined {
  const ageMs = nowMs - Date.parse(at);
  if (ageMs <= maxAgeMs) return undefined;
  return `${formatDuration(ageMs)} old (maxAge is ${formatDuration(maxAgeMs)})`;
}
