/** Implements `watch`: follows the locks of each target and passes every poll to the view. */
import { setMaxListeners } from 'node:events';
import type { Backend, LockQuery } from '../../../locks/backend.ts';
import { checkConventionNames } from '../../../cli/config/catalogue.ts';
import { exitCodes, UsageError, type ExitCode } from '../../../base/domain/errors.ts';
import { parseText } from '../../../base/domain/text.ts';
import { watchLocks, type WatchOneOptions } from '../../watch/watch-locks.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import type { Io } from '../../../cli/io.ts';
import { openEach, type OpenedTarget } from '../../../cli/target-options.ts';
import { SampledLocks } from '../../triage/sampled-locks.ts';
import { sampleTargets } from '../common/sample.ts';
import { lineView } from './lines.ts';
import type { WatchOptions } from './options.ts';
import { openSinks, type WatchSinks } from './sinks.ts';
import type { ViewPlace, WatchView } from './view.ts';

/**
 * Watches until a signal arrives, `--for` elapses, or the view stops.
 * @throws {FencepostError} if the initial listing of a target fails
 */
export async function runWatch(
  pattern: string | undefined,
  options: WatchOptions,
  io: Io,
): Promise<ExitCode> {
  const form = formOf(options, io);
  if (options.convention !== undefined)
    await checkConventionNames(options.convention, options.conventions, io.env);
  const targets = await opened(options, io);
  const backends = targets.map(({ backend }) => backend);
  const names = targets.map(({ backend, context }) => context?.name ?? backend.display);
  const end = new AbortController();
  // Every pending request adds a listener, so more than ten is not a leak.
  setMaxListeners(0, end.signal);
  const stop = (): void => {
    end.abort('done');
  };
  let sinks: WatchSinks | undefined;
  let timer: NodeJS.Timeout | undefined;
  io.signal.addEventListener('abort', stop);
  try {
    const sampled = new SampledLocks(await sampleTargets(backends, options, io), pattern);
    timer = options.for === undefined ? undefined : setTimeout(stop, options.for);
    sinks = await openSinks(pattern, options, io, targets);
    const view = await openView(form, { options, io, backends, names, sampled, stop });
    await showAll(view, {
      sinks,
      backends,
      query: queryOf(pattern, options),
      options,
      signal: end.signal,
    });
  } catch (error) {
    // A requested stop is not an error. A process signal is still reported.
    if (!end.signal.aborted || io.signal.aborted) throw error;
  } finally {
    clearTimeout(timer);
    io.signal.removeEventListener('abort', stop);
    stop();
    await sinks?.end();
    await Promise.allSettled(backends.map((backend) => backend.close()));
  }
  return exitCodes.ok;
}

async function opened(options: WatchOptions, io: Io): Promise<readonly OpenedTarget[]> {
  return (await openEach(options, io)).map((one) => {
    if ('failure' in one) throw one.failure;
    const { follow, display } = one.backend;
    if ('unsupported' in follow) {
      io.err(`fencepost: polling ${printable(display)}: ${follow.unsupported}\n`);
    }
    return one;
  });
}

type Form = NonNullable<WatchOptions['output']>;

function formOf({ output }: WatchOptions, io: Io): Form {
  const canDraw = io.outIsTerminal && io.inIsTerminal && io.env['TERM'] !== 'dumb';
  if (output !== 'screen') return output ?? (canDraw ? 'screen' : 'jsonl');
  if (canDraw) return output;
  throw new UsageError('-o screen requires an interactive terminal', {
    code: 'no-terminal',
    hint: 'use -o text or -o jsonl',
  });
}

async function openView(form: Form, place: ViewPlace): Promise<WatchView> {
  if (form !== 'screen') return lineView(form, place);
  const { screenView } = await import('./screen.ts');
  return screenView(place);
}

interface Work {
  readonly sinks: WatchSinks;
  readonly backends: readonly Backend[];
  readonly query: LockQuery;
  readonly options: WatchOptions;
  readonly signal: AbortSignal;
}

async function showAll(view: WatchView, work: Work): Promise<void> {
  const { sinks, backends, query, options, signal } = work;
  const follow = (backend: Backend): WatchOneOptions => ({
    query,
    remembered: sinks.remembered(backend),
    identifiesCluster: options.record !== undefined,
    everyMs: options.every,
    limit: options.limit,
    ...(options.rate === undefined ? {} : { rereadsPerSecond: options.rate }),
    visible: () => view.visible?.(backend) ?? [],
    // A recording and metrics rely on regular polls.
    restMs: (key) =>
      (options.record ?? options.metrics) === undefined ? (view.restMs?.(backend, key) ?? 0) : 0,
    onTrouble: (reason) => {
      sinks.trouble(backend, reason);
      view.trouble(backend, reason);
    },
    onLimit: () => {
      view.limited(backend);
    },
  });
  try {
    for await (const step of watchLocks(backends, follow, signal)) {
      sinks.take(step);
      await view.take(step);
    }
  } finally {
    await view.end();
  }
}

function queryOf(pattern: string | undefined, options: WatchOptions): LockQuery {
  return {
    pattern: pattern === undefined ? undefined : parseText(pattern),
    ...(options.pattern === undefined ? {} : { lockPatterns: options.pattern }),
    trustsPattern: pattern !== undefined && pattern !== '*',
    all: options.all ?? false,
    conventions: options.convention,
    ratePerSecond: options.rate,
  };
}
