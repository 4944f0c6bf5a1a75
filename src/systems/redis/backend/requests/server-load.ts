/** Measures the load of a server, and refuses a sample that could hurt it. */
import { countWord } from '../../../../base/domain/amount.ts';
import { sleep } from '../../../../base/domain/waiting.ts';
import { sampleRefused } from '../../../../locks/request-sampler.ts';
import type { RedisConnection } from '../../client/connection.ts';
import { infoField, parseInfo } from '../../client/info.ts';
import { readBufferRoom } from '../tracking/buffer-limit.ts';

export interface ServerLoad {
  readonly commandsPerSecond: number;
  readonly bytesPerSecond: number;
  /** The share of one core that the server uses. */
  readonly cpuShare: number;
}

const maxLoad: ServerLoad = { commandsPerSecond: 10_000, bytesPerSecond: 2 ** 20, cpuShare: 0.5 };
/** What MONITOR adds to the server's processor time, from `npm run bench -- sample`. Text costs less than these binary bytes. */
const monitorCost = { commandMicroseconds: 5, byteNanoseconds: 150 };
/** The server's own rates would include our last listing. */
const measuredMs = 300;
const mib = 2 ** 20;

/** @throws {GuardRefused} if the server is busy, or lacks the memory for a sample that is not read */
export async function checkLoad(server: RedisConnection, signal: AbortSignal): Promise<ServerLoad> {
  const before = await readCounters(server, signal);
  await checkMemory(server, signal);
  await sleep(measuredMs, signal);
  const after = await readCounters(server, signal);
  const rate = (name: keyof typeof before): number =>
    (after[name] - before[name]) / (after.atSeconds - before.atSeconds);
  const load = {
    commandsPerSecond: rate('commands'),
    bytesPerSecond: rate('bytes'),
    cpuShare: rate('cpuSeconds'),
  };
  const excess = excessOf(load);
  if (excess === undefined) return load;
  throw sampleRefused(server.endpoint, `it is busy, and MONITOR would slow it down: ${excess}`);
}

function excessOf({ commandsPerSecond, bytesPerSecond, cpuShare }: ServerLoad): string | undefined {
  if (commandsPerSecond > maxLoad.commandsPerSecond)
    return `it runs ${countWord(Math.round(commandsPerSecond))} commands a second (limit: ${countWord(maxLoad.commandsPerSecond)})`;
  if (bytesPerSecond > maxLoad.bytesPerSecond)
    return `it receives ${(bytesPerSecond / mib).toFixed(1)} MiB a second (limit: ${maxLoad.bytesPerSecond / mib})`;
  return cpuShare > maxLoad.cpuShare
    ? `it uses ${Math.round(100 * cpuShare)}% of a core (limit: ${100 * maxLoad.cpuShare}%)`
    : undefined;
}

async function readCounters(
  server: RedisConnection,
  signal: AbortSignal,
): Promise<Record<'atSeconds' | 'commands' | 'bytes' | 'cpuSeconds', number>> {
  const sections = ['stats', 'cpu', 'replication'].map((name) => ['INFO', name] as const);
  const info = parseInfo(...(await server.sendAll(sections, { signal })));
  const number = (name: string): number => {
    const field = infoField(info, name);
    if (field.kind !== 'unknown') return Number(field.value);
    throw sampleRefused(server.endpoint, `its load is unknown: ${field.reason}`, field.remedy);
  };
  if (info.kind === 'known' && info.value.get('role') === 'slave')
    throw sampleRefused(
      server.endpoint,
      'clients do not ask a replica for a lock',
      'use the primary',
    );
  return {
    atSeconds: performance.now() / 1000,
    commands: number('total_commands_processed'),
    bytes: number('total_net_input_bytes'),
    cpuSeconds: number('used_cpu_sys') + number('used_cpu_user'),
  };
}

/** A full buffer counts towards maxmemory, so it could evict keys, or make writes fail. */
async function checkMemory(server: RedisConnection, signal: AbortSignal): Promise<void> {
  const { limitBytes, maxMemoryBytes, usedMemoryBytes } = await readBufferRoom(server, signal);
  const freeBytes = maxMemoryBytes === 0 ? Infinity : Math.max(0, maxMemoryBytes - usedMemoryBytes);
  if (limitBytes === 0)
    throw sampleRefused(
      server.endpoint,
      'if fencepost were suspended, nothing would limit the memory that the server uses for it',
      'set a hard client-output-buffer-limit for pubsub, such as 32mb',
    );
  if (freeBytes < 2 * limitBytes)
    throw sampleRefused(
      server.endpoint,
      `it has ${Math.floor(freeBytes / mib)} MiB left below maxmemory, and may buffer ${Math.ceil(limitBytes / mib)} MiB if fencepost is suspended; twice that must be free`,
    );
}

/** Describes the cost for the busiest server. */
export function costSentence(loads: readonly ServerLoad[]): string {
  const shareOf = ({ commandsPerSecond, bytesPerSecond }: ServerLoad): number =>
    (commandsPerSecond * monitorCost.commandMicroseconds) / 1e6 +
    (bytesPerSecond * monitorCost.byteNanoseconds) / 1e9;
  const percent = 100 * Math.max(...loads.map(shareOf));
  const commands = Math.round(Math.max(...loads.map((one) => one.commandsPerSecond)));
  const cost = percent < 1 ? 'under 1%' : `up to ${Math.round(percent)}%`;
  return `At ${countWord(commands)} commands a second, MONITOR costs the server ${cost} of one core.`;
}
