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

export function gapsOfKind(kind: TestGap['kind'], texts: Iterable<string>): readonly TestGap[] {
  return Array.from(texts, (text) => ({ kind, text }));
}
