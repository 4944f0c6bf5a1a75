/** `watch --record`: writes recordings and restores earlier state from them. */
import { existsSync } from 'node:fs';
import { UsageError } from '../../../base/domain/errors.ts';
import { groupBy } from '../../../base/domain/group-by.ts';
import type { Backend } from '../../../locks/backend.ts';
import type { RecordedOwner } from '../../metrics/watch-metrics.ts';
import type { Summarizer } from '../../recordings/summary/summarizer.ts';
import { olderFile } from '../../recordings/recording-file.ts';
import { WatchRecorder } from '../../recordings/recorder.ts';
import { openSummaryWriter, type SummaryWriter } from '../../recordings/summary/summary-writer.ts';
import { nothingSeen, type Memory } from '../../watch/observation.ts';
import type { Io } from '../../../cli/io.ts';
import type { OpenedTarget } from '../../../cli/target-options.ts';
import { version } from '../../../cli/version.ts';
import type { WatchOptions } from './options.ts';
import type { WatchSink } from './sink.ts';

interface OpenRecordings {
  readonly sinks: readonly WatchSink[];
  readonly memories: ReadonlyMap<Backend, Memory>;
  readonly recordedOwner: RecordedOwner;
}

/** @throws {UsageError} `no-recording`, `not-a-recording`, `unwritable-recording` */
export async function openRecordings(
  pattern: string | undefined,
  options: WatchOptions,
  io: Io,
  targets: readonly OpenedTarget[],
): Promise<OpenRecordings> {
  const sinks: WatchSink[] = [];
  const memories = new Map<Backend, Memory>();
  const summarizers = new Map<string, Summarizer>();
  for (const [file, sharing] of groupBy(targets, (target) => fileOf(target, options))) {
    const backends = sharing.map(({ backend }) => backend);
    const isResumed = existsSync(file) || existsSync(olderFile(file));
    const { sink, writers } = await openRecording(file, pattern, options, io, backends);
    sinks.push(sink);
    for (const [{ display }, { summarizer }] of writers) summarizers.set(display, summarizer);
    if (!isResumed) continue;
    for (const backend of backends) memories.set(backend, await rememberedFrom(file, backend));
  }
  return {
    sinks,
    memories,
    recordedOwner: (target, lock) => summarizers.get(target)?.ownerOf(lock),
  };
}

function fileOf({ context }: OpenedTarget, { record }: WatchOptions): string {
  const file = typeof record === 'string' ? record : context?.recording;
  if (file !== undefined) return file;
  const cause = context ? `context "${context.name}" names no recording` : 'no context is in use';
  throw new UsageError(`--record requires a file, because ${cause}`, {
    code: 'no-recording',
    hint: 'write --record FILE, or set `recording: FILE` in the context',
  });
}

async function openRecording(
  file: string,
  pattern: string | undefined,
  { every: everyMs }: WatchOptions,
  io: Io,
  backends: readonly Backend[],
): Promise<{ readonly sink: WatchSink; readonly writers: ReadonlyMap<Backend, SummaryWriter> }> {
  const facts = {
    tool: `fencepost ${version()}`,
    targets: backends.map(({ display }) => display),
    ...(pattern === undefined ? {} : { pattern }),
    everyMs,
  };
  const reporter = (subject: string) => (problem: string | undefined) => {
    const what = problem === undefined ? 'is writable again' : `cannot be written: ${problem}`;
    io.err(`fencepost: ${subject} ${what}\n`);
  };
  const recorder = await WatchRecorder.open(file, facts, { onProblem: reporter('the recording') });
  const writers = new Map<Backend, SummaryWriter>();
  const onProblem = reporter("the recording's summary");
  for (const backend of backends) {
    const target = backend.display;
    writers.set(backend, await openSummaryWriter(file, { target, pattern, everyMs, onProblem }));
  }
  const sink: WatchSink = {
    take(step) {
      const { backend, look: poll, changes, cluster } = step;
      const writer = writers.get(backend);
      if (writer === undefined) return;
      if (cluster !== undefined) recorder.setCluster(cluster, poll.at);
      if (poll.tracking !== undefined) recorder.setTracking(poll.target, poll.tracking, poll.at);
      recorder.add(changes, poll.at);
      writer.summarizer.take(step);
    },
    trouble(backend, reason) {
      if (reason !== undefined) writers.get(backend)?.summarizer.interrupt();
    },
    async end() {
      await Promise.all([recorder, ...writers.values()].map((one) => one.close()));
    },
  };
  return { sink, writers };
}

/** Loads the last recorded tokens, so that the first poll detects a rollback between watches. */
async function rememberedFrom(file: string, { display }: Backend): Promise<Memory> {
  const { knownFences } = await import('../../recordings/known-fences.ts');
  const now = { monotonicMs: performance.now(), wallMs: Date.now() };
  return { ...nothingSeen, gone: await knownFences(file, display, now) };
}
