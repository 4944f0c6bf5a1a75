/** Reads the grants of a lock from Redis's append-only files. */
import { FileCursor } from '../../../base/platform/files/file-cursor.ts';
import { selectConventions } from '../../../locks/conventions/convention-set.ts';
import type { FenceRecord } from '../../../locks/model/fence.ts';
import {
  isoTime,
  type LogCoverage,
  type OpenedLog,
  type ServerLogFormat,
} from '../../../locks/server-log/server-log.ts';
import { redisConventions } from '../conventions/built-in.ts';
import { findAppendOnlyFiles } from './files.ts';
import { isoSecond } from './key-grants.ts';
import { LockReplay, type ReplayPlan } from './lock-replay.ts';
import { LogPass } from './log-pass.ts';
import { placesOf } from './stored-holders.ts';

export const serverLog: ServerLogFormat = {
  description: "Redis's appendonlydir or appendonly.aof",
  open(path, ref, options) {
    const files = findAppendOnlyFiles(path);
    if (files === undefined) return undefined;
    const conventions = selectConventions(redisConventions, options);
    const places = placesOf(ref, conventions);
    return new AppendOnlyLog(files.paths, { ...files, places, conventions, counters: [] });
  },
};

/** Each counter that is discovered costs another pass up to its first grant. */
const maxCounters = 4;

class AppendOnlyLog implements OpenedLog {
  readonly batches = this.#read();
  readonly #paths: readonly string[];
  #plan: ReplayPlan;
  #replay: LockReplay;
  #pass: LogPass;
  #modifiedMs = 0;

  constructor(paths: readonly string[], plan: ReplayPlan) {
    this.#paths = paths;
    this.#plan = plan;
    this.#replay = new LockReplay(plan);
    this.#pass = new LogPass(this.#replay);
  }

  coverage(): LogCoverage {
    const { rewrittenAtMs, firstAnnotatedMs, annotatedMs, problems, notes } = this.#pass;
    const { assumedCounters, unreadCommands } = this.#replay;
    const fromMs = rewrittenAtMs ?? firstAnnotatedMs;
    const unread = [...unreadCommands].slice(0, 5).join(', ');
    return {
      files: this.#paths,
      from: fromMs === undefined ? undefined : isoSecond(fromMs),
      to: annotatedMs === undefined ? undefined : isoSecond(annotatedMs),
      period: `from ${this.#startWords()} to ${this.#endWords()}`,
      problems: [
        ...(this.#plan.hasStart
          ? []
          : ['the base file is missing, and with it earlier holders and counters']),
        ...problems,
        ...(unread === '' ? [] : [`the effect of ${unread} on this lock is not known`]),
      ],
      notes: [
        ...notes,
        ...[...assumedCounters].map(
          (counter) =>
            `the tokens are the values of ${counter}, which was raised together with each grant`,
        ),
        ...(firstAnnotatedMs === undefined
          ? [
              'the log has expiry times, but no timestamps; `aof-timestamp-enabled yes` adds them from Redis 7',
            ]
          : []),
      ],
    };
  }

  #startWords(): string {
    const { rewrittenAtMs, firstAnnotatedMs } = this.#pass;
    if (rewrittenAtMs !== undefined)
      return `the log's creation or last rewrite at ${isoSecond(rewrittenAtMs)}`;
    const start = 'the start of the log';
    return firstAnnotatedMs === undefined
      ? start
      : `${start} (first timestamp ${isoSecond(firstAnnotatedMs)})`;
  }

  #endWords(): string {
    const { annotatedMs, brokenFile } = this.#pass;
    if (annotatedMs !== undefined) return isoSecond(annotatedMs);
    if (brokenFile !== undefined) return 'the damage';
    return `the end of the log (file modified at ${isoTime(this.#modifiedMs)})`;
  }

  /**
   * Only a grant shows which counter issues the lock's tokens, and its value depends on every earlier
   * write. The log is then read again with that counter. The files stay open, because a rewrite deletes them.
   */
  *#read(): Generator<readonly FenceRecord[]> {
    const files: FileCursor[] = [];
    try {
      for (const path of this.#paths) files.push(new FileCursor(path));
      this.#modifiedMs = files.at(-1)?.modifiedMs ?? 0;
      const progress = { listed: 0 };
      while (!(yield* this.#readOnce(files, progress))) {
        this.#replay = new LockReplay(this.#plan);
        this.#pass = new LogPass(this.#replay);
      }
    } finally {
      for (const file of files) file.close();
    }
  }

  /** Omits the grants that earlier passes listed. Returns false if it has added a counter to the plan. */
  *#readOnce(
    files: readonly FileCursor[],
    progress: { listed: number },
  ): Generator<readonly FenceRecord[], boolean> {
    const steps = this.#pass.read(files);
    for (let [found, isDone] = [0, false]; !isDone;) {
      isDone = steps.next().done === true;
      const { unwatchedCounter, queue } = this.#replay;
      const { counters } = this.#plan;
      if (unwatchedCounter !== undefined && counters.length < maxCounters) {
        this.#plan = { ...this.#plan, counters: [...counters, unwatchedCounter] };
        return false;
      }
      const ended = queue.takeEnded();
      yield ended.slice(Math.max(0, progress.listed - found));
      found += ended.length;
      progress.listed = Math.max(progress.listed, found);
    }
    return true;
  }
}
