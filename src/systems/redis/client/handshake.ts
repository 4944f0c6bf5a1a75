/** The commands that start a connection, and which of their errors are fatal. */
import { UsageError } from '../../../base/domain/errors.ts';
import type { Target } from '../../../base/domain/target.ts';
import { databaseOf } from '../target.ts';
import { toFencepostError, type ErrorContext } from './errors.ts';
import type { Command, RedisConnectionOptions } from './session.ts';
import { isRejection } from './support.ts';

/** AUTH and SELECT must succeed. SETNAME and NO-TOUCH (Redis 7.2) are optional. */
export function handshake(
  target: Target,
  database: number,
  options: RedisConnectionOptions,
): readonly Command[] {
  const commands: Command[] = [];
  const { username } = target;
  const password = target.password?.reveal();
  if (username !== undefined) {
    // Authenticate even without a password, so that we never act as the default user instead.
    commands.push(['AUTH', username, password ?? '']);
  } else if (password !== undefined) commands.push(['AUTH', password]);
  commands.push(['CLIENT', 'SETNAME', options.clientName]);
  if (options.asApplication !== true) commands.push(['CLIENT', 'NO-TOUCH', 'ON']);
  if (database !== 0) commands.push(['SELECT', database]);
  return commands;
}

const temporaryStates = new Set(['target-busy', 'target-loading', 'replica-stale']);

export function checkHandshake(
  commands: readonly Command[],
  answers: readonly unknown[],
  at: ErrorContext,
  { asApplication = false }: RedisConnectionOptions,
): void {
  for (const [index, answer] of answers.entries()) {
    if (!(answer instanceof Error)) continue;
    const name = commands[index]?.[0];
    // Ignore a password that the server does not require.
    if (
      name === 'AUTH' &&
      /without any password configured|no password is set/i.test(answer.message)
    ) {
      continue;
    }
    const error = toFencepostError(answer, at);
    // An application stays connected to a busy server, which then refuses each command.
    const tolerable = isRejection(error) || (asApplication && temporaryStates.has(error.code));
    if (name === 'CLIENT' && tolerable) continue;
    throw error;
  }
}

export function parseDatabase(target: Target): number {
  const path = databaseOf(target);
  if (path === '') return 0;
  const number = /^\d{1,5}$/.test(path) ? Number(path) : undefined;
  if (number === undefined) {
    throw new UsageError(`"${path}" is not a Redis database number`, {
      code: 'bad-target',
      hint: `write ${target.scheme.name}://host:port${target.kind === 'redis-sentinel' ? '/PRIMARY_NAME' : ''}/0, or omit the number`,
    });
  }
  return number;
}
