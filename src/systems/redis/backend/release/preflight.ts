/** Checks during planning that the server has, and the account may run, every command of a plan. */
import type { LockDetail, LockSnapshot } from '../../../../domain/lock/lock.ts';
import type { Preflight, PreviewOptions } from '../../../../domain/lock/release.ts';
import type { Argument, RedisConnection } from '../../client/connection.ts';
import { isRefusal, isUnknownCommand, tolerated } from '../../client/errors.ts';
import { readIdentity } from './identity.ts';
import { readLeftovers } from './leftovers.ts';
import { cleanNeeds, releaseNeeds, type Needed, type Needs } from '../needed-commands.ts';
import { planFor, type ReleasePlan } from './preview.ts';
import { keyBytes } from './release-command.ts';
import type { ReleaseContext } from './release.ts';
import { asArray } from '../../client/replies.ts';
import { preflightScript } from '../scripts/preflight.ts';

export async function preflightRelease(
  { connection, conventions }: ReleaseContext,
  { identity }: LockSnapshot,
  how: PreviewOptions,
  signal: AbortSignal,
): Promise<Preflight> {
  const stored = identity && readIdentity(identity.record, conventions);
  const plan = stored && planFor(stored, stored.record);
  if (plan?.grant === undefined) return { result: 'ok' };
  const { required, notifying } = releaseNeeds(plan.grant, plan.release, how.hold !== undefined);
  return check(connection, { required: [...required, ...counterRepair(plan)], notifying }, signal);
}

/** A fence counter that is behind the holder's token is set before it is raised. */
function counterRepair({ stored, release: { fenceKey }, floor }: ReleasePlan): Needed[] {
  if (fenceKey === undefined) return [];
  const counter = stored.record.siblings.get(fenceKey)?.value ?? '0';
  return counter === String(floor) ? [] : [['SET', fenceKey, 'v']];
}

export function preflightClean(
  connection: RedisConnection,
  seen: LockDetail,
  signal: AbortSignal,
): Promise<Preflight> {
  return check(connection, cleanNeeds(readLeftovers(seen)), signal);
}

async function check(
  connection: RedisConnection,
  needs: Needs,
  signal: AbortSignal,
): Promise<Preflight> {
  const { endpoint } = connection;
  const required = [...new Map(needs.required.map((one) => [one.join(' '), one])).values()];
  const all = [...required, ...needs.notifying];
  const reply = await connection
    .send(['EVAL', preflightScript, 0, ...all.flatMap(toArguments)], { signal })
    .catch(tolerated);
  if (isRefusal(reply)) return { result: 'denied', ...explain(['EVAL'], 'denied', endpoint) };
  if (isUnknownCommand(reply))
    return { result: 'denied', ...explain(['EVAL'], 'missing', endpoint) };
  if (reply instanceof Error)
    return { result: 'unchecked', reason: `permissions were not checked: ${reply.message}` };
  const answers = asArray(reply, 'the preflight script').map(String);
  const at = answers.findIndex((answer) => answer === 'denied' || answer === 'missing');
  const failed = all[at];
  if (failed !== undefined) {
    const { reason, remedy } = explain(failed, answers[at], endpoint);
    return at < required.length
      ? { result: 'denied', reason, remedy }
      : { result: 'incomplete', reason: `waiters would not be notified: ${reason}`, remedy };
  }
  return answers.includes('unchecked')
    ? {
        result: 'unchecked',
        reason: 'permissions can be checked in advance only on Redis 7 or later',
      }
    : { result: 'ok' };
}

function toArguments([command, subject, ...rest]: Needed): Argument[] {
  const words: Argument[] = command === 'EVAL' ? [command, '', 1] : [command];
  if (subject !== undefined) words.push(keyBytes(subject));
  for (const word of rest) words.push(word);
  return [words.length, ...words];
}

function explain(
  [command, subject]: Needed,
  answer: string | undefined,
  endpoint: string,
): { reason: string; remedy: string } {
  if (answer === 'missing') {
    return {
      reason: `${endpoint} has no ${command} command`,
      remedy: `enable ${command} on the server`,
    };
  }
  const needed = `needs +${command.toLowerCase()}`;
  return {
    reason: `this account may not run ${subject === undefined ? command : `${command} for ${subject}`} on ${endpoint}`,
    remedy:
      subject === undefined
        ? needed
        : `${needed} and access to that ${command === 'PUBLISH' ? 'channel' : 'key'}`,
  };
}
