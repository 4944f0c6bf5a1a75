/** Optimistic transactions with WATCH, MULTI and EXEC. Each needs a connection of its own. */
import { stringToText, type Text } from '../../../../base/domain/text.ts';
import type { Command, RequestOptions, Sender } from '../../client/connection.ts';
import { badReply, tolerated } from '../../client/errors.ts';
import { asArray } from '../../client/replies.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import { TargetError } from '../../../../base/domain/errors.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import { parseTime } from '../page.ts';

/** A result in the format of the equivalent script in ../scripts. */
export type ScriptlessReply = (string | number | Buffer)[];

/** A transaction whose conditions hold. */
export interface Prepared {
  readonly writes: readonly Command[];
  /** Runs after the commit. */
  finish(): Promise<ScriptlessReply>;
}

const maxAttempts = 10;

/** One connection and the options of its requests. */
export class Transaction {
  readonly #sender: Sender;
  readonly #how: RequestOptions;

  constructor(sender: Sender, how: RequestOptions) {
    this.#sender = sender;
    this.#how = { ...how, doing: 'read' };
  }

  /** Returns a reply or an error for each command. */
  attempt(commands: readonly Command[]): Promise<unknown[]> {
    return this.#sender.sendAll(commands, this.#how);
  }

  /** @throws the first error reply */
  async read(commands: readonly Command[]): Promise<unknown[]> {
    return requireSuccess(await this.attempt(commands));
  }

  /** Undefined if TIME is refused. */
  async serverTimeMs(): Promise<number | undefined> {
    const [time] = await this.attempt([['TIME']]);
    return valueOf(parseTime(time));
  }

  /** Queues the commands. The server checks each one, and runs none before EXEC. */
  async queue(key: Text, commands: readonly Command[]): Promise<unknown[]> {
    // A write pipelined behind a refused or ignored MULTI would run unconditionally.
    const [, state] = await this.read([['MULTI'], ['TYPE', textToBuffer(key)]]);
    if (String(state) !== 'QUEUED') throw badReply('MULTI');
    return this.attempt(commands);
  }

  /**
   * Commits the prepared writes if no key has changed since before `prepare` read it. An aborted
   * EXEC has no effect, and a renewal is enough to cause one, so the comparison is then repeated.
   */
  async run(
    keys: readonly [Text, ...Text[]],
    prepare: () => Promise<Prepared | ScriptlessReply>,
  ): Promise<ScriptlessReply> {
    for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
      await this.read([['WATCH', ...[...new Set(keys)].map(textToBuffer)]]);
      const prepared = await prepare();
      if (Array.isArray(prepared)) return prepared;
      requireSuccess(await this.queue(keys[0], prepared.writes));
      const results = await this.#sender.send(['EXEC'], { ...this.#how, doing: 'write' });
      if (results === null) continue;
      const failure = asArray(results, 'EXEC').find((one) => one instanceof Error);
      if (failure === undefined) return prepared.finish();
      throw new TargetError(
        `a command of the transaction failed: ${stringToText(failure.message)}`,
        {
          code: 'server-error',
          hint: 'other commands may have taken effect; check the lock with `fencepost show`',
          definite: false,
        },
      );
    }
    throw new TargetError(
      `another client modified the lock during each of ${maxAttempts} transactions`,
      {
        code: 'server-error',
        hint: 'Nothing was changed. Try again, or use an account with +eval.',
        definite: true,
      },
    );
  }

  /** The value of a counter, 0 if it is absent, or undefined if it cannot be safely incremented. */
  async counter(key: Text): Promise<bigint | undefined> {
    const [value] = await this.read([['GET', textToBuffer(key)]]);
    const digits = Buffer.isBuffer(value) ? value.toString() : '0';
    if (!/^(?:0|-?[1-9]\d{0,18})$/.test(digits)) return undefined;
    return Math.abs(Number(digits)) < 2 ** 63 ? BigInt(digits) : undefined;
  }

  /**
   * Sends PUBLISH and SPUBLISH commands. Inside MULTI, a refused one would abort the transaction.
   * Returns the number of receivers, or -1 and the reason if no PUBLISH succeeded.
   */
  async notify(messages: readonly Command[]): Promise<ScriptlessReply> {
    const replies = await this.attempt(messages).catch(tolerated);
    if (replies instanceof Error) return [-1, replies.message];
    const plain = replies.filter((_, at) => messages[at]?.[0] === 'PUBLISH');
    const [failure] = plain.every((one) => one instanceof Error) ? plain : [];
    if (failure !== undefined) return [-1, failure.message];
    return [replies.filter((one) => typeof one === 'number').reduce((a, b) => a + b, 0), ''];
  }
}

export function publishCommands(
  channel: Text,
  message: string | Buffer,
  sharded: boolean,
): Command[] {
  const names = sharded ? ['PUBLISH', 'SPUBLISH'] : ['PUBLISH'];
  return names.map((name) => [name, textToBuffer(channel), message]);
}

function requireSuccess(replies: unknown[]): unknown[] {
  const failure = replies.find((one) => one instanceof Error);
  if (failure !== undefined) throw failure;
  return replies;
}
