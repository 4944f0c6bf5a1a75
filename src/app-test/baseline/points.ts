/** Derives the points of a test from its runs without a fault. */
import { lockChannel, type PausePoint } from '../../domain/run/app-report.ts';
import type { Instance } from '../instance/instance.ts';
import { anyPointOf, pointOf, signatureOf, type Exchange } from '../traffic/trace.ts';
import { emptyTransactions, isTransactionControl } from '../traffic/transactions.ts';
import { selectPoints } from '../strategies/points.ts';
import type { ProgramFacts } from '../strategies/strategy.ts';

export interface Points extends Pick<ProgramFacts, 'points' | 'anyPoints' | 'stable'> {
  /** Session setup and idle requests under the lock. They are tested only if `--only` names them. */
  readonly setupPoints: readonly PausePoint[];
  /** Reads that follow a timer: their descriptions, by signature. */
  readonly background: ReadonlyMap<string, string>;
}

/**
 * The requests to the lock service that a queue or a scheduler sends whether or not there is work.
 * @param workless the requests of an instance that had none
 */
export function idleSignatures(
  workless: readonly Exchange[],
  working: readonly Exchange[],
): ReadonlySet<string> {
  const forLock = new Set(working.flatMap((one) => (one.lockEffect ? one.signature : [])));
  return new Set(
    workless
      .filter((one) => one.channel === lockChannel && !isTransactionControl(one))
      .map(({ signature }) => signature)
      .filter((signature) => !forLock.has(signature)),
  );
}

export function workOf(run: readonly Exchange[]): readonly Exchange[] {
  const empty = emptyTransactions(run);
  return run.filter((one) => one.ordinal > 0 && !empty.has(one));
}

/** @param recurring signatures whose number depends on the time */
export function pointsOf(
  runs: readonly (readonly Exchange[])[],
  idle: ReadonlySet<string>,
  recurring: readonly string[] = [],
): Points & { readonly notCovered: readonly string[] } {
  const underLock = selectPoints(runs.map((run) => run.map(pointOf)));
  const anywhere = selectPoints(runs.map((run) => run.map(anyPointOf)));
  const work = new Set(
    runs
      .flat()
      .flatMap(({ ordinal, signature }) => (ordinal > 0 && !idle.has(signature) ? signature : [])),
  );
  const workIds = new Set(runs.flatMap(workOf).map((one) => anyPointOf(one).id));
  const background = new Map([...underLock.background, ...anywhere.background]);
  return {
    points: underLock.points.filter((point) => work.has(signatureOf(point))),
    setupPoints: underLock.points.filter((point) => !work.has(signatureOf(point))),
    anyPoints: anywhere.points.filter(
      (point) =>
        workIds.has(point.id) &&
        work.has(signatureOf(point)) &&
        !underLock.background.has(signatureOf(point)),
    ),
    stable: [...underLock.stable, ...anywhere.stable].filter(
      (point) => point.occurrence <= 2 || !recurring.includes(signatureOf(point)),
    ),
    background,
    notCovered: [...new Map([...anywhere.skipped, ...underLock.skipped])].flatMap(
      ([signature, note]) => (work.has(signature) ? note : []),
    ),
  };
}

export function replyPoints(
  exchanges: readonly Exchange[],
  { gate: { keepalive } }: Instance,
): Pick<ProgramFacts, 'acquirePoints' | 'keepalivePoints'> {
  const acquire = exchanges.find(({ lockEffect }) => lockEffect === 'acquire');
  return {
    acquirePoints: acquire === undefined ? [] : [pointOf(acquire)],
    keepalivePoints: keepalive === undefined ? [] : [pointOf(keepalive)],
  };
}
