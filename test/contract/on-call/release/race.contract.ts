/**
 * Repeatedly races a guarded release against one owner that loses the lock and another that
 * acquires it. After all three finish, a separate connection checks that the new owner's record
 * still exists. To show that this check can fail, the race also runs unsafe releases until it
 * catches them.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import pLimit from 'p-limit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { seededRandom } from '../../../../src/base/domain/random.ts';
import type { ReleaseResult } from '../../../../src/locks/model/release.ts';
import type { ReleaseArena, Round } from './arenas/arena.ts';
import { lacksMoments, newTally, quotas, tellNaive, tellRace, type Tally } from './race-tally.ts';

/** Number of concurrent rounds. */
const concurrency = 40;
/** Number of times that each unsafe release must be caught. */
const wantedCatches = 3;
/** The test fails if `wantedCatches` is not reached within this many rounds. */
const naiveRounds = 4_000;
const seed = process.env.FENCEPOST_TEST_SEED ?? '20261202';

/** Unsafe releases return undefined. */
type Release = (seen: LockDetail) => Promise<ReleaseResult | undefined>;

export interface RaceLength {
  readonly rounds: number;
  /**
   * Maximum number of times to run `rounds` more rounds if there were too few close calls, as can
   * happen on a busy machine.
   */
  readonly prolongations: number;
}

/** Registers the race for one convention. The tests print their round counts. */
export function describeReleaseRace(
  name: string,
  open: () => Promise<ReleaseArena>,
  { rounds, prolongations }: RaceLength,
): void {
  describe(`releasing ${name} in a race`, () => {
    let opened: ReleaseArena | undefined;
    const arena = (): ReleaseArena => {
      if (opened === undefined) throw new Error('the arena is open only inside tests');
      return opened;
    };
    // Rounds of one file never share a lock.
    let used = 0;
    const race = async (
      tally: Tally,
      of: number,
      release: Release,
      paces: Map<string, Pace>,
      enough?: (tally: Tally) => boolean,
    ): Promise<void> => {
      const first = used;
      used += of;
      await runRace(arena(), tally, { first, rounds: of, release, paces, enough });
    };

    beforeAll(async () => {
      opened = await open();
    });
    afterAll(async () => {
      await opened?.close();
    });

    test(`${rounds} rounds or more delete nobody else's lock`, async () => {
      const guarded: Release = (seen) =>
        arena().backend.release(seen, { timeoutMs: 10_000 }, never());
      const tally = newTally();
      // An extended race keeps its calibrated timing.
      const paces = new Map<string, Pace>();
      let stretches = 0;
      do {
        await race(tally, rounds, guarded, paces);
        stretches += 1;
      } while (stretches <= prolongations && lacksMoments(tally, rounds));
      tellRace(name, tally, seed);
      expect(tally.other.slice(0, 3)).toEqual([]);
      expect(tally.foreign).toBe(0);
      expect(tally.altered).toBe(0);
      expect(tally.rounds).toBe(stretches * rounds);
      for (const { what, of, min } of quotas(tally, rounds)) {
        expect(of, what).toBeGreaterThanOrEqual(min);
      }
    }, 1_200_000);

    test('the race catches every known unsafe release', async () => {
      expect(arena().naive.length).toBeGreaterThan(0);
      for (const naive of arena().naive) {
        const tally = newTally();
        await race(
          tally,
          naiveRounds,
          async (seen) => {
            await naive.release(seen);
            return undefined;
          },
          new Map(),
          ({ foreign }) => foreign >= wantedCatches,
        );
        tellNaive(name, naive.title, tally, seed);
        expect(tally.foreign, naive.title).toBeGreaterThanOrEqual(wantedCatches);
      }
    }, 1_200_000);
  });
}

interface Race {
  readonly first: number;
  readonly rounds: number;
  readonly release: Release;
  readonly paces: Map<string, Pace>;
  readonly enough: ((tally: Tally) => boolean) | undefined;
}

/** Runs the rounds and adds their results to `tally`. */
async function runRace(arena: ReleaseArena, tally: Tally, race: Race): Promise<void> {
  const limit = pLimit(concurrency);
  const { paces } = race;
  const numbers = Array.from({ length: race.rounds }, (_, index) => race.first + index);
  await limit.map(numbers, async (number) => {
    if (race.enough?.(tally) === true) return;
    const random = seededRandom(seed, String(number));
    const of = { number, ends: random() < 0.5 ? 'release' : 'expiry' } as const;
    const reusesName = arena.reusesName(of);
    // Timing depends on how the grant ends and how the release detects that.
    const kind = `${of.ends} ${reusesName}`;
    const pace = paces.get(kind) ?? new Pace(reusesName);
    paces.set(kind, pace);
    const { said, foreign, altered } = await playRound(arena, of, race.release, pace, random);
    tally.rounds += 1;
    if (reusesName) tally.reusedNames += 1;
    if (foreign) tally.foreign += 1;
    if (altered) tally.altered += 1;
    if (said !== undefined) count(tally, said, meaningOf(said, arena));
  });
}

