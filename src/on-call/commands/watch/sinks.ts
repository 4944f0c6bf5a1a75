/** The outputs of `watch` other than its view: a recording and metrics. */
import type { Backend } from '../../../locks/backend.ts';
import { UsageError } from '../../../base/domain/errors.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { nothingSeen, type Memory } from '../../watch/observation.ts';
import type { RecordedOwner } from '../../metrics/watch-metrics.ts';
import type { Io } from '../../../cli/io.ts';
import type { WatchOptions } from './options.ts';
import type { WatchSink } from './sink.ts';
import type { OpenedTarget } from '../../../cli/target-options.ts';

export interface WatchSinks extends WatchSink {
  trouble(backend: Backend, reason: string | undefined): void;
  /** Returns the state of a target before the first poll. */
  remembered(backend: Backend): Memory;
}

/**
 * Opens the sinks that the options request. The caller must call `end`.
 * @throws {UsageError} the recording is not writable, or the address cannot be bound
 */
export async function openSinks(
  pattern: string | undefined,
  options: WatchOptions,
  io: Io,
  targets: readonly OpenedTarget[],
): Promise<WatchSinks> {
  const counted = ['events', 'resource'] as const;
  const without = counted.find((name) => options[name] !== undefined);
  if (without !== undefined && options.metrics === undefined) {
    throw new UsageError(`--${without} requires --metrics`, {
      code: `${without}-without-metrics`,
      hint: 'add --metrics :9464',
    });
  }
  const sinks: WatchSink[] = [];
  let memories: ReadonlyMap<Backend, Memory> = new Map();
  let recordedOwner: RecordedOwner | undefined;
  if (options.record !== undefined) {
    const { openRecordings } = await import('./record.ts');
    const recordings = await openRecordings(pattern, options, io, targets);
    sinks.push(...recordings.sinks);
    ({ memories, recordedOwner } = recordings);
  }
  if (options.metrics !== undefined) {
    const { openMetrics } = await import('./metrics.ts');
    const metrics = await openMetrics(options.metrics, options, io, recordedOwner);
    io.err(`metrics at ${printable(metrics.url)}\n`);
    sinks.push(metrics);
  }
  return {
    take: (step) => {
      for (const sink of sinks) sink.take(step);
    },
    trouble: (backend, reason) => {
      for (const sink of sinks) sink.trouble?.(backend, reason);
    },
    remembered: (backend) => memories.get(backend) ?? nothingSeen,
    end: async () => {
      await Promise.all(sinks.map((sink) => sink.end()));
    },
  };
}
