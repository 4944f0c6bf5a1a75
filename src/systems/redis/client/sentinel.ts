/**
 * Asks the sentinels which server is the primary. All of them are asked, every time: one that was
 * cut off names a primary that is none any more.
 * Protocol: SENTINEL MASTER <name> answers a flat list of names and values.
 * https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/
 */
import { sentinelAccounts, hasSentinelAccount } from './sentinel-accounts.ts';
import {
  FencepostError,
  PermissionError,
  TargetError,
  UsageError,
} from '../../../domain/errors.ts';
import type { Ability } from '../../../domain/lock/server-info.ts';
import {
  displayEndpoint,
  displayTarget,
  reachableAt,
  type Endpoint,
  type Target,
} from '../../../domain/target.ts';
import { bytesToText, stringToText } from '../../../domain/text.ts';
import type { BackendOptions } from '../../../locks/backend.ts';
import { RedisConnection, type Command } from './connection.ts';
import { badReply } from './errors.ts';
import { asArray, asBuffer } from './replies.ts';
import { serverTarget } from '../target.ts';

/** What one sentinel says of the primary. */
export interface Testimony {
  /** `host:port` of the sentinel. */
  readonly sentinel: string;
  /** As announced. */
  readonly primary: Endpoint;
  /** `host:port` of that primary, reached from here. */
  readonly reached: string;
  readonly flags: readonly string[];
  readonly replicas: number;
  /** Grows with every failover; the sentinel with the highest has the latest news. */
  readonly configEpoch: number;
  /** Since this sentinel takes that server for the primary. */
  readonly primaryForMs: number;
}

export interface SentinelView {
  readonly name: string;
  /** Reached from here: what most sentinels name, and among equals those with the latest news. */
  readonly primary: Endpoint;
  readonly testimonies: readonly [Testimony, ...Testimony[]];
  /** Sentences about sentinels that could not be asked. */
  readonly silent: readonly string[];
}

/** Connections to all sentinels of one target. */
export class Sentinels {
  readonly name: string;
  readonly #target: Target;
  readonly #connections: readonly Requested[];

  /** @throws {UsageError} when the target names no primary */
  constructor(target: Target, options: BackendOptions) {
    this.name = primaryName(target);
    this.#target = target;
    this.#connections = target.endpoints.map(
      (endpoint) => new Requested(target, endpoint, options),
    );
  }

  /**
   * Asks all of them at once.
   * @throws {UsageError} `unknown-primary` when they watch no primary of that name
   * @throws {TargetError | PermissionError} when none could be asked
   */
  async request(signal: AbortSignal): Promise<SentinelView> {
    const answers = await Promise.all(
      this.#connections.map((one) => one.testify(this.name, signal).catch(asError)),
    );
    const errors = answers.filter((one) => one instanceof FencepostError);
    const [first, ...rest] = answers.flatMap((one) => (one instanceof FencepostError ? [] : [one]));
    if (first === undefined) throw this.#none(errors);
    const testimonies = [first, ...rest] as const;
    const announced = chosen(testimonies);
    return {
      name: this.name,
      primary: reachableAt(this.#target, announced),
      testimonies,
      silent: errors.map((error) => error.message),
    };
  }

  /** Replies of every sentinel to the same commands, or why it gave none; in the order of the target. */
  async each(
    commands: readonly Command[],
    signal: AbortSignal,
  ): Promise<
    readonly { readonly sentinel: string; readonly replies: unknown[] | FencepostError }[]
  > {
    return Promise.all(
      this.#connections.map(async (one) => ({
        sentinel: one.name,
        replies: await one.queryEither(commands, signal).catch(asError),
      })),
    );
  }

  #none(errors: readonly FencepostError[]): FencepostError {
    // A clear no of one sentinel says more than the silence of the others.
    const clear = errors.find((one) => one instanceof UsageError || one instanceof PermissionError);
    if (clear !== undefined) return clear;
    return new TargetError(
      `none of the ${errors.length} sentinels of ${displayTarget(this.#target)} can be asked: ${errors[0]?.message ?? ''}`,
      {
        code: 'target-unreachable',
        hint: 'are these the ports of the sentinels (usually 26379)?',
        definite: true,
      },
    );
  }

  close(): void {
    for (const one of this.#connections) one.close();
  }
}

