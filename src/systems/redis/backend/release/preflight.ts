/** Checks during planning that the server has, and the account may run, every command of a plan. */
import type { LockDetail, LockSnapshot } from '../../../../locks/model/lock.ts';
import type { Preflight, PreviewOptions } from '../../../../locks/model/release.ts';
import type { Command, RedisConnection } from '../../client/connection.ts';
import { isAclRefusal, isUnknownCommand, tolerated } from '../../client/errors.ts';
import { readIdentity } from './identity.ts';
import { readLeftovers } from './leftovers.ts';
import {
  cleanNeeds,
  releaseNeeds,
  restoreNeeds,
  type Needed,
  type Needs,
  type RestoredKeys,
} from '../needed-commands.ts';
import { planFor, recordUndoAbility, type RecordRelease } from './preview.ts';
import type { RedisConventions } from '../../conventions/recognize.ts';
import { asArray } from '../../client/replies.ts';
import { preflightScript } from '../scripts/preflight.ts';
import type { Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import { isCommandUnavailable } from '../../client/support.ts';
import type { RedisGrant } from '../../conventions/types.ts';
import { dryRun } from '../scriptless/availability.ts';
import { isPlainDelete, probeDeleteIfEqual } from '../scriptless/conditional-delete.ts';
import { collectionCommands } from '../scriptless/release-writes.ts';
import { undoProblemOf } from '../../../../locks/restoration.ts';
import { needsTransaction } from '../scriptless/release.ts';

export async function preflightRelease(
  {
    connection,
    conventions,
  }: { readonly connection: RedisConnection; readonly conventions: RedisConventions },
  { identity }: LockSnapshot,
  how: PreviewOptions,
  signal: AbortSignal,
): Promise<Preflight> {
  const stored = identity && readIdentity(identity.record, conventions);
  const plan = stored && planFor(stored, stored.record);
  if (plan?.grant === undefined) return { result: 'ok' };
  const { required, notifying } = releaseNeeds(plan.grant, plan.release, how.hold !== undefined);
  const needs = { required: [...required, ...counterRepair(plan)], notifying };
  const { grant } = plan;
  const isPlain = async (): Promise<boolean> =>
    how.hold === undefined &&
    isPlainDelete(grant, plan.release) &&
    !(await needsTransaction(connection, plan, how, signal));
  const check =
    (await checkScript(connection, grant.key, needs, signal)) ??
    (await checkWithoutScript(connection, { grant, plain: await isPlain() }, needs, signal));
  if (check.result === 'denied' || !recordUndoAbility(plan).can) return check;
  const undo = await preflightRestore(connection, restoredKeys(plan), signal);
  return { ...check, undoProblem: undoProblemOf(undo) };
}

function restoredKeys({ stored: { record }, release }: RecordRelease): RestoredKeys {
  return {
    key: record.key,
    kind: record.field === undefined ? record.type : 'field',
    expires: record.ttlMs !== undefined,
    fenceKey: release.fenceKey,
    indexKey: release.tidy?.[0]?.key,
  };
}

export async function preflightRestore(
  connection: RedisConnection,
  keys: RestoredKeys,
  signal: AbortSignal,
): Promise<Preflight> {
  const needs = restoreNeeds(keys);
  const scripted = await checkScript(connection, keys.key, needs, signal);
  if (scripted !== undefined && scripted.result !== 'unchecked') return scripted;
  const isPlain = keys.kind === 'string' && (keys.fenceKey ?? keys.indexKey) === undefined;
  if (scripted === undefined && !isPlain) {
    return {
      result: 'denied',
      reason: `restoring this lock requires a script, which this account cannot run on ${connection.endpoint}`,
      remedy: 'grant +eval',
    };
  }
  // Without a script, SET also sets the TTL.
  const checks = checksOf(needs).filter(
    ({ needed }) => scripted !== undefined || needed[0] !== 'PEXPIRE',
  );
  const replies = await connection.sendAll(checks.map(toCommand), { signal });
  return summarize(checks, replies.map(answerOf), connection.endpoint);
}

async function checkWithoutScript(
  connection: RedisConnection,
  { grant, plain }: { readonly grant: RedisGrant; readonly plain: boolean },
  needs: Needs,
  signal: AbortSignal,
): Promise<Preflight> {
  const { key, type } = grant;
  if (plain && (await probeDeleteIfEqual(connection, textToBuffer(key), { signal })) === 0) {
    return {
      result: 'ok',
      atomicity: 'one command (DELEX or DELIFEQ) compares and deletes the key',
    };
  }
  const size: Needed[] = type === 'string' ? [] : [[collectionCommands[type].size, key]];
  return checkTransaction(
    connection,
    key,
    { ...needs, required: [...needs.required, ...size] },
    signal,
  );
}

/** A fence counter that is behind the holder's token is set before it is raised. */
function counterRepair({ stored, release: { fenceKey }, floor }: RecordRelease): Needed[] {
  if (fenceKey === undefined) return [];
  const counter = stored.record.siblings.get(fenceKey)?.value ?? '0';
  return counter === String(floor) ? [] : [['SET', fenceKey, 'v']];
}

export async function preflightClean(
  connection: RedisConnection,
  seen: LockDetail,
  signal: AbortSignal,
): Promise<Preflight> {
  const stored = readLeftovers(seen);
  const needs = cleanNeeds(stored);
  return (
    (await checkScript(connection, stored.lock, needs, signal)) ??
    checkTransaction(connection, stored.lock, needs, signal)
  );
}

interface Check {
  readonly needed: Needed;
  readonly required: boolean;
}

function checksOf({ required, notifying }: Needs): Check[] {
  const distinct = new Map(required.map((one) => [one.join(' '), one]));
  return [
    ...[...distinct.values()].map((needed) => ({ needed, required: true })),
    ...notifying.map((needed) => ({ needed, required: false })),
  ];
}

/** Undefined if EVAL is unavailable. */
async function checkScript(
  connection: RedisConnection,
  key: Text,
  needs: Needs,
  signal: AbortSignal,
): Promise<Preflight | undefined> {
  const checks = checksOf(needs);
  const args = checks.map(toCommand).flatMap((words) => [words.length, ...words]);
  const run = (...keys: Buffer[]): Promise<unknown> =>
    connection
      .send(['EVAL', preflightScript, keys.length, ...keys, ...args], { signal })
      .catch(tolerated);
  // Without a key, the script can also report a key that the ACL denies. Some services require one.
  let reply = await run();
  if (reply instanceof Error) reply = await run(textToBuffer(key));
  if (isCommandUnavailable(reply)) return undefined;
  if (isAclRefusal(reply))
    return summarize([{ needed: ['EVAL', key], required: true }], ['denied'], connection.endpoint);
  if (reply instanceof Error) return unchecked(reply);
  return summarize(checks, asArray(reply, 'the preflight script').map(String), connection.endpoint);
}

async function checkTransaction(
  connection: RedisConnection,
  key: Text,
  needs: Needs,
  signal: AbortSignal,
): Promise<Preflight> {
  // Any refused command inside MULTI aborts the transaction.
  const checks = checksOf(needs)
    .filter(({ needed }) => needed[0] !== 'EVAL')
    .map(({ needed, required }) => ({
      needed,
      required: required || !['PUBLISH', 'TIME'].includes(needed[0]),
    }));
  const replies = await dryRun(connection, key, checks.map(toCommand), { signal }).catch(tolerated);
  if (replies instanceof Error) return unchecked(replies);
  if (replies === undefined) {
    return {
      result: 'denied',
      reason: `neither scripts nor transactions are available to this account on ${connection.endpoint}`,
      remedy: `grant +eval, or +watch +multi +exec. The plan also uses ${permissions(checks)}`,
    };
  }
  const failure = replies.find((one) => one instanceof Error && answerOf(one) === 'ok');
  if (failure instanceof Error) return { result: 'denied', reason: failure.message };
  return {
    ...summarize(checks, replies.map(answerOf), connection.endpoint),
    atomicity:
      'one WATCH/MULTI transaction that commits only if the lock is unchanged; messages are published after it',
  };
}

function answerOf(reply: unknown): string {
  if (isAclRefusal(reply)) return 'denied';
  return isUnknownCommand(reply) ? 'missing' : 'ok';
}

function unchecked(error: Error): Preflight {
  return { result: 'unchecked', reason: `permissions were not checked: ${error.message}` };
}

function toCommand({ needed: [command, subject, ...rest] }: Check): Command {
  const script = command === 'EVAL' ? ['', 1] : [];
  return [command, ...script, ...(subject === undefined ? [] : [textToBuffer(subject)]), ...rest];
}

function commandNames(checks: readonly Check[]): string[] {
  return [...new Set(checks.map(({ needed: [command] }) => command))];
}

function permissions(checks: readonly Check[]): string {
  return commandNames(checks)
    .map((name) => `+${name.toLowerCase()}`)
    .join(' ');
}

/** Reports every missing command and permission at once. */
function summarize(
  checks: readonly Check[],
  answers: readonly string[],
  endpoint: string,
): Preflight {
  const denied = checks.filter((_, at) => answers[at] === 'denied');
  const missing = checks.filter((_, at) => answers[at] === 'missing');
  const reasons: string[] = [];
  const remedies: string[] = [];
  if (denied.length > 0) {
    const subjects = [...new Set(denied.flatMap(({ needed: [, subject] }) => subject ?? []))];
    reasons.push(`this account cannot run ${commandNames(denied).join(', ')} on ${endpoint}`);
    remedies.push(
      `grant ${permissions(denied)}${subjects.length === 0 ? '' : ` and access to ${subjects.join(', ')}`}`,
    );
  }
  if (missing.length > 0) {
    reasons.push(`${endpoint} has no ${commandNames(missing).join(' or ')} command`);
    remedies.push(`enable ${commandNames(missing).join(' and ')} on the server`);
  }
  if (reasons.length === 0) {
    return answers.includes('unchecked')
      ? {
          result: 'unchecked',
          reason: 'permissions can be checked in advance only on Redis 7 or later',
        }
      : { result: 'ok' };
  }
  const [reason, remedy] = [reasons.join('; '), remedies.join('; ')];
  return [...denied, ...missing].some(({ required }) => required)
    ? { result: 'denied', reason, remedy }
    : { result: 'incomplete', reason: `waiters would not be notified: ${reason}`, remedy };
}
