/** Any member can become the leader, so a check of each member cannot pass on only some of them. */
import type { Check, TargetFacts } from './check.ts';
import { judgeBy, type Reading } from './readings.ts';

/** @param unread returns an unknown reading if the target omits members */
export function requiringAllMembers<F extends TargetFacts>(
  checks: readonly Check<F>[],
  ids: readonly string[],
  unread: (facts: F) => readonly Reading[],
): readonly Check<F>[] {
  return checks.map((check) => ({
    ...check,
    judge(facts, limits) {
      const judgement = check.judge(facts, limits);
      const gaps = judgement.state === 'pass' && ids.includes(check.id) ? unread(facts.server) : [];
      return gaps.length === 0 ? judgement : judgeBy(gaps, () => judgement);
    },
  }));
}
