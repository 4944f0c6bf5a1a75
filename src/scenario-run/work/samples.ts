/** A few simple orders, whose results show how a change of the time affects the statements. */
import { commitSteps, interruptedTurns, type Holders } from './orders.ts';
import { playAll, type OrderResult, type PlayOrder } from './replayer.ts';

export interface Sample {
  readonly holders: Holders;
  /** The first holder stops after each commit but its last, and the second works. */
  readonly interrupted: readonly OrderResult[];
  readonly inTurn: OrderResult;
}

export async function sampleOf(
  holders: Holders,
  elapsedMs: number,
  play: PlayOrder,
  waits = false,
): Promise<Sample> {
  const orderAt = (steps: number): Parameters<PlayOrder>[0] => ({
    holders,
    turns: interruptedTurns(holders, steps),
    elapsedMs,
  });
  return {
    holders,
    interrupted: await playAll(play, commitSteps(holders[0]).slice(0, -1).map(orderAt), waits),
    inTurn: await play(orderAt(holders[0].operation.stops.length), waits),
  };
}

/** Equal if every statement and invariant had the same outcome. */
export function signatureOf(results: readonly OrderResult[]): string {
  return JSON.stringify(
    results.map(({ statements, violated }) => [
      statements.map(({ outcome, rowCount }) => [outcome, rowCount]),
      violated,
    ]),
  );
}

export function isClean({ violated, doubt }: OrderResult): boolean {
  return violated.length === 0 && doubt === undefined;
}
