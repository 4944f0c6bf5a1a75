/** What a release race counts, how often its dangerous moments must have come, and how it is told. */
import type { ReleaseResult } from '../../../../src/domain/lock/release.ts';

export interface Tally {
  rounds: number;
  /** Rounds in which the next owner's record has the name of the first one's. */
  reusedNames: number;
  /** The release was first. */
  released: number;
  /** The record was gone, and the next owner's not there yet. */
  gone: number;
  /** The next owner's record was there when the release acted. */
  changedHands: number;
  /** Changed after the release's check: the write failed or, on ZooKeeper, a later read saw it. */
  refusedByServer: number;
  /** Of these, the ones in which the next owner's record was there: nothing else saved it. */
  savedByServer: number;
  /** The next owner's record was missing, or another's, at the end. */
  foreign: number;
  /** It was there, but its data were not its owner's. */
  altered: number;
  /** What this race must not bring: refusals, unknown outcomes … */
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
 * The close calls without which a race proves nothing. They are shares of the planned `rounds`,
 * so that extending a race does not raise them.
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

/** Nothing went wrong, but too little could have. */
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
