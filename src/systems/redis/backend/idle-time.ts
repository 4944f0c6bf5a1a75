/** The time since any client accessed a key. A grant and a renewal are such accesses. */
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import type { Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import type { RequestOptions, Sender } from '../client/connection.ts';
import { isRejection, whyUnanswered } from '../client/support.ts';
import type { RedisRecord } from '../conventions/types.ts';
import type { RecognizedKey } from '../conventions/recognize.ts';

/** Milliseconds since any client last accessed the key. */
export type IdleTime = Known<number>;

/**
 * Call this before reading the keys. A read resets the idle time (unavoidably, before Redis 7.2).
 */
export async function idleTime(
  context: RequestOptions & { readonly sender: Sender },
  keys: readonly Text[],
): Promise<ReadonlyMap<Text, IdleTime>> {
  const answers = await context.sender.sendAll(
    keys.map((key) => ['OBJECT', 'IDLETIME', textToBuffer(key)]),
    { signal: context.signal },
  );
  return new Map(keys.map((key, index) => [key, toIdleTime(answers[index])]));
}

function toIdleTime(answer: unknown): IdleTime {
  if (typeof answer === 'number') return known(answer * 1000);
  if (answer === null) return unknown('there is no such key');
  if (!(answer instanceof Error)) return unknown('the server does not report idle times');
  if (answer.message.includes('LFU'))
    return unknown('the server does not track idle times under an LFU maxmemory-policy');
  return isRejection(answer) ? whyUnanswered(answer, 'OBJECT IDLETIME') : unknown(answer.message);
}

const resolutionMs = 1000;
const dayMs = 86_400_000;

/** Keys with the same small integer can share one object, and therefore one idle time. */
export function isSharedInteger(value: string | undefined): boolean {
  return /^\d{1,4}$/.test(value ?? '');
}

/**
 * For how long the key has not been accessed. A key that was written under an LFU policy has a
 * counter in place of its access time, which later reads as any age up to 194 days. So an age of
 * days is believed only if both the server and the lease can be that old.
 */
export function minIdleMs(
  { idleMs = 0, value, ttlMs = Infinity }: RedisRecord,
  uptimeMs = Infinity,
): number | undefined {
  if (idleMs <= resolutionMs || isSharedInteger(value)) return undefined;
  return idleMs > dayMs && (idleMs > uptimeMs || ttlMs < dayMs) ? undefined : idleMs - resolutionMs;
}

/** These libraries set their string in a script. */
const scriptWriters: readonly string[] = [
  'node-redlock',
  'bullmq',
  'spring-integration',
  'bsm-redislock',
  'redlock-rb',
  'aioredlock',
];

/** Redis reuses the objects of script arguments, so a string from a script can begin with an old idle time. */
export function mayOverstateIdle(
  { idleMs = 0 }: RedisRecord,
  { convention, candidates }: RecognizedKey,
  uptimeMs = Infinity,
): boolean {
  if (idleMs > Math.min(dayMs, uptimeMs + 2 * resolutionMs)) return true;
  const libraries = [convention.id, ...candidates];
  // Every token of redis-py also fits node-redlock, but the reverse is rare.
  return libraries.some((id) => scriptWriters.includes(id)) && !libraries.includes('redis-py');
}