/** One sentinel, by each account that it may know. */
class Requested {
  readonly #target: Target;
  readonly #endpoint: Endpoint;
  readonly #hasOwnAccount: boolean;
  readonly #connections: readonly RedisConnection[];

  constructor(target: Target, endpoint: Endpoint, options: BackendOptions) {
    const sentinel: Target = { ...serverTarget(target, endpoint), path: '' };
    this.#target = target;
    this.#endpoint = endpoint;
    this.#hasOwnAccount = hasSentinelAccount(target);
    this.#connections = sentinelAccounts(target).map(
      (account) => new RedisConnection({ ...sentinel, ...account }, options),
    );
  }

  async testify(name: string, signal: AbortSignal): Promise<Testimony> {
    const [reply] = await this.queryEither([['SENTINEL', 'MASTER', name]], signal);
    if (reply instanceof Error) {
      if (/No such master/i.test(reply.message)) throw this.#unknownPrimary(name);
      throw reply;
    }
    return parseTestimony(this.#target, this.name, reply);
  }

  get name(): string {
    return displayEndpoint(this.#endpoint);
  }

  /** By the first account that is let in. @throws {PermissionError} what the first one was told */
  async queryEither(commands: readonly Command[], signal: AbortSignal): Promise<unknown[]> {
    let refusal: PermissionError | undefined;
    for (const connection of this.#connections) {
      try {
        return await connection.sendAll(commands, { signal });
      } catch (error) {
        if (!(error instanceof PermissionError)) {
          if (refusal === undefined) throw error;
          break;
        }
        refusal ??= error;
      }
    }
    throw this.#turnedAway(refusal);
  }

  #turnedAway(cause: PermissionError | undefined): PermissionError {
    const account = this.#hasOwnAccount ? 'the account given for it' : 'the account of the servers';
    return new PermissionError(`sentinel ${this.name} does not let in ${account}`, {
      code: cause?.code ?? 'wrong-password',
      hint: 'sentinels have users of their own: add sentinel-user=NAME&sentinel-password-file=FILE to the URL',
      cause,
      definite: true,
    });
  }

  #unknownPrimary(name: string): UsageError {
    return new UsageError(
      `sentinel ${displayEndpoint(this.#endpoint)} watches no primary named "${stringToText(name)}"`,
      {
        code: 'unknown-primary',
        hint: 'the name is the first word of `sentinel monitor` in its configuration; list them: redis-cli -p PORT SENTINEL MASTERS',
        definite: true,
      },
    );
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }
}

function primaryName(target: Target): string {
  const [name = '', ...more] = target.path.split('/');
  if (name !== '' && more.length === 0) return name;
  throw new UsageError(`${displayTarget(target)} names no primary`, {
    code: 'bad-target',
    hint: 'write redis+sentinel://host:26379,host:26379/PRIMARY_NAME',
    definite: true,
  });
}

function parseTestimony(target: Target, sentinel: string, reply: unknown): Testimony {
  const flat = asArray(reply, 'SENTINEL MASTER').map((one) =>
    asBuffer(one, 'SENTINEL MASTER').toString(),
  );
  const field = (name: string): string | undefined => flat[flat.indexOf(name) + 1];
  const [host, port] = [field('ip'), Number(field('port'))];
  if (host === undefined || !Number.isInteger(port)) throw badReply('SENTINEL MASTER');
  return {
    sentinel,
    primary: { host, port },
    reached: displayEndpoint(reachableAt(target, { host, port })),
    flags: (field('flags') ?? '').split(',').map((flag) => bytesToText(Buffer.from(flag))),
    replicas: Number(field('num-slaves') ?? 0),
    configEpoch: Number(field('config-epoch') ?? 0),
    primaryForMs: Number(field('role-reported-time') ?? Number.POSITIVE_INFINITY),
  };
}

function chosen(testimonies: readonly [Testimony, ...Testimony[]]): Endpoint {
  const votes = new Map<string, number>();
  for (const { primary } of testimonies) {
    const named = displayEndpoint(primary);
    votes.set(named, (votes.get(named) ?? 0) + 1);
  }
  const weight = (one: Testimony): number => votes.get(displayEndpoint(one.primary)) ?? 0;
  return testimonies.reduce((best, one) =>
    weight(one) > weight(best) ||
    (weight(one) === weight(best) && one.configEpoch > best.configEpoch)
      ? one
      : best,
  ).primary;
}

