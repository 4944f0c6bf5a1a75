/** Separates what a service sends on its own, such as polls and heartbeats, from the work of a trigger. */
import {
  connectionOf,
  findsWork,
  type Exchange,
  type BackgroundTraffic,
  takesTask,
} from './trace.ts';
import { effectOf, isTransactionControl, transactionsOf } from './transactions.ts';

/** A run in which one trigger was sent to a new process. */
export interface TriggeredRun {
  readonly exchanges: readonly Exchange[];
  readonly answeredMs: number;
  readonly hasNoAddress?: boolean;
}

/** The share of its period by which a timer may be early or late. A further request halves a period. */
const periodTolerance = 0.4;

/** Whether the trigger has only queued a task for a worker. It then does not matter when it exits. */
export function isQueued(
  run: Omit<TriggeredRun, 'answeredMs'>,
  usual?: BackgroundTraffic,
): boolean {
  return run.hasNoAddress === true && run.exchanges.some((one) => usual && takesTask(one, usual));
}

/** A write counts only if it recurs. One from the start-up may also be part of the work. */
export function backgroundIn(untriggered: readonly Exchange[]): BackgroundTraffic {
  const replies = new Map<string, Set<string>>();
  for (const exchange of untriggered) {
    const { signature, request, reply, repetition } = exchange;
    if (request.setup === true || isTransactionControl(exchange)) continue;
    if (repetition === 1 && effectOf(exchange) !== 'wrote-nothing') continue;
    const texts = replies.get(signature) ?? new Set();
    replies.set(signature, reply === undefined ? texts : texts.add(reply.text));
  }
  return replies;
}

/** Whether a request belongs to the background traffic, or only begins or ends one of its transactions. */
export function backgroundMatcher(
  exchanges: readonly Exchange[],
  background: BackgroundTraffic = new Map(),
): (exchange: Exchange) => boolean {
  const isBackground = (one: Exchange | undefined): boolean =>
    one !== undefined && background.has(one.signature) && !findsWork(one, background);
  const controls = new Set<Exchange>();
  const latest = new Map<string, Exchange>();
  for (const exchange of exchanges) {
    const previous = latest.get(connectionOf(exchange));
    latest.set(connectionOf(exchange), exchange);
    if (previous?.reply?.uncommitted !== true) continue;
    if (isTransactionControl(previous) && isBackground(exchange)) controls.add(previous);
    if (isTransactionControl(exchange) && isBackground(previous)) controls.add(exchange);
  }
  return (exchange) => isBackground(exchange) || controls.has(exchange);
}

/**
 * A handler may send the same request as a timer or the start-up. It then does so in every run, and at
 * the same place, whereas a timer that fires during the work lands anywhere. During a slow trigger,
 * a timer reaches the same place too, but it keeps its period.
 * @param recurring the signatures that were repeated without a trigger
 * @param confirmed those of them that the handler is known not to send
 */
export function withoutWork(
  background: BackgroundTraffic,
  recurring: ReadonlySet<string>,
  runs: readonly TriggeredRun[],
  untriggered: readonly Exchange[],
  confirmed: readonly string[] = [],
): BackgroundTraffic {
  const timed = new Set(
    [...recurring].filter((one) => confirmed.includes(one) || isOnlyTimed(one, runs, untriggered)),
  );
  const [first = new Set<string>(), ...others] = runs.map((run) => {
    const { exchanges, answeredMs } = run;
    const isBackground = backgroundMatcher(exchanges, background);
    const sent = exchanges.filter((one) => one.ordinal > 0 && !isTransactionControl(one));
    const handledMs = isQueued(run, background) ? 0 : answeredMs;
    const endMs = Math.max(answeredMs, sent.findLast((one) => !isBackground(one))?.arrivedMs ?? 0);
    const places = new Set<string>();
    let after = '';
    for (const exchange of sent.filter(({ arrivedMs }) => arrivedMs <= endMs)) {
      const { signature, ordinal, request, lockEffect } = exchange;
      if (!background.has(signature)) after = `${signature}.${ordinal}`;
      else if (lockEffect !== undefined || (request.blocking !== true && !recurring.has(signature)))
        places.add(signature);
      else if (
        request.blocking !== true &&
        exchange.arrivedMs <= handledMs &&
        !timed.has(signature)
      )
        places.add(`${signature} ${after}`);
    }
    return places;
  });
  const work = new Set(
    [...first].flatMap((place) =>
      others.every((run) => run.has(place)) ? place.split(' ', 1) : [],
    ),
  );
  return new Map([...background].filter(([signature]) => !work.has(signature)));
}

