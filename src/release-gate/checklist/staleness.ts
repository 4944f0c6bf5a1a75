/** Decides whether saved evidence is still current. */
import { formatDuration } from '../../base/domain/duration.ts';
import type { SourceResult } from '../model/checklist.ts';
import type { SourceChange, TestedSource } from '../../base/domain/provenance.ts';

export interface Age {
  readonly nowMs: number;
  readonly maxAgeMs: number;
  readonly changeSince?: ((source: TestedSource) => SourceChange | undefined) | undefined;
}

/** Undefined if the evidence is recent enough. */
export function staleText(at: string, maxAgeMs: number, nowMs: number): string | undefined {
  const ageMs = nowMs - Date.parse(at);
  if (ageMs <= maxAgeMs) return undefined;
  return `${formatDuration(ageMs)} old (maxAge is ${formatDuration(maxAgeMs)})`;
}

export function changedResult(
  source: TestedSource | undefined,
  { changeSince }: Pick<Age, 'changeSince'>,
): Pick<SourceResult, 'state' | 'text'> | undefined {
  const change = source && changeSince?.(source);
  return change && { state: change.known ? 'stale' : 'unknown', text: change.text };
}