/** `Sentinel mymaster, 3 of 3 agree`. */
export function agreement({ name, testimonies, silent }: SentinelView): string {
  const total = testimonies.length + silent.length;
  return `Sentinel ${stringToText(name)}, ${agreeing(testimonies).length} of ${total} agree`;
}

/** What speaks against trusting the primary that was chosen. */
export function doubts(view: SentinelView): readonly string[] {
  const { testimonies, silent } = view;
  const named = displayEndpoint(chosen(testimonies));
  const others = testimonies.filter(({ primary }) => displayEndpoint(primary) !== named);
  return [
    ...others.map(
      ({ sentinel, primary }) =>
        `sentinel ${sentinel} names ${stringToText(displayEndpoint(primary))} as primary, the others ${stringToText(named)}`,
    ),
    ...silent.map((why) => `a sentinel cannot be asked: ${why}`),
  ];
}

/** For so long after a failover, locks that the old primary granted may be missing on the new one. */
const settledMs = 30_000;

/** Whether the sentinels see a healthy primary. */
export function health(view: SentinelView): Ability {
  for (const { sentinel, flags } of view.testimonies) {
    const bad = flags.filter((flag) =>
      /^(s_down|o_down|failover_in_progress|disconnected)$/.test(flag),
    );
    if (bad.length > 0) {
      return { can: false, reason: `sentinel ${sentinel} says of the primary: ${bad.join(', ')}` };
    }
  }
  // Each failover raises the epoch: at 0 there was none, however young the sentinel is. One that was
  // started again counts from then: a failover is news to most of them.
  const recent = view.testimonies.filter(
    ({ configEpoch, primaryForMs }) => configEpoch > 0 && primaryForMs < settledMs,
  );
  const [latest] = recent;
  if (latest !== undefined && recent.length * 2 > view.testimonies.length) {
    const ago = Math.round(latest.primaryForMs / 1000);
    return {
      can: false,
      reason: `sentinel ${latest.sentinel} changed the primary ${ago}s ago: locks may have been lost`,
      remedy: `look at the lock again in ${settledMs / 1000}s`,
    };
  }
  const total = view.testimonies.length + view.silent.length;
  if (agreeing(view.testimonies).length * 2 <= total) {
    return {
      can: false,
      reason: `no majority of the ${total} sentinels names one primary`,
      remedy: doubts(view).join('; '),
    };
  }
  return { can: true };
}

const replacing = 'failover_in_progress';

/**
 * Whether the server at this address is the primary still. After a failover an open connection stays
 * with the old one for seconds, or for as long as that one is cut off; it takes writes, and they are
 * lost. The higher epoch is the later news, whoever is in the majority.
 */
export function stillPrimary({ primary, testimonies }: SentinelView, endpoint: string): Ability {
  const naming = testimonies.filter(({ reached }) => reached === endpoint);
  const leaving = naming.find(({ flags }) => flags.includes(replacing));
  if (leaving !== undefined) {
    return {
      can: false,
      reason: `sentinel ${leaving.sentinel} is replacing this primary by another`,
      remedy: 'plan again when the failover is over',
    };
  }
  const epoch = Math.max(-1, ...naming.map(({ configEpoch }) => configEpoch));
  const later = testimonies.find(
    ({ reached, configEpoch, flags }) =>
      reached !== endpoint && configEpoch > epoch && !flags.includes(replacing),
  );
  const named = later?.reached ?? displayEndpoint(primary);
  if (named === endpoint) return { can: true };
  return {
    can: false,
    reason: `the sentinels name ${stringToText(named)} as primary by now, not ${stringToText(endpoint)}`,
    remedy: 'plan again',
  };
}

function agreeing(testimonies: SentinelView['testimonies']): readonly Testimony[] {
  const named = displayEndpoint(chosen(testimonies));
  return testimonies.filter(({ primary }) => displayEndpoint(primary) === named);
}

function asError(error: unknown): FencepostError {
  if (error instanceof FencepostError) return error;
  throw error;
}
