/** Samples the commands of one server, and then reads whether the keys that were asked for still exist. */
import { parseText, shortened, stringToText, type Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { LockRequests } from '../../../../locks/model/requests.ts';
import {
  byteLimitGap,
  maxSampleBytes,
  sampleRefused,
  type WantedRecord,
} from '../../../../locks/request-sampler.ts';
import type { Command, RedisConnection } from '../../client/connection.ts';
import type { MonitorEnd } from '../../client/monitor.ts';
import { listClients, type ClientRow } from '../clients.ts';
import {
  demandScore,
  foreignCounts,
  outlastsSample,
  requestsOf,
  type Connections,
  type SampledKeyState,
} from './key-requests.ts';
import { parseMonitorLine } from './monitor-line.ts';
import { RequestLog, type KeyLog } from './request-log.ts';

export interface ServerSample {
  readonly sampledMs: number;
  readonly gap: string | undefined;
  /** The most wanted first. */
  readonly wanted: readonly WantedRecord[];
  /** @param id a `logId` */
  requestsFor(id: string): LockRequests | undefined;
}

const maxReadKeys = 2000;
const maxWanted = 10;

/** @throws {GuardRefused} if the server refuses a command */
export async function sampleServer(
  server: RedisConnection,
  forMs: number,
  signal: AbortSignal,
  onStart: () => void,
): Promise<ServerSample> {
  const before = await requireClients(server, signal);
  const log = new RequestLog(server.database);
  const onLine = (text: string): void => {
    const line = parseMonitorLine(text);
    if (line !== undefined) log.add(line);
  };
  const end = await server.monitor({ forMs, maxBytes: maxSampleBytes, signal, onStart, onLine });
  if (end.by === 'refusal') throw refusalOf(server, end);
  log.finish();
  const lasting = [...before, ...(await requireClients(server, signal))];
  const connections: Connections = {
    names: new Map([
      ...lasting.map(({ address, name }) => [address, stringToText(name)] as const),
      ...log.clientNames,
    ]),
    lasting: new Set(lasting.map(({ address }) => address)),
  };
  const gap = {
    time: undefined,
    bytes: byteLimitGap(server.endpoint),
    disconnection: `the sample of ${server.endpoint} ended early, because its connection was lost`,
  }[end.by];
  return { ...(await evaluate({ server, signal }, log, connections, end.monitoredMs)), gap };
}

interface Reader {
  readonly server: RedisConnection;
  readonly signal: AbortSignal;
}

async function evaluate(
  reader: Reader,
  log: RequestLog,
  connections: Connections,
  sampledMs: number,
): Promise<Omit<ServerSample, 'gap'>> {
  const asked = [...log.keys.values()]
    .map((one) => {
      const counts = foreignCounts(one, connections);
      const isCreated = counts.some(({ isCreate }) => isCreate);
      const isWritten = one.field !== undefined && hasWrites(log.keys.get(one.key));
      return { one, isCreated, score: isWritten ? 0 : demandScore(one.key, counts) };
    })
    .filter(({ score, isCreated }) => score > 0 || isCreated)
    .sort((a, b) => b.score - a.score)
    .slice(0, maxReadKeys);
  const states = await readStates(reader, [...new Set(asked.map(({ one }) => one.key))]);
  const results = new Map<KeyLog, LockRequests>();
  const resultOf = (one: KeyLog): LockRequests => {
    const result = results.get(one) ?? requestsOf(one, states.get(one.key), connections, sampledMs);
    results.set(one, result);
    return result;
  };
  const wanted = new Map<Text, WantedRecord>();
  for (const { one, score } of asked) {
    const [name, state, requests] = [one.key, states.get(one.key), resultOf(one)];
    if (score === 0 || wanted.size >= maxWanted) break;
    const ttlMs = state?.kind === 'expiring' ? state.ttlMs : undefined;
    if (outlastsSample(state, requests) && !wanted.has(name))
      wanted.set(name, { name, ttlMs, requests });
  }
  return {
    sampledMs,
    wanted: [...wanted.values()],
    requestsFor(id) {
      const one = log.keys.get(id);
      return wanted.get(parseText(id))?.requests ?? (one && resultOf(one));
    },
  };
}

function hasWrites(log: KeyLog | undefined): boolean {
  return [...(log?.counts.values() ?? [])].some(({ role }) => role === 'writes');
}

/** Omits a key that this account may not read. */
async function readStates(
  { server, signal }: Reader,
  keys: readonly Text[],
): Promise<ReadonlyMap<Text, SampledKeyState>> {
  const commands = keys.flatMap((key): Command[] => [['TIME'], ['PTTL', textToBuffer(key)]]);
  const replies = await server.sendAll(commands, { signal });
  const states = new Map<Text, SampledKeyState>();
  for (const [at, key] of keys.entries()) {
    const [time, ttlMs] = replies.slice(2 * at, 2 * at + 2);
    if (typeof ttlMs !== 'number' || !Array.isArray(time)) continue;
    const deadlineMs = Number(time[0]) * 1000 + Number(time[1]) / 1000 + ttlMs;
    const kind = ttlMs === -1 ? 'endless' : 'absent';
    states.set(key, ttlMs < 0 ? { kind } : { kind: 'expiring', ttlMs, deadlineMs });
  }
  return states;
}

/** Without the names of the connections, our own reads would look like a waiter's. */
async function requireClients(
  server: RedisConnection,
  signal: AbortSignal,
): Promise<readonly ClientRow[]> {
  const clients = await listClients(server, { signal });
  if (clients.kind === 'unknown')
    throw sampleRefused(server.endpoint, clients.reason, clients.remedy);
  return clients.value;
}

function refusalOf(
  { endpoint }: RedisConnection,
  { command, reply }: MonitorEnd & { readonly by: 'refusal' },
): Error {
  return sampleRefused(
    endpoint,
    `it answered ${command} with "${shortened(stringToText(reply), 200)}"`,
    reply.startsWith('NOPERM') ? 'grant +monitor +subscribe +wait &fencepost-*' : undefined,
  );
}
