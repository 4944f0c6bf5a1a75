/** Samples the commands of all the servers that grant the locks of a target. */
import type { LockSnapshot } from '../../../../locks/model/lock.ts';
import { retryingClients, type LockRequests } from '../../../../locks/model/requests.ts';
import type { RequestSample, RequestSampler } from '../../../../locks/request-sampler.ts';
import type { RedisConnection } from '../../client/connection.ts';
import type { RedisConventions } from '../../conventions/recognize.ts';
import { reachable, storedLock } from '../waiters/sleepers.ts';
import { logId } from './request-log.ts';
import { sampleServer, type ServerSample } from './sample-server.ts';
import { checkLoad, costSentence } from './server-load.ts';

export function redisSampler(
  primaries: (signal: AbortSignal) => Promise<readonly RedisConnection[]>,
  conventions: RedisConventions,
): RequestSampler {
  return {
    seesGrants: true,
    async cost(signal) {
      const servers = await reachable(await primaries(signal), signal);
      return costSentence(await Promise.all(servers.map((one) => checkLoad(one, signal))));
    },
    async run(forMs, signal, onStart) {
      const all = await primaries(signal);
      const servers = await reachable(all, signal);
      await Promise.all(servers.map((one) => checkLoad(one, signal)));
      const missed = all
        .filter((one) => !servers.includes(one))
        .map(({ endpoint }) => `${endpoint} did not answer, and was not sampled`);
      return joined(await sampleEach(servers, forMs, signal, onStart), missed, conventions);
    },
  };
}

/** If one server fails, the others stop too. */
async function sampleEach(
  servers: readonly RedisConnection[],
  forMs: number,
  signal: AbortSignal,
  onStart: (() => void) | undefined,
): Promise<readonly ServerSample[]> {
  const ended = new AbortController();
  const untilEnd = AbortSignal.any([signal, ended.signal]);
  let started = 0;
  const countStart = (): void => {
    started += 1;
    if (started === servers.length) onStart?.();
  };
  try {
    return await Promise.all(servers.map((one) => sampleServer(one, forMs, untilEnd, countStart)));
  } finally {
    ended.abort();
  }
}

function joined(
  samples: readonly ServerSample[],
  missed: readonly string[],
  conventions: RedisConventions,
): RequestSample {
  const sampledMs = Math.min(...samples.map((one) => one.sampledMs));
  const nothing: LockRequests = { sampledMs, clients: [] };
  // A Redlock client asks every server, and fails only on those that have the lock.
  const busiest = (ids: readonly string[]): LockRequests =>
    samples
      .flatMap((sample) => ids.flatMap((id) => sample.requestsFor(id) ?? []))
      .sort((a, b) => weightOf(b) - weightOf(a))[0] ?? nothing;
  const wanted = new Map(samples.flatMap((one) => one.wanted).map((one) => [one.name, one]));
  return {
    sampledMs,
    gaps: [...missed, ...samples.flatMap(({ gap }) => gap ?? [])],
    wanted: [...wanted.values()].map((one) => ({ ...one, requests: busiest([one.name]) })),
    requestsFor: (lock) => busiest(idsOf(lock, conventions)),
  };
}

function weightOf(requests: LockRequests): number {
  const { clients, takers = [] } = requests;
  return 1000 * retryingClients(requests).length + clients.length + takers.length;
}

function idsOf(lock: LockSnapshot, conventions: RedisConventions): readonly string[] {
  const { key, convention } = storedLock(lock, conventions);
  const { name } = lock.ref;
  const hashes = convention.fieldLocks?.hashesOf(name) ?? [];
  return [key, ...hashes.map((hash) => logId(hash, name))];
}
