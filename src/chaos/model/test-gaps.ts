/** What a test did not cover. */

export interface TestGap {
  /**
   * - `limit`: the user can close it, or should know of it
   * - `trial`: it repeats the `note` of a trial
   * - `method`: it describes how fencepost tests
   */
  readonly kind: 'limit' | 'trial' | 'method';
  readonly text: string;
}

export interface TestGaps {
  readonly notCovered: readonly string[];
  /** The same entries, each with its kind. Absent in older reports. */
  readonly gaps?: readonly TestGap[] | undefined;
}

export function gapsOfKind(kind: TestGap['kind'], texts: Iterable<string>): readonly TestGap[] {
  return Array.from(texts, (text) => ({ kind, text }));
}

/** A report of an earlier version has no kinds. */
export function gapsIn(report: TestGaps): readonly TestGap[] {
  return report.gaps ?? gapsOfKind('limit', report.notCovered);
}

export function gapFields(gaps: readonly TestGap[]): TestGaps {
  return { notCovered: gaps.map(({ text }) => text), gaps };
}
