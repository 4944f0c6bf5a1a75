/**
 * A write that is sent outside a transaction is not an instant: the other instance can begin a statement
 * after the server has executed that write, and before it has committed. That commit is a point of its own.
 */
import type { PausePoint } from '../../chaos/model/app-report.ts';

const commitSuffix = ':commit';

export function commitIdOf(requestId: string): string {
  return requestId + commitSuffix;
}

/** The ID of the point before the same request. */
export function requestIdOf({ id, isCommit }: PausePoint): string {
  return isCommit === true ? id.slice(0, -commitSuffix.length) : id;
}

/** These points, and then the commits of those that have one. */
export function withCommits(points: readonly PausePoint[]): readonly PausePoint[] {
  const commits = points.flatMap(({ commitsItself, ...point }): readonly PausePoint[] =>
    commitsItself === true ? [{ ...point, id: commitIdOf(point.id), isCommit: true }] : [],
  );
  return [...points, ...commits];
}