/**
 * Whether a timer alone explains each time that a request was sent during the triggers. The first run
 * must show the timer before and after its trigger, and no run may show another period.
 */
function isOnlyTimed(
  signature: string,
  runs: readonly TriggeredRun[],
  untriggered: readonly Exchange[],
): boolean {
  const among = (all: readonly Exchange[]): readonly Exchange[] =>
    all.filter((one) => one.signature === signature);
  const { exchanges = [], answeredMs = Infinity } = runs[0] ?? {};
  const late = among(exchanges).filter(({ arrivedMs }) => arrivedMs > answeredMs);
  const usualMs = [...gapsMs(among(untriggered)), ...gapsMs(late)].sort((a, b) => a - b);
  const periodMs = usualMs[Math.floor(usualMs.length / 2)];
  if (periodMs === undefined || late.length === 0) return false;
  const isOnTime = (errorMs: number): boolean => Math.abs(errorMs) < periodTolerance * periodMs;
  const keepsPeriod = (run: TriggeredRun): boolean => {
    const sent = among(run.exchanges);
    const during = sent.filter(
      (_, at) => sent[at + 1]?.ordinal !== 0 && (sent[at - 1]?.arrivedMs ?? 0) <= run.answeredMs,
    );
    return gapsMs(during).every((gapMs) => isOnTime(gapMs - periodMs));
  };
  return runs.every(keepsPeriod) && isOnTime(firstDelayMs(signature, exchanges, untriggered));
}

function gapsMs(sent: readonly Exchange[]): readonly number[] {
  return sent.slice(1).map(({ arrivedMs }, at) => arrivedMs - (sent[at]?.arrivedMs ?? 0));
}

/**
 * How much later than without a trigger a request was first sent, counted from the end of the start-up.
 * @returns 0 if it preceded the trigger, and Infinity if the runs cannot be compared
 */
function firstDelayMs(
  signature: string,
  triggered: readonly Exchange[],
  untriggered: readonly Exchange[],
): number {
  const isStartup = (one: Exchange): boolean =>
    one.ordinal === 0 && one.request.setup !== true && !isTransactionControl(one);
  const startup = triggered.filter(isStartup);
  if (startup.some((one) => one.signature === signature)) return 0;
  // A worker has no port, so its trigger may precede its first request.
  const last = startup.at(-1) ?? triggered.find(({ request }) => request.blocking === true);
  const [ownMs, usualMs] = [triggered, untriggered].map((run) => {
    const from = run.find(
      (one) => one.signature === last?.signature && one.repetition === last.repetition,
    );
    const first = run.find((one) => one.signature === signature);
    return from && first && first.arrivedMs - from.arrivedMs;
  });
  return ownMs === undefined || usualMs === undefined ? Infinity : ownMs - usualMs;
}

/**
 * The requests that a trigger may have caused. On the path of a race, a handler may send a read that
 * otherwise only the start-up sends, so only whole transactions of recurring requests are left out.
 * @param timers the signatures that recur without a trigger
 * @param background for a run that did not know it yet
 */
export function withoutTimers(
  exchanges: readonly Exchange[],
  timers: ReadonlySet<string>,
  background?: BackgroundTraffic,
): readonly Exchange[] {
  const isBackground = background
    ? backgroundMatcher(exchanges, background)
    : (one: Exchange) => one.isBackground === true;
  const isWork = (one: Exchange): boolean =>
    one.request.setup === true ||
    (one.ordinal > 0 &&
      !(isBackground(one) && (timers.has(one.signature) || isTransactionControl(one))));
  const work = new Set(
    transactionsOf(exchanges)
      .filter((all) => all.some(isWork))
      .flat(),
  );
  return exchanges.filter((one) => work.has(one));
}
