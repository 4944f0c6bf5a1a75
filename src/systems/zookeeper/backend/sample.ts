/** Samples whether a grant's node persists and its session sends packets. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { known, valueOf, type Known, mapKnown } from '../../../base/domain/known.ts';
import type { LeaseObservation, RenewalSample } from '../../../locks/model/lease.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { autoLimitMs, type SampleRequest, windowLengthMs } from '../../../locks/lease-sampler.ts';
import { readIdentity } from './identity.ts';
import type { InspectContext } from './inspect.ts';
import { readGrantState, type GrantState } from './grant-state.ts';
import { readConnections } from '../client/members.ts';
import { sleep } from '../../../base/domain/waiting.ts';
import { noSample } from '../../../locks/model/liveness.ts';

/** Counts packets from the owner's session during the window as renewals. */
export async function sampleSession(
  context: InspectContext,
  seen: LockSnapshot,
  { forMs, signal, onProgress }: SampleRequest,
): Promise<RenewalSample> {
  if (seen.identity === undefined || seen.lease.kind !== 'session') {
    return noSample('not-applicable', 'the node has no session, so it is never renewed');
  }
  const identity = readIdentity(seen.identity);
  // Clients ping at a third of the timeout: two thirds of silence is a missed ping.
  const neededMs = mapKnown(seen.lease.timeoutMs, (ms) => Math.ceil((ms * 2) / 3));
  const totalMs = windowLengthMs(forMs, autoWindowMs(neededMs));
  const startedAt = performance.now();
  const observations: LeaseObservation[] = [];
  const sessionId = BigInt(seen.lease.sessionId);
  let first: Heard | undefined;
  let silentAtMs = startedAt;
  for (;;) {
    const elapsedMs = performance.now() - startedAt;
    const now = await readGrantState(context, identity, seen);
    const incarnation = now.kind === 'same' ? now.stat.czxid.toString() : undefined;
    observations.push({ atMs: elapsedMs, ttlMs: undefined, incarnation, epoch: undefined });
    const over = endOfGrant(now);
    if (over !== undefined) return { ...over, windowMs: elapsedMs, observations };
    const heard = await connectionOf(context, sessionId);
    first ??= heard;
    const packets = packetsBetween(first, heard);
    if (heard.kind === 'unknown' || elapsedMs >= totalMs || packets !== 0) {
      const sample =
        uncounted(first, heard, packets) ?? counted(packets, elapsedMs, neededMs, silentAtMs);
      return { ...sample, windowMs: elapsedMs, observations };
    }
    silentAtMs = startedAt + elapsedMs;
    onProgress?.(elapsedMs, totalMs);
    await sleep(Math.min(500, Math.max(20, totalMs - elapsedMs)), signal);
  }
}

function autoWindowMs(neededMs: Known<number>): number {
  return Math.min(valueOf(neededMs) ?? 3_000, autoLimitMs);
}

function endOfGrant(now: GrantState): RenewalSample | undefined {
  switch (now.kind) {
    case 'same':
      return undefined;
    case 'gone':
      return noSample('gone', "the holder's node no longer exists");
    case 'changed':
      return noSample('changed-hands', now.now);
    case 'refused':
      return noSample('not-applicable', now.reason);
  }
}

type Heard =
  | { readonly kind: 'connected'; readonly socket: string; readonly packets: number }
  | { readonly kind: 'disconnected' | 'unknown'; readonly reason: string };

async function connectionOf(context: InspectContext, sessionId: bigint): Promise<Heard> {
  const connections = await readConnections(context.target, context.timeoutMs);
  const found = valueOf(connections)?.get(sessionId);
  if (found?.packetsReceived !== undefined) {
    const socket = `${found.address} ${found.member}`;
    return { kind: 'connected', socket, packets: found.packetsReceived };
  }
  return connections.kind === 'known'
    ? { kind: 'disconnected', reason: 'the session is not connected to any queried member' }
    : { kind: 'unknown', reason: connections.reason };
}

/** Counters are per connection. Only a live client opens a new one, for example after an election. */
function packetsBetween(first: Heard, now: Heard): number {
  if (now.kind !== 'connected') return 0;
  return first.kind === 'connected' && first.socket === now.socket
    ? now.packets - first.packets
    : Math.max(1, now.packets);
}

/** Why the packet count is not usable, if it is not. */
function uncounted(first: Heard, now: Heard, packets: number): RenewalSample | undefined {
  if (packets < 0)
    return noSample(
      'discarded',
      "the server reset its packet counters, so the session's activity cannot be measured",
    );
  if (now.kind === 'connected') return undefined;
  const outcome = first.kind === 'connected' ? 'discarded' : 'not-applicable';
  return noSample(outcome, `the holder's session cannot be observed: ${now.reason}`);
}

function counted(
  packets: number,
  elapsedMs: number,
  neededMs: Known<number>,
  silentAtMs: number,
): Omit<RenewalSample, 'windowMs' | 'observations'> {
  const window = formatDuration(elapsedMs);
  const note =
    packets > 0
      ? `the holder's session sent ${packets} packet${packets === 1 ? '' : 's'} in ${window}: the client is alive, but its work may be stuck`
      : `the holder's session sent no packets in ${window}`;
  const outcome = packets > 0 ? 'renewed' : 'not-renewed';
  const lastRenewal =
    packets > 0 ? { afterMs: silentAtMs, beforeMs: performance.now() } : undefined;
  return { neededMs, renewals: known(packets), lastRenewal, outcome, note };
}
