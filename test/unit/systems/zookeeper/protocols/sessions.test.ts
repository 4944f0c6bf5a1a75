import { describe, expect, test } from 'vitest';
import {
  fateOf,
  firstTrack,
  nextTrack,
  type SessionActivity,
} from '../../../../../src/systems/zookeeper/protocols/sessions.ts';

const timeoutMs = 1000;
/** The tracked session and the observer's session. */
const [session, own] = [1n, 2n];

interface Seen {
  readonly timeoutMs: number | undefined;
  readonly packetsReceived: number;
  readonly lastResponseMs: number | undefined;
  readonly member: string;
}
const seenAs = (packetsReceived: number, more: Partial<Seen> = {}): Seen => ({
  timeoutMs,
  packetsReceived,
  lastResponseMs: undefined,
  member: 'm1',
  ...more,
});

/** An instantaneous poll. */
const at = (ms: number) => ({ begunMs: ms, endedMs: ms });
const gone = undefined;

/** Builds a track from polls of [time, packets sent]. `gone` means not connected. */
function looks(
  heardAfterMs: number | undefined,
  [atMs, packets]: readonly [number, number],
  ...later: readonly (readonly [number, number | undefined])[]
): SessionActivity {
  const followed = { session, heardAfterMs, answered: { session: own, afterMs: atMs } };
  let track = firstTrack(followed, new Map(), seenAs(packets), at(atMs));
  for (const [nextMs, sent] of later) {
    track = nextTrack(track, sent === undefined ? undefined : seenAs(sent), at(nextMs));
  }
  return track;
}
const fate = (track: SessionActivity | undefined, goneMs: number) => fateOf(track, goneMs).fate;

describe('fateOf', () => {
  test('reports ran-out if silent for most of the timeout and gone after it', () => {
    const silent = looks(0, [10, 3], [210, 3], [410, 3], [610, 3], [810, 3]);
    expect(fate(silent, 1050)).toBe('ran-out');
    // An expiry is rounded up to the next tick.
    expect(fate(looks(0, [10, 3], [500, 3], [1400, 3]), 1450)).toBe('ran-out');
  });

  test('reports closed if active less than one timeout before the end', () => {
    expect(fate(looks(0, [10, 3], [210, 4]), 400)).toBe('closed');
    expect(fate(looks(0, [10, 3]), 990)).toBe('closed');
    expect(fate(looks(undefined, [500, 3], [800, 4]), 1490)).toBe('closed');
  });

  test('reports unknown if polls are too far apart', () => {
    // The session may have been active after the last poll, and then closed.
    expect(fate(looks(0, [10, 3], [510, 3]), 1100)).toBe('unknown');
    // The last activity may be anywhere between two polls.
    expect(fate(looks(0, [10, 3], [800, 4]), 1050)).toBe('unknown');
    expect(fate(looks(undefined, [100, 3]), 900)).toBe('unknown');
  });

  test('treats a disconnected client as silent', () => {
    const dropped = looks(0, [10, 3], [310, 3], [610, 3], [700, gone], [900, gone], [1100, gone]);
    expect(fate(dropped, 1150)).toBe('ran-out');
    // Activity is unknown between the last connected poll and the first disconnected one.
    expect(fate(looks(0, [10, 3], [960, gone], [1010, gone]), 1050)).toBe('unknown');
    // A reconnect restarts the silent period.
    expect(fate(looks(0, [10, 3], [610, 3], [700, gone], [900, 4], [1100, 4]), 1150)).toBe(
      'closed',
    );
  });

  test('allows for the duration of a slow poll', () => {
    const slow = nextTrack(looks(0, [10, 3]), seenAs(3), { begunMs: 400, endedMs: 900 });
    expect(fate(slow, 1050)).toBe('unknown');
    const heard = nextTrack(slow, seenAs(4), { begunMs: 950, endedMs: 1000 });
    expect(heard).toMatchObject({ heardAfterMs: 400, signSinceMs: 1000 });
  });

  test('a node created after the previous read bounds the silent period', () => {
    expect(fate(looks(300, [800, 3]), 1200)).toBe('closed');
    expect(fate(looks(undefined, [800, 3]), 1200)).toBe('unknown');
  });

  test("the member's response times, calibrated by the observer's, bound the silent period", () => {
    const answered = { session: own, afterMs: 780 };
    const followed = { session, heardAfterMs: undefined, answered };
    const fateAt1500 = (mine: Seen, observers: Seen) =>
      fate(firstTrack(followed, new Map([[own, observers]]), mine, at(800)), 1500);
    const mine = seenAs(3, { lastResponseMs: 70_000 });
    // Active 250 ms before the observer, so after 530. In the second case, after 230.
    expect(fateAt1500(mine, seenAs(9, { lastResponseMs: 70_250 }))).toBe('closed');
    expect(fateAt1500(mine, seenAs(9, { lastResponseMs: 70_550 }))).toBe('unknown');
    expect(fateAt1500(mine, seenAs(9, { lastResponseMs: 70_250, member: 'm2' }))).toBe('unknown');
    expect(fateAt1500(mine, seenAs(9))).toBe('unknown');
  });

  test('reports unknown without polls or without a timeout', () => {
    expect(fate(undefined, 5000)).toBe('unknown');
    const untimed = seenAs(1, { timeoutMs: undefined });
    const followed = { session, heardAfterMs: 0, answered: { session: own, afterMs: 0 } };
    expect(fate(firstTrack(followed, new Map(), untimed, at(10)), 5000)).toBe('unknown');
  });
});
