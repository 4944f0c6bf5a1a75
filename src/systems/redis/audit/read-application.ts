/** Reads an application's permissions on its locks with ACL DRYRUN, which executes nothing. */
import type {
  ApplicationRights,
  DeniedStep,
} from '../../../locks/model/audit/application-rights.ts';
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { answered } from '../client/support.ts';
import { dangerousFor } from './read-rights.ts';
import type { Command, RedisConnection } from '../client/connection.ts';
import { storedKey } from '../backend/release/identity.ts';
import { asText } from '../client/replies.ts';

const maxLocks = 20;

type Step = DeniedStep['step'];
type StepCommand = readonly [step: Step, command: Command];

/** The account to check, and the locks to check it on. */
interface Application {
  readonly user: Text;
  readonly locks: readonly LockSnapshot[];
}

/** The locks and the account to audit on a server. */
export interface Sampled {
  /** The locks on this server. */
  readonly locks: readonly LockSnapshot[];
  readonly signal: AbortSignal;
  /** Includes the locks of all servers, because each server has its own ACL for them. */
  readonly application: Application | undefined;
}

/** A lock with the commands that its library sends. */
interface Trial {
  readonly name: Text;
  readonly steps: readonly StepCommand[];
}

/**
 * Identifies the application's locks by dry-running the first acquire command on each. Then checks
 * all steps on up to `maxLocks` of them. Other applications' locks are skipped.
 */
export async function readApplication(
  connection: RedisConnection,
  { user, locks }: Application,
  signal: AbortSignal,
): Promise<Known<ApplicationRights>> {
  const request = { connection, user, signal };
  const all = locks.flatMap((lock): readonly Trial[] => {
    const key = lock.identity === undefined ? undefined : storedKey(lock.identity.record);
    return key === undefined ? [] : [{ name: lock.ref.name, steps: stepsOf(key, lock) }];
  });
  const first = all.map(({ name, steps }) => ({ name, steps: steps.slice(0, 1) }));
  const refused = await deniedSteps(request, first);
  if (refused.kind === 'unknown') return refused;
  const others = new Set(refused.value.map(({ lock }) => lock));
  const own = all.filter(({ name }) => !others.has(name));
  const tried = (own.length > 0 ? own : all).slice(0, maxLocks);
  const denied = await deniedSteps(request, tried);
  if (denied.kind === 'unknown') return denied;
  const dangerous = await dangerousFor(connection, user, signal);
  if (dangerous.kind === 'unknown') return dangerous;
  const harm =
    dangerous.value.length === 0 ? [] : [`${user} can run ${dangerous.value.join(', ')}`];
  return known({ user, locks: tried.length, denied: denied.value, harm });
}

interface Query {
  readonly connection: RedisConnection;
  readonly user: Text;
  readonly signal: AbortSignal;
}

const trialsAtOnce = 100;

async function deniedSteps(
  { connection, user, signal }: Query,
  trials: readonly Trial[],
): Promise<Known<readonly DeniedStep[]>> {
  const denied: DeniedStep[] = [];
  for (let at = 0; at < trials.length; at += trialsAtOnce) {
    const tried = trials
      .slice(at, at + trialsAtOnce)
      .flatMap(({ name, steps }) => steps.map((step) => ({ name, step })));
    const replies = await connection.sendAll(
      tried.map(({ step: [, command] }) => dryRun(user, command)),
      { signal },
    );
    for (const [index, reply] of replies.entries()) {
      const one = tried[index];
      if (reply instanceof Error && reply.message.includes(' not found')) {
        return unknown(`there is no user ${user}`, '`ACL USERS` lists the users');
      }
      const word = answered(reply, `ACL DRYRUN ${user}`, asText);
      if (word.kind === 'unknown') return word;
      if (word.value === 'OK' || one === undefined) continue;
      const [step, command] = one.step;
      denied.push({ lock: one.name, step, command: wordsOf(command), why: word.value });
    }
  }
  return known(denied);
}

function dryRun(user: Text, command: Command): Command {
  return ['ACL', 'DRYRUN', textToBuffer(user), ...command];
}

function wordsOf([name, ...rest]: Command): Text {
  const [key] = rest.filter((argument) => Buffer.isBuffer(argument));
  return stringToText(key === undefined ? name : `${name} ${bytesToText(key)}`);
}

/** The maximum number of auxiliary keys to check per lock. */
const maxHelpers = 5;

/** The commands that the lock's library sends: Redisson's hash commands, or SET and a script. */
function stepsOf(key: Buffer, { recognition, helpers }: LockSnapshot): readonly StepCommand[] {
  const beside = helpers
    .slice(0, maxHelpers)
    .map((name): StepCommand => ['take', ['EVAL', 'return 0', 1, textToBuffer(name)]]);
  return [
    ...(recognition.convention.startsWith('redisson') ? redissonSteps(key) : plainSteps(key)),
    ...beside,
  ];
}

function plainSteps(key: Buffer): readonly StepCommand[] {
  return [
    ['take', ['SET', key, 'token', 'NX', 'PX', 1000]],
    ['renew', ['PEXPIRE', key, 1000]],
    ['release', ['EVAL', 'return 0', 1, key]],
    ['release', ['DEL', key]],
  ];
}

function redissonSteps(key: Buffer): readonly StepCommand[] {
  // Redisson adds no braces to a name that already has one.
  const braced = key.includes('{') ? key : Buffer.concat([Buffer.from('{'), key, Buffer.from('}')]);
  const beside = (prefix: string, suffix = ''): Buffer =>
    Buffer.concat([Buffer.from(prefix), braced, Buffer.from(suffix)]);
  return [
    ['take', ['HINCRBY', key, 'owner', 1]],
    ['take', ['EVAL', 'return 0', 1, key]],
    ['renew', ['PEXPIRE', key, 1000]],
    ['release', ['SET', beside('redisson_unlock_latch:', ':request'), 1, 'PX', 1000]],
    ['release', ['PUBLISH', beside('redisson_lock__channel:'), '0']],
    ['release', ['DEL', key]],
  ];
}
