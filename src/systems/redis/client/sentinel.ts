/**
 * Discovers the primary through Sentinel. Every sentinel is queried each time, because a
 * partitioned one reports a former primary.
 * https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/
 */
import { sentinelAccounts, hasSentinelAccount } from './sentinel-accounts.ts';
import {
  FencepostError,
  PermissionError,
  TargetError,
  UsageError,
  expectedError,
} from '../../../base/domain/errors.ts';
import {
  displayEndpoint,
  displayTarget,
  reachableAt,
  type Endpoint,
  type NatEntry,
  type Target,
} from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import {
  RedisConnection,
  type Command,
  type RedisConnectionOptions,
  type RedisSession,
  type SessionSource,
} from './connection.ts';
import { badReply, rootCause, tolerated } from './errors.ts';
import { fieldsOf, items, toValue } from './replies.ts';
import { primaryNameOf, serverTarget } from '../target.ts';
import {
  electedPrimary,
  type SentinelReport,
  type SentinelView,
  type SentinelVote,
} from './sentinel-view.ts';
import { sendWithEquivalents } from './equivalents.ts';
import { pollServers } from './poll-servers.ts';
import { ConnectionPool } from './pool.ts';

const urlHint =
  'write redis+sentinel://host:26379,host:26379/PRIMARY_NAME, optionally followed by /DATABASE_NUMBER';

/** Connections to all sentinels of one target. */
export class Sentinels {
  readonly name: string;
  readonly #target: Target;
  readonly #options: RedisConnectionOptions;
  readonly #servers: ConnectionPool;
  readonly members: readonly Sentinel[];

  /** @throws {UsageError} when the target names no primary */
  constructor(target: Target, options: RedisConnectionOptions, name = primaryName(target)) {
    this.name = name;
    this.#target = target;
    this.#options = options;
    this.#servers = new ConnectionPool(target, options);
    this.members = target.endpoints.map((endpoint) => new Sentinel(target, endpoint, options));
  }

  /**
   * Queries all sentinels in parallel.
   * @throws {UsageError} `unknown-primary` if they monitor no primary of that name
   * @throws {TargetError | PermissionError} if none could be queried
   */
  async view(signal: AbortSignal): Promise<SentinelView> {
    const answers = await pollServers(
      this.members,
      (one, own) => one.report(this.name, own),
      this.#options,
      signal,
    );
    const errors = answers.filter((one) => one instanceof FencepostError);
    const [first, ...rest] = answers.flatMap((one) => (one instanceof FencepostError ? [] : [one]));
    if (first === undefined) throw this.#discoveryError(errors);
    const reports = [first, ...rest] as const;
    const announced = electedPrimary(reports);
    return {
      name: this.name,
      primary: reachableAt(this.#target, announced),
      reports,
      silent: errors.map((error) => error.message),
    };
  }

  /** Sends the commands to every sentinel. Returns its replies or its error, in target order. */
  async each(
    commands: readonly Command[],
    signal: AbortSignal,
  ): Promise<
    readonly { readonly sentinel: string; readonly replies: unknown[] | FencepostError }[]
  > {
    return Promise.all(
      this.members.map(async (one) => ({
        sentinel: one.endpoint,
        replies: await one.sendAll(commands, signal).catch(expectedError),
      })),
    );
  }

  /**
   * The announced address that applications are given. During a failover it changes to the promoted
   * replica before `view` does, and it requires only the permission that applications have.
   * @throws {TargetError} `target-unreachable`
   */
  async primaryForClients(signal: AbortSignal): Promise<Endpoint> {
    const address = 'GET-MASTER-ADDR-BY-NAME';
    let replies = await this.#queryAll([address], signal);
    const named = new Set(replies.flatMap(toVote).map(({ primary }) => displayEndpoint(primary)));
    // The epochs settle a disagreement, if the account may read them.
    if (named.size > 1) replies = await this.#queryAll(['MASTER', address], signal);
    const [first, ...rest] = replies.flatMap(toVote);
    if (first !== undefined) return electedPrimary([first, ...rest]);
    const addresses = replies.map((ofSentinel) => ofSentinel.at(-1));
    const [failure] = addresses.every((reply) => reply instanceof Error) ? addresses : [];
    const [problem, hint] =
      failure === undefined
        ? [`names a primary "${stringToText(this.name)}"`, urlHint]
        : [
            `answers: ${rootCause(failure).message}`,
            'check that the sentinels are running and reachable',
          ];
    const message = `no sentinel of ${displayTarget(this.#target)} ${problem}`;
    throw new TargetError(message, { code: 'target-unreachable', hint, definite: true });
  }

  /**
   * The addresses of the primary and of every replica that any sentinel knows.
   * @param onlyUp omits those that no sentinel reaches, such as the former address of a server
   */
  async announced(signal: AbortSignal, onlyUp = false): Promise<readonly NatEntry[]> {
    const replicas = (await this.#queryAll(['REPLICAS'], signal))
      .flatMap(([reply]) => (reply instanceof Error ? [] : items(toValue(reply)).map(fieldsOf)))
      .filter((fields) => !onlyUp || !/s_down|disconnected/.test(fields.get('flags') ?? ''))
      .map((fields) => ({ host: fields.get('ip') ?? '', port: Number(fields.get('port')) }));
    const primary = await this.primaryForClients(signal).catch(tolerated);
    const all = primary instanceof Error ? replicas : [primary, ...replicas];
    const distinct = new Map(all.map((one) => [displayEndpoint(one), one]));
    return [...distinct.values()].map((announced) => ({
      announced,
      reachable: reachableAt(this.#target, announced),
    }));
  }

  /** The connection to the data server that has announced this address. */
  serverAt(announced: Endpoint): RedisConnection {
    return this.#servers.at(reachableAt(this.#target, announced));
  }

  /** For each sentinel, a reply or an error for each subcommand. */
  async #queryAll(subcommands: readonly string[], signal: AbortSignal): Promise<unknown[][]> {
    const commands = subcommands.map((subcommand): Command => ['SENTINEL', subcommand, this.name]);
    const all = await pollServers(
      this.members,
      (one, own) => one.sendAll(commands, own),
      this.#options,
      signal,
    );
    return all.map((replies) => (replies instanceof Error ? commands.map(() => replies) : replies));
  }

  #discoveryError(errors: readonly FencepostError[]): FencepostError {
    // An explicit refusal is more informative than a connection failure.
    const clear = errors.find((one) => one instanceof UsageError || one instanceof PermissionError);
    if (clear !== undefined) return clear;
    return new TargetError(
      `none of the ${errors.length} sentinels of ${displayTarget(this.#target)} can be queried: ${errors[0]?.message ?? ''}`,
      {
        code: 'target-unreachable',
        hint: 'check that these are the Sentinel ports (usually 26379)',
        definite: true,
      },
    );
  }

  close(): void {
    for (const one of this.members) one.close();
    this.#servers.close();
  }
}

/** The connection to one sentinel. */
export class Sentinel implements SessionSource {
  readonly display: string;
  readonly #target: Target;
  readonly #endpoint: Endpoint;
  readonly #hasSentinelAccount: boolean;
  readonly #connections: readonly RedisConnection[];

