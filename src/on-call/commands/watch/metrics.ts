/** `watch --metrics`: collects metrics and serves them to Prometheus. */
import { Registry } from 'prom-client';
import { errorMessage, systemCode } from '../../../base/domain/errors.ts';
import type { Endpoint } from '../../../base/domain/target.ts';
import { EventMetrics } from '../../metrics/event-metrics.ts';
import { LockGroups } from '../../watch/lock-groups.ts';
import { ResourceMetrics } from '../../metrics/resource-metrics.ts';
import { serveMetrics } from '../../metrics/serve-metrics.ts';
import {
  WatchMetrics,
  type ForcedRelease,
  type RecordedOwner,
} from '../../metrics/watch-metrics.ts';
import { hasRemoved } from '../../release-log/forced-releases.ts';
import { readChain } from '../../release-log/audit-log.ts';
import { auditLogFile } from '../../release-log/audit-log-file.ts';
import { auditRecords } from '../../release-log/audit-records.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { resourceDatabase } from '../../../systems/registry.ts';
import type { Io } from '../../../cli/io.ts';
import { followEvents } from './events.ts';
import type { WatchOptions } from './options.ts';
import type { WatchSink } from './sink.ts';
import { readText, writtenByPrograms } from '../../../base/platform/files/bounded-text.ts';

/**
 * Serves metrics until `end` is called.
 * @throws {UsageError} `metrics-address`
 */
export async function openMetrics(
  place: Endpoint,
  options: WatchOptions,
  io: Io,
  recordedOwner: RecordedOwner | undefined,
): Promise<WatchSink & { readonly url: string }> {
  const registry = new Registry();
  const groups = new LockGroups(options.metricsGroup ?? []);
  const metrics = new WatchMetrics(registry, {
    groups,
    recordedOwner,
    hottest: options.metricsTop,
    forcedReleases: () => forcedReleases(auditLogFile(io.env)),
  });
  const events =
    options.events === undefined
      ? undefined
      : new EventMetrics(registry, groups, options.metricsTop);
  const end = new AbortController();
  const resource = await resourceMetrics(registry, groups, options, end.signal);
  const server = await serveMetrics(place, async () => {
    await Promise.all([metrics.refresh(performance.now()), resource?.refresh()]);
    events?.refresh();
    return registry.metrics();
  });
  if (events !== undefined && options.events !== undefined) {
    const take = (line: string): void => {
      events.line(line);
    };
    followEvents(options.events, take, end.signal).catch((error: unknown) => {
      const what = errorMessage(error);
      io.err(`fencepost: ${printable(what)}; application event metrics are no longer updated\n`);
    });
  }
  return {
    url: server.url,
    take: ({ look: poll, changes, memory }) => {
      metrics.take(poll, changes, memory);
    },
    trouble: (backend, reason) => {
      metrics.reachable(backend.display, reason === undefined);
    },
    end: () => {
      end.abort();
      return server.close();
    },
  };
}

/** Queries once before the watch starts, so that a wrong URL or a missing log fails early. */
async function resourceMetrics(
  registry: Registry,
  groups: LockGroups,
  { resource, connectTimeout }: WatchOptions,
  signal: AbortSignal,
): Promise<ResourceMetrics | undefined> {
  if (resource === undefined) return undefined;
  const { countStaleRefusals } = await resourceDatabase.loadAttemptLog();
  const count = countStaleRefusals(resource, { connectTimeoutMs: connectTimeout, signal });
  await count();
  return new ResourceMetrics(registry, groups, count);
}

/** Returns undefined if this machine has no release log, which differs from a count of 0. */
async function forcedReleases(file: string): Promise<readonly ForcedRelease[] | undefined> {
  let text: string;
  try {
    text = await readText(file, writtenByPrograms);
  } catch (error) {
    if (systemCode(error, '') === 'ENOENT') return undefined;
    throw error;
  }
  return auditRecords(readChain(text).lines)
    .filter(hasRemoved)
    .flatMap(({ target, lock }) => (target === undefined ? [] : [{ target, lock }]));
}
