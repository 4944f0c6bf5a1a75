/**
 * Keeps a silent member of a cluster from delaying its clients. Unlike a stopped server, a silent
 * host neither refuses nor closes connections. The times here only decide which member is used.
 */
import { deferred } from '../domain/deferred.ts';
import { expectedError, FencepostError } from '../domain/errors.ts';

/** How long one member may take to reply before the next is tried as well. */
export const headStartMs = 200;
/** A connection without a reply for this long is checked before its next request. */
const idleMs = 750;
/** The longest time for which that check delays the request. */
const checkLimitMs = 1000;
/** How long a poll waits for members that were silent the last time. */
const suspectGraceMs = 10;

/** The members that did not reply to their last request, by object identity. */
const suspects = new WeakSet<object>();
/** The latest query of a poll to each member. */
const latestQueries = new WeakMap<object, Promise<unknown>>();

export function noteSilence(member: object, isSilent: boolean): void {
  if (isSilent) suspects.add(member);
  else suspects.delete(member);
}

/** Keeps the order, but moves the members that were silent to the end. */
export function responsiveFirst<Member extends object>(members: readonly Member[]): Member[] {
  return members.toSorted((a, b) => Number(suspects.has(a)) - Number(suspects.has(b)));
}

/** Returns undefined after `ms`. The work itself is not canceled. */
export async function resultWithin<T>(work: Promise<T>, ms: number): Promise<T | undefined> {
  const late = deferred<undefined>();
  // After a stall of this process, the replies that have arrived are read first.
  const timer = setTimeout(() => setImmediate(late.resolve, undefined), ms);
  try {
    return await Promise.race([work, late.promise]);
  } finally {
    clearTimeout(timer);
  }
}

export interface MemberPoll<Member, T> {
  readonly query: (member: Member) => Promise<T>;
  readonly isAnswer: (result: T) => boolean;
  /** The result for a member that the poll did not wait for. */
  readonly unanswered: (member: Member) => T;
  /** How long to wait for the others, once half of the members have answered. */
  readonly graceMs: number;
  /** How long to wait for that half after the first answer. Default: until the queries end. */
  readonly minorityWaitMs?: number | undefined;
}

/**
 * Queries all members in parallel, and returns their results in order. A member that was silent
 * gets one query at a time, and does not delay the answers of others until it has replied again.
 */
export async function pollMembers<Member extends object, T>(
  members: readonly Member[],
  { query, isAnswer, unanswered, graceMs, minorityWaitMs }: MemberPoll<Member, T>,
): Promise<T[]> {
  const startedMs = performance.now();
  const results = new Map<Member, T>();
  const firstAnswered = deferred<undefined>();
  const halfAnswered = deferred<undefined>();
  const onlySuspectsLeft = deferred<undefined>();
  let answers = 0;
  let isOver = false;
  const all = Promise.all(
    members.map(async (member) => {
      if (suspects.has(member)) await Promise.allSettled([latestQueries.get(member)]);
      if (isOver) return;
      const pending = query(member);
      latestQueries.set(member, pending);
      const result = await pending;
      results.set(member, result);
      noteSilence(member, !isAnswer(result) && performance.now() - startedMs > graceMs);
      if (isAnswer(result)) answers += 1;
      if (answers > 0) firstAnswered.resolve(undefined);
      if (answers * 2 >= members.length) halfAnswered.resolve(undefined);
      if (answers > 0 && members.every((one) => results.has(one) || suspects.has(one)))
        onlySuspectsLeft.resolve(undefined);
    }),
  );
  const responsive = Promise.race([
    all,
    onlySuspectsLeft.promise.then(() => resultWithin(all, suspectGraceMs)),
  ]);
  const enough = Promise.race([responsive, halfAnswered.promise]);
  await Promise.race([enough, firstAnswered.promise]);
  await (minorityWaitMs === undefined ? enough : resultWithin(enough, minorityWaitMs));
  await resultWithin(responsive, graceMs);
  isOver = true;
  for (const member of members) if (!results.has(member)) noteSilence(member, true);
  return members.map((member) => results.get(member) ?? unanswered(member));
}

/**
 * Connects to the members in order, each with a head start over the next, as in RFC 8305.
 * @returns the first connection to open, or else each member's error. Later connections are closed.
 */
export async function firstToConnect<Member, Connection extends { close(): Promise<void> }>(
  members: readonly Member[],
  connect: (member: Member) => Promise<Connection>,
): Promise<Connection | FencepostError[]> {
  const first = deferred<Connection>();
  const attempts: Promise<Connection | FencepostError>[] = [];
  let winner: Connection | undefined;
  const keepFirst = async (connection: Connection): Promise<Connection> => {
    winner ??= connection;
    first.resolve(winner);
    if (winner !== connection) await connection.close();
    return winner;
  };
  for (const member of members) {
    const attempt = connect(member).then(keepFirst, expectedError);
    attempts.push(attempt);
    await resultWithin(Promise.race([first.promise, attempt]), headStartMs);
    if (winner !== undefined) return winner;
  }
  await Promise.race([first.promise, Promise.all(attempts)]);
  return winner ?? (await Promise.all(attempts)).filter((one) => one instanceof FencepostError);
}

/**
 * Checks an idle connection before it is used. A write to a silent member has an unknown outcome
 * and cannot be repeated, so the client has to leave that member before it sends the write.
 */
export class IdleCheck {
  #repliedMs = Number.NEGATIVE_INFINITY;

  noteReply(): void {
    this.#repliedMs = performance.now();
  }

  /**
   * @param ping resolves to whether the current member is usable
   * @param search finds a usable member, which may be the current one
   * @returns the result of `search`, or undefined if the client should stay where it is
   */
  async replacement<T>(
    ping: () => Promise<boolean>,
    search: () => Promise<T | undefined>,
  ): Promise<T | undefined> {
    if (performance.now() - this.#repliedMs < idleMs) return undefined;
    const usable = ping();
    if ((await resultWithin(usable, headStartMs)) === true) return undefined;
    const found = search();
    const unlessUsable = usable.then((isUsable) => (isUsable ? undefined : found));
    return resultWithin(Promise.race([found, unlessUsable]), checkLimitMs - headStartMs);
  }
}