  constructor(target: Target, endpoint: Endpoint, options: RedisConnectionOptions) {
    const sentinel: Target = { ...serverTarget(target, endpoint), path: '' };
    this.#target = target;
    this.#endpoint = endpoint;
    this.display = displayTarget(sentinel);
    this.#hasSentinelAccount = hasSentinelAccount(target);
    this.#connections = sentinelAccounts(target).map(
      (account) => new RedisConnection({ ...sentinel, ...account }, options),
    );
  }

  async report(name: string, signal: AbortSignal): Promise<SentinelReport> {
    const [reply] = await this.sendAll([['SENTINEL', 'MASTER', name]], signal);
    if (reply instanceof Error) {
      if (/No such master/i.test(reply.message)) throw this.#unknownPrimary(name);
      throw reply;
    }
    return parseReport(this.#target, this.endpoint, reply);
  }

  get endpoint(): string {
    return displayEndpoint(this.#endpoint);
  }

  async sendAll(commands: readonly Command[], signal: AbortSignal): Promise<unknown[]> {
    return sendWithEquivalents(await this.session(signal), commands, { signal });
  }

  /** Uses the first account that the sentinel accepts. @throws {PermissionError} if it accepts none */
  async session(signal: AbortSignal, connectTimeoutMs?: number): Promise<RedisSession> {
    const open = this.#connections.find(({ isOpen }) => isOpen);
    if (open !== undefined) return open.session(signal);
    let refusal: PermissionError | undefined;
    for (const connection of this.#connections) {
      try {
        return await connection.session(signal, connectTimeoutMs);
      } catch (error) {
        if (!(error instanceof PermissionError)) {
          if (refusal === undefined) throw error;
          break;
        }
        refusal ??= error;
      }
    }
    throw this.#loginRefused(refusal);
  }

  #loginRefused(cause: PermissionError | undefined): PermissionError {
    const account = this.#hasSentinelAccount ? 'the Sentinel account' : 'the Redis account';
    return new PermissionError(`sentinel ${this.endpoint} rejected ${account}`, {
      code: cause?.code ?? 'wrong-password',
      hint: 'check the user name and the password; if the sentinels have separate accounts, add sentinel-user=NAME&sentinel-password-file=FILE to the URL',
      cause,
      definite: true,
    });
  }

  #unknownPrimary(name: string): UsageError {
    return new UsageError(
      `sentinel ${displayEndpoint(this.#endpoint)} monitors no primary named "${stringToText(name)}"`,
      {
        code: 'unknown-primary',
        hint: 'the name is the first word of `sentinel monitor` in its configuration; list them: redis-cli -p PORT SENTINEL MASTERS',
      },
    );
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }
}

function primaryName(target: Target): string {
  const [name = '', ...more] = primaryNameOf(target).split('/');
  if (name !== '' && more.length === 0) return name;
  throw new UsageError(`${displayTarget(target)} has no primary name`, {
    code: 'bad-target',
    hint: urlHint,
  });
}

/** @param replies to SENTINEL MASTER, if it was sent, and then to GET-MASTER-ADDR-BY-NAME */
function toVote(replies: readonly unknown[]): SentinelVote[] {
  const [address, master] = replies.toReversed();
  const [host, port] = address instanceof Error ? [] : items(toValue(address));
  if (typeof host !== 'string' || typeof port !== 'string') return [];
  const epoch = Array.isArray(master) ? fieldsOf(toValue(master)).get('config-epoch') : undefined;
  // This address changes together with the epoch, so the flags do not matter.
  return [{ primary: { host, port: Number(port) }, configEpoch: Number(epoch ?? 0), flags: [] }];
}

function parseReport(target: Target, sentinel: string, reply: unknown): SentinelReport {
  const fields = fieldsOf(toValue(reply));
  const [host, port] = [fields.get('ip'), Number(fields.get('port'))];
  if (host === undefined || !Number.isInteger(port)) throw badReply('SENTINEL MASTER');
  return {
    sentinel,
    primary: { host, port },
    reached: displayEndpoint(reachableAt(target, { host, port })),
    flags: (fields.get('flags') ?? '').split(','),
    configEpoch: Number(fields.get('config-epoch') ?? 0),
    primaryForMs: Number(fields.get('role-reported-time') ?? Number.POSITIVE_INFINITY),
  };
}
