/** Executes a cleanup: checks the role, sends one script once, and reports the result. */
import { FencepostError, Interrupted } from '../../../../base/domain/errors.ts';
import { known, unknown, type Known } from '../../../../base/domain/known.ts';
import type { LockDetail } from '../../../../locks/model/lock.ts';
import type { ReleaseResult } from '../../../../locks/model/release.ts';
import { bytesToText, stringToText, type Text, parseText } from '../../../../base/domain/text.ts';
import type { Command, RedisConnection, Sender } from '../../client/connection.ts';
import { readLeftovers, type StoredLeftovers } from './leftovers.ts';
import { roleProblem, misrouted } from './release.ts';
import { asArray, asNumber } from '../../client/replies.ts';
import { cleanScript } from '../scripts/clean.ts';
import { countSubscribers } from '../siblings.ts';
import { formatDuration } from '../../../../base/domain/duration.ts';
import { neverAborted } from '../../../../base/domain/waiting.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import { refusedRelease, unknownRelease } from '../../../../locks/release-results.ts';
import { isCommandUnavailable } from '../../client/support.ts';
import { cleanWithoutScript } from '../scriptless/clean.ts';

/** @throws {TargetError} when the server cannot be reached: nothing was sent */
export async function cleanLeftovers(
  { connection, sender }: { readonly connection: RedisConnection; readonly sender: Sender },
  seen: LockDetail,
  { timeoutMs }: { readonly timeoutMs: number },
  signal: AbortSignal,
): Promise<ReleaseResult> {
  const stored = readLeftovers(seen);
  if (stored.database !== connection.database) throw misrouted('leftovers of another database');
  const session = await connection.session(signal);
  const otherSide = await roleProblem(session, { runId: stored.runId }, signal);
  if (otherSide !== undefined) return otherSide;
  const listeners =
    stored.entries.length === 0 ? await countListeners(sender, stored, signal) : undefined;
  if (signal.aborted) throw new Interrupted();
  try {
    const how = { signal: neverAborted(), doing: 'write', timeoutMs } as const;
    const [reply] = await session.sendAll([cleanCommand(stored)], how);
    if (reply instanceof Error && !isCommandUnavailable(reply)) throw reply;
    const result =
      reply instanceof Error
        ? await connection.withDedicatedSession(
            how.signal,
            async (dedicated) =>
              (await roleProblem(dedicated, { runId: stored.runId }, how.signal)) ??
              interpret(await cleanWithoutScript(dedicated, stored, how)),
          )
        : interpret(asArray(reply, 'the clean script'));
    return listeners === undefined ? result : notificationOnly(result, listeners, seen);
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    if (error.definite) return refusedRelease(error.message, error.remedy);
    const reason = 'the reply was lost: check the remaining entries with `fencepost show`';
    return unknownRelease(reason, error.message);
  }
}

/** Subscribers on all nodes. In a Cluster, PUBLISH counts only those of the node that runs it. */
async function countListeners(
  sender: Sender,
  { wake }: StoredLeftovers,
  signal: AbortSignal,
): Promise<Known<number>> {
  if (wake === undefined) return known(0);
  let { channel } = wake;
  if (wake.list !== undefined) {
    const head = await sender.send(['LINDEX', textToBuffer(wake.list), 0], { signal });
    if (head === null) return known(0);
    channel = parseText(`${channel}:${wordOf(head)}`);
  }
  return (await countSubscribers(sender, [channel], { signal })).get(channel) ?? known(0);
}

/** With no entry to remove, the command succeeds only if a waiter received the notification. */
function notificationOnly(
  result: ReleaseResult,
  listeners: Known<number>,
  seen: LockDetail,
): ReleaseResult {
  if (result.outcome !== 'released') return result;
  const { woken, reply, fenceRaisedTo } = result;
  if (woken.kind === 'unknown') return { ...refusedRelease(woken.reason), reply };
  if (woken.value > 0) return result;
  if (seen.server.slot !== undefined) {
    if (listeners.kind === 'unknown') {
      const reason = `nothing was removed, and it is unknown whether any waiter was notified: ${listeners.reason}`;
      return { outcome: 'unknown', reason, reply, fenceRaisedTo };
    }
    if (listeners.value > 0) return { ...result, woken: listeners };
  }
  return {
    ...refusedRelease(
      'nothing changed: no entry can be removed yet, and no waiter received the notification',
      blockedRemedy(seen),
    ),
    reply,
  };
}

function blockedRemedy({ waiters }: LockDetail): string {
  const head = waiters.kind === 'exact' ? waiters.list[0] : undefined;
  if (head === undefined) return 'run `fencepost show` to see the current waiters';
  const blocks = `${head.owner ?? 'the first waiter'} blocks the queue`;
  return head.lease?.kind === 'ttl'
    ? `${blocks} for another ${formatDuration(head.lease.ttlMs)}; run clean again after that`
    : `${blocks} and has no timeout; if its process is gone, remove it from the queue with LREM`;
}

function cleanCommand({ lock, entries, counter, wake }: StoredLeftovers): Command {
  const keys: Text[] = [lock];
  const numberOf = (key: Text | undefined): string => {
    if (key === undefined) return '';
    const at = keys.indexOf(key);
    return String(at === -1 ? keys.push(key) : at + 1);
  };
  const rest = [
    numberOf(counter),
    wake === undefined ? '' : textToBuffer(wake.channel),
    wake?.message ?? '',
    numberOf(wake?.list),
    ...entries.flatMap(({ times, member, dueMs, queue }) => [
      numberOf(times),
      numberOf(queue?.list),
      queue?.place ?? '',
      textToBuffer(member),
      String(dueMs),
    ]),
  ];
  return ['EVAL', cleanScript, keys.length, ...keys.map(textToBuffer), ...rest];
}

function interpret(answer: readonly unknown[]): ReleaseResult {
  const [outcome = '', second = '', third = '', fourth = ''] = answer.map(wordOf);
  const base = { reply: stringToText(answer.map(wordOf).join(' ')), fenceRaisedTo: undefined };
  switch (outcome) {
    case 'changed':
      return { ...base, outcome: 'changed-hands', now: `${second} ${third}` };
    case 'refused':
      // Before Redis 7, a denial can occur after some entries were removed.
      return third === '0'
        ? { ...refusedRelease(second), reply: base.reply }
        : { ...base, outcome: 'unknown', reason: `refused after ${third} entries: ${second}` };
    case 'cleaned': {
      const reported = asNumber(answer[2], 'the clean script');
      const woken =
        reported < 0
          ? unknown(`Redis refused the notification to waiters: ${fourth}`)
          : known(reported);
      return { ...base, outcome: 'released', woken };
    }
    default:
      throw misrouted(`the answer ${base.reply}`);
  }
}

/** Members may be any bytes. */
function wordOf(part: unknown): string {
  return Buffer.isBuffer(part) ? bytesToText(part) : stringToText(String(part));
}
