/**
 * Finds the keys that other clients keep asking for. A failed SET NX resets the idle time of a key
 * and leaves its deadline alone. Neither OBJECT IDLETIME nor PTTL resets it.
 */
import type { Text } from '../../../../base/domain/text.ts';
import { sleep } from '../../../../base/domain/waiting.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { Command, Sender } from '../../client/connection.ts';
import { idleTime } from '../idle-time.ts';
import { hasSameDeadline, type PttlReading } from '../key-deadline.ts';
import { onOwnRead } from '../../client/own-reads.ts';
import { unknown, valueOf, type Known } from '../../../../base/domain/known.ts';

export interface KeyAccesses {
  /** Undefined if the key was never left alone for long enough to tell. */
  isAccessed: boolean | undefined;
  /** Why the idle time could not be read. */
  problem?: Known<never>;
  /** How often the deadline was found to have moved. */
  extensions: number;
}

interface WatchedKey extends KeyAccesses {
  readonly key: Text;
  deadline: PttlReading | undefined;
  /** An access up to this monotonic time may have been a renewal, or a read of our own. */
  explainedUntilMs: number;
  /** The polls that could have shown an access. One alone misses an access in the previous second. */
  fairPolls: number;
  ownReads: number;
}

/** An idle time is in whole seconds, on a clock that the server advances ten times a second. */
const resolutionMs = 1000;
const clockLagMs = 400;
const minIntervalMs = 750;
/** Many keys are polled less often. */
const maxPollsPerSecond = 3000;
const batchSize = 200;
const maxOvertimeMs = 10_000;
/** A key that this process keeps reading will not be left alone later either. */
const maxOwnReads = 2;

/** A shorter period shows no access. */
export const minPeriodMs = resolutionMs + clockLagMs;

export async function watchAccesses(
  sender: Sender,
  keys: readonly Text[],
  forMs: number,
  signal: AbortSignal,
): Promise<ReadonlyMap<Text, KeyAccesses>> {
  const startMs = performance.now();
  const endMs = startMs + forMs;
  const watched = new Map(keys.map((key) => [key, newKey(key)]));
  const stopListening = onOwnRead(({ keys: read, hasEnded }) => {
    for (const one of read.flatMap((key) => watched.get(key) ?? [])) {
      one.explainedUntilMs = hasEnded ? performance.now() : Infinity;
      if (hasEnded) one.ownReads += 1;
    }
  });
  try {
    let open = [...watched.values()];
    const intervalMs = Math.max(minIntervalMs, (1000 * open.length) / maxPollsPerSecond);
    const start = intervalMs > minIntervalMs ? readDeadlines : begin;
    for (const batch of batchesOf(open)) await start(sender, batch, signal);
    // The last poll should end with the period, and takes about as long as this first round.
    const lastPollMs = Math.max(endMs - (performance.now() - startMs), startMs + minPeriodMs);
    const neededPolls = forMs >= minPeriodMs + resolutionMs ? 2 : 0;
    const lacksPolls = (one: WatchedKey): boolean =>
      one.fairPolls < neededPolls && one.extensions === 0 && one.ownReads <= maxOwnReads;
    while (open.length > 0) {
      const leftMs = lastPollMs - performance.now();
      // Slow replies must not use up the period.
      if (leftMs <= 0 && (-leftMs > maxOvertimeMs || !open.some(lacksPolls))) break;
      await sleep(Math.min(intervalMs, leftMs > 0 ? Math.ceil(leftMs) + 1 : minIntervalMs), signal);
      for (const batch of batchesOf(open)) await poll(sender, batch, signal);
      open = open.filter(({ isAccessed, problem }) => isAccessed !== true && problem === undefined);
    }
    return watched;
  } finally {
    stopListening();
  }
}

function newKey(key: Text): WatchedKey {
  const explainedUntilMs = performance.now();
  return {
    key,
    isAccessed: undefined,
    extensions: 0,
    deadline: undefined,
    explainedUntilMs,
    fairPolls: 0,
    ownReads: 0,
  };
}

function* batchesOf(keys: readonly WatchedKey[]): Generator<readonly WatchedKey[]> {
  for (let at = 0; at < keys.length; at += batchSize) yield keys.slice(at, at + batchSize);
}

/** If a key has been idle for a while, even an access right after the start stands out. */
async function begin(
  sender: Sender,
  keys: readonly WatchedKey[],
  signal: AbortSignal,
): Promise<void> {
  await readDeadlines(sender, keys, signal);
  const before = keys.map(({ explainedUntilMs }) => explainedUntilMs);
  const idleTimes = await idleTime(
    { sender, signal },
    keys.map(({ key }) => key),
  );
  const receivedMs = performance.now();
  for (const [at, one] of keys.entries()) {
    const idleMs = valueOf(idleTimes.get(one.key) ?? unknown('not read')) ?? 0;
    if (idleMs > minPeriodMs && one.explainedUntilMs === before[at] && before[at] !== Infinity)
      one.explainedUntilMs = receivedMs - idleMs + minPeriodMs;
  }
}

async function poll(
  sender: Sender,
  keys: readonly WatchedKey[],
  signal: AbortSignal,
): Promise<void> {
  const sentMs = performance.now();
  const due = keys.filter(({ explainedUntilMs }) => sentMs - explainedUntilMs >= minPeriodMs);
  const idleTimes = await idleTime(
    { sender, signal },
    due.map(({ key }) => key),
  );
  const earliestAccessMs = new Map<WatchedKey, number>();
  for (const one of due) {
    const idle = idleTimes.get(one.key) ?? unknown('not read');
    one.fairPolls += sentMs - one.explainedUntilMs >= minPeriodMs + resolutionMs ? 2 : 1;
    if (idle.kind === 'unknown') one.problem = idle;
    else if (sentMs - idle.value - minPeriodMs < one.explainedUntilMs) one.isAccessed = false;
    else earliestAccessMs.set(one, sentMs - idle.value - minPeriodMs);
  }
  // The deadline is read after the idle time, so that it shows every renewal that reset it.
  await readDeadlines(sender, keys, signal);
  for (const [one, accessMs] of earliestAccessMs)
    if (accessMs >= one.explainedUntilMs) one.isAccessed = true;
}

async function readDeadlines(
  sender: Sender,
  keys: readonly WatchedKey[],
  signal: AbortSignal,
): Promise<void> {
  const commands = keys.map(({ key }): Command => ['PTTL', textToBuffer(key)]);
  const sentMs = performance.now();
  const replies = await sender.sendAll(commands, { signal });
  const receivedMs = performance.now();
  for (const [at, one] of keys.entries()) {
    const deadline = { pttlMs: Number(replies[at]), sentMs, receivedMs };
    if (one.deadline !== undefined && hasSameDeadline(one.deadline, deadline)) continue;
    if (one.deadline !== undefined) one.extensions += 1;
    one.deadline = deadline;
    one.explainedUntilMs = Math.max(one.explainedUntilMs, receivedMs);
  }
}
