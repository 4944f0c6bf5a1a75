/** Counters, close-call quotas and reporting for the release race. */
import type { ReleaseResult } from '../../../../src/locks/model/release.ts';

export interface Tally {
  rounds: number;
  /** Rounds in which the next owner reuses the record name. */
  reusedNames: number;
  /** The release won the race. */
  released: number;
  /** The old record was gone, and the next owner's did not exist yet. */
  gone: number;
  /** The next owner's record existed when the release ran. */
  changedHands: number;
  /** Changed after the release's check: the write failed or, on ZooKeeper, a later read saw it. */
  refusedByServer: number;
  /** The subset of `refusedByServer` in which only that check protected the next owner's record. */
  savedByServer: number;
  /** At the end, the next owner's record was missing or had a different owner. */
  foreign: number;
  /** The next owner's record existed, but its data had changed. */
  altered: number;
  /** Unexpected results, such as refusals and unknown outcomes. */
  readonly other: ReleaseResult[];
}

export function newTally(): Tally {
  return {
    rounds: 0,
    reusedNames: 0,
    released: 0,
    gone: 0,
    changedHands: 0,
    refusedByServer: 0,
    savedByServer: 0,
    foreign: 0,
    altered: 0,
    other: [],
  };
}

export interface Quota {
  readonly what: string;
  readonly of: number;
  readonly min: number;
}

/**
 * Returns the minimum numbers of close calls for a meaningful race. They are fractions of the
 * planned `rounds`, so extending a race does not raise them.
 */
export function quotas(tally: Tally, rounds: number): readonly Quota[] {
  const reusedNames = (tally.reusedNames / tally.rounds) * rounds;
  const { released, gone, changedHands, refusedByServer, savedByServer } = tally;
  return [
    { what: 'rounds won by the release', of: released, min: rounds / 5 },
    { what: 'rounds lost by the release', of: gone + changedHands, min: rounds / 5 },
    { what: 'rounds refused by the server itself', of: refusedByServer, min: rounds / 20 },
    { what: 'takeovers before the release', of: changedHands, min: reusedNames / 20 },
    { what: 'takeovers between look and write', of: savedByServer, min: reusedNames / 200 },
  ];
}

/** Reports whether the race had no failures but too few close calls. */
export function lacksMoments(tally: Tally, rounds: number): boolean {
  const clean = tally.foreign === 0 && tally.other.length === 0;
  return clean && quotas(tally, rounds).some(({ of, min }) => of < min);
}

export function tellRace(name: string, tally: Tally, seed: string): void {
  const { rounds, released, gone, changedHands, refusedByServer, savedByServer, foreign, altered } =
    tally;
  print(
    `${name}: ${rounds} rounds, ${released} released, ${gone} gone, ${changedHands} taken over; ` +
      `${refusedByServer} stopped after the initial check, ${savedByServer} of them taken over; ` +
      `${foreign} foreign deletions, ${altered} altered (seed ${seed})`,
  );
}

export function tellNaive(name: string, title: string, tally: Tally, seed: string): void {
  print(
    `${name}, by ${title}: caught ${tally.foreign} times in ${tally.rounds} rounds (seed ${seed})`,
  );
}

function print(words: string): void {
  process.stdout.write(`release race, ${words}\n`);
}
