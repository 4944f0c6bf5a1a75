/** Reads the grants of a lock from ZooKeeper's transaction logs. */
import { selectConventions } from '../../../locks/conventions/convention-set.ts';
import type { FenceRecord } from '../../../locks/model/fence.ts';
import type { Text } from '../../../base/domain/text.ts';
import {
  isoTime,
  type LogCoverage,
  type OpenedLog,
  type ServerLogFormat,
} from '../../../locks/server-log/server-log.ts';
import { zookeeperConventions } from '../conventions/built-in.ts';
import { findDataFiles, type DataFiles } from './files.ts';
import { LockPaths } from './lock-paths.ts';
import { NodeReplay } from './lock-replay.ts';
import { LogWalk, type LogStretch } from './log-walk.ts';
import { LogSurvey } from './survey.ts';
import { WatchedPaths } from './watched-paths.ts';

export const serverLog: ServerLogFormat = {
  description: "ZooKeeper's version-2 folder or one of its log.* files",
  open(path, ref, options) {
    const files = findDataFiles(path);
    if (files === undefined) return undefined;
    const conventions = selectConventions(zookeeperConventions, options);
    return new TransactionLog(files, ref.name, new LockPaths(ref, conventions));
  },
};

const maxListedGaps = 5;

class TransactionLog implements OpenedLog {
  readonly batches = this.#read();
  readonly #files: DataFiles;
  readonly #watched: WatchedPaths;
  readonly #survey: LogSurvey;
  readonly #walk: LogWalk;
  readonly #replay: NodeReplay;
  #hasGrants = false;
  #hasDoubtfulGrants = false;

  constructor(files: DataFiles, name: Text, paths: LockPaths) {
    this.#files = files;
    this.#watched = new WatchedPaths(paths.all);
    this.#survey = new LogSurvey(name);
    this.#walk = new LogWalk(this.#watched, this.#survey);
    this.#replay = new NodeReplay(paths, this.#survey);
  }

  coverage(): LogCoverage {
    const { stretches, problems, notes } = this.#walk;
    const [from, to] = [isoTime(stretches[0]?.fromMs), isoTime(stretches.at(-1)?.toMs)];
    return {
      files: this.#files.logs,
      from,
      to,
      period: from === undefined ? 'for a log without transactions' : `from ${from} to ${to}`,
      problems: [
        ...problems,
        ...gapsIn(stretches),
        ...this.#replay.explanations,
        ...(this.#hasDoubtfulGrants
          ? [
              "older nodes are not known; copy the server's uncompressed snapshot.* files beside its logs",
            ]
          : []),
      ],
      notes: [
        ...notes,
        ...(this.#hasGrants
          ? []
          : ["in the log, a path begins with the client's chroot, if it has one"]),
      ],
    };
  }

  /** The first reading finds the nodes that are older than the log. The second lists the grants. */
  *#read(): Generator<readonly FenceRecord[]> {
    const { logs, snapshots } = this.#files;
    yield* this.#withBatches(this.#walk.read(logs));
    yield* this.#withBatches(this.#survey.addSnapshots(snapshots, this.#watched));
    const again = new LogWalk(this.#watched, this.#replay, this.#walk.records);
    yield* this.#withBatches(again.read(logs));
    this.#replay.finish(this.#walk.isWhole);
    yield this.#takeEnded();
  }

  *#withBatches(steps: Generator<void>): Generator<readonly FenceRecord[]> {
    try {
      while (steps.next().done !== true) yield this.#takeEnded();
    } finally {
      steps.return(undefined);
    }
  }

  #takeEnded(): readonly FenceRecord[] {
    const ended = this.#replay.queue.takeEnded();
    this.#hasGrants ||= ended.length > 0;
    this.#hasDoubtfulGrants ||= ended.some(({ flags }) => flags !== undefined);
    return ended;
  }
}

function gapsIn(stretches: readonly LogStretch[]): readonly string[] {
  const gaps = stretches
    .slice(1)
    .map(
      ({ fromMs }, at) =>
        `transactions are missing between ${isoTime(stretches[at]?.toMs)} and ${isoTime(fromMs)}`,
    );
  const more = gaps.length - maxListedGaps;
  return more > 0 ? [...gaps.slice(0, maxListedGaps), `more gaps: ${more}`] : gaps;
}