type Meaning = 'released' | 'gone' | 'taken' | 'other';

function meaningOf(said: ReleaseResult, { refusesWhenTaken }: ReleaseArena): Meaning {
  switch (said.outcome) {
    case 'released':
      return 'released';
    case 'already-gone':
      return 'gone';
    case 'changed-hands':
      return 'taken';
    case 'refused':
      return refusesWhenTaken?.test(said.reason) === true ? 'taken' : 'other';
    case 'unknown':
    case 'foreign-removed':
      return 'other';
  }
}

function count(tally: Tally, said: ReleaseResult, meaning: Meaning): void {
  const compared = said.reply !== 'nothing was sent';
  if (meaning === 'released') tally.released += 1;
  if (meaning === 'gone') tally.gone += 1;
  if (meaning === 'taken') tally.changedHands += 1;
  if (meaning === 'other') tally.other.push(said);
  if (compared && (meaning === 'gone' || meaning === 'taken')) tally.refusedByServer += 1;
  if (compared && meaning === 'taken') tally.savedByServer += 1;
}

/**
 * Tracks release latency and the delay between the loss and the release. Outcomes adjust the delay
 * so that, at any server speed, releases win about as often as they find the next owner's record.
 * Unsafe releases report no outcome, so their delay is random.
 */
class Pace {
  releaseMs = 2;
  readonly #gone: number;
  #lead = 0;
  #steered = false;

  constructor(reusesName: boolean) {
    // If names are reused, aim later than "gone" to hit the next owner's record.
    this.#gone = reusesName ? -0.006 : -0.03;
  }

  /** Returns the delay after the loss, in release durations. A negative value starts before it. */
  lead(random: () => number): number {
    return this.#steered ? this.#lead : random() * 8 - 1;
  }

  /** Adapts slowly, so that one stalled round does not skew the others. */
  add(tookMs: number, found: Meaning | undefined): void {
    this.releaseMs += (Math.min(tookMs, this.releaseMs * 4) - this.releaseMs) / 50;
    if (found === undefined) return;
    this.#steered = true;
    const step = { released: 0.03, gone: this.#gone, taken: -0.03, other: 0 }[found];
    this.#lead = Math.min(10, Math.max(-10, this.#lead + step));
  }
}

/** Returns a signal that is never aborted. A shared one would accumulate listeners. */
function never(): AbortSignal {
  return new AbortController().signal;
}

interface Ended {
  readonly said: ReleaseResult | undefined;
  /** At the end, the next owner's record was missing or had a different owner. */
  readonly foreign: boolean;
  readonly altered: boolean;
}

async function playRound(
  arena: ReleaseArena,
  of: Round,
  release: Release,
  pace: Pace,
  random: () => number,
): Promise<Ended> {
  const [first, next] = [`first-owner-${of.number}`, `next-owner-${of.number}`];
  const ref = arena.ref(of.number);
  await arena.take(ref, first, of);
  const seen = await arena.backend.inspect(ref, never());
  if (seen === undefined) throw new Error(`${ref.name} is not there although it was taken`);
  const { releaseMs } = pace;
  const lead = pace.lead(random);
  const within = (ms: number): number => random() * ms;
  const loss = within(releaseMs) + releaseMs * Math.max(0, -lead);
  const [said] = await Promise.all([
    delayed(within(releaseMs) + releaseMs * Math.max(0, lead), async () => {
      const begun = performance.now();
      const answer = await release(seen);
      pace.add(performance.now() - begun, answer && meaningOf(answer, arena));
      return answer;
    }),
    delayed(loss, () => arena.lose(ref, first, of)),
    // Start slightly early, so that an attempt is in flight when the lock becomes free.
    delayed(loss - within(releaseMs / 2), () => arena.takeNext(ref, next)),
  ]);
  const record = await arena.readRecord(ref);
  return { said, foreign: record?.owner !== next, altered: record?.intact === false };
}

async function delayed<T>(ms: number, act: () => Promise<T>): Promise<T> {
  if (ms >= 1) await sleep(ms);
  return act();
}
